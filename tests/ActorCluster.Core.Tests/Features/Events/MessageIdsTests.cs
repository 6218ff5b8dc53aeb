using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class MessageIdsTests
{
    private static readonly string[] Prefixes = ["", "order-", "é", "ключ", "😀", "\ufffd", "\0", new('x', 1000), new('語', 1000)];

    private readonly MemoryStore _store = new();
    private readonly Dictionary<string, SeenId> _byId = [];
    private readonly Queue<SeenId> _byAge = [];
    private MessageIds _ids;

    public MessageIdsTests() => _ids = new(_store, "t");

    public static TheoryData<int> Seeds => [.. Tier.Seeds(1, 12)];

    /// <summary>Offsets leap, time leaps and goes back, and IDs are added while they are known.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void They_answer_as_a_dictionary_and_a_queue_do_and_a_capture_stays_as_it_was(int seed)
    {
        var random = new Random(seed);
        var (offset, now, window, names) = (0L, 1_800_000_000_000, 1 << seed, random.Next(2, 500));
        List<(SeenId[] Expected, IEnumerable<SeenId> Captured)> captures = [];
        for (var step = 0; step < 5000; step++)
        {
            offset += random.Next(500) == 0 ? 1L << 33 : random.Next(1, 3);
            now += random.Next(2000) == 0 ? 1L << 33 : random.Next(-1, 4);
            var added = new SeenId(AnyId(), offset, now);
            _ids.Add(added);
            _byAge.Enqueue(_byId[added.Id] = added);
            if (random.Next(10) == 0)
            {
                Forget(now - (random.Next(100) == 0 ? random.Next(-9, 30) : window));
            }

            var (id, after) = (AnyId(), now - random.Next(2 * window));
            long? expected = _byId.TryGetValue(id, out var seen) && seen.AtUnixMs > after ? seen.Offset : null;
            Assert.Equal(expected, _ids.EntryOf(id, after)?.Offset);
            Assert.Equal(_byAge.TryPeek(out var oldest) ? Math.Min(now, oldest.AtUnixMs + 60_000) : null, _ids.NextToForgetUnixMs);
            Assert.Equal(_byAge.Count, _ids.Count);
            if (step % 500 == 0)
            {
                captures.Add(([.. _byAge], _ids.Capture(_store.Snapshot())));
                _ids.Flush();
                (_ids = new(_store, "t")).Load();
            }
        }

        Assert.All(captures, capture => Assert.Equal(capture.Expected, capture.Captured));

        string AnyId() => $"{Prefixes[random.Next(Prefixes.Length)]}{random.Next(names)}";
    }

    private void Forget(long throughUnixMs)
    {
        _ids.Forget(throughUnixMs);
        while (_byAge.TryPeek(out var oldest) && oldest.AtUnixMs <= throughUnixMs)
        {
            _byId.Remove(_byAge.Dequeue().Id);
        }
    }
}
