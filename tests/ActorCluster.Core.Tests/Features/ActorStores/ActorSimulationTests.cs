using ActorCluster.Core.ActorStores;
using Xunit;

namespace ActorCluster.Core.Tests.ActorStores;

/// <summary>
/// Random changes, some repeated late, go to a replica that keeps running and to one that restores a snapshot between
/// them. Both must refuse the same changes in the same words, and hold what a plain list holds.
/// </summary>
public sealed class ActorSimulationTests
{
    private static readonly string[] Ids = ["a", "b", "c", "d"];
    private static readonly string[] Tags = ["x", "y"];
    private static readonly ActorLimits Limits = new(QuotaBytes: 400_000, MaxBytesPerId: 150_000);

    private readonly ActorReplica _plain = new() { Limits = Limits };
    private readonly ActorReplica _restarting = new() { Limits = Limits };
    private readonly List<ActorChange> _applied = [];
    private readonly List<ActorEvent> _events = [];
    private readonly Dictionary<string, long> _highest = [];
    private readonly Dictionary<string, byte[]> _snapshots = [];
    private readonly List<ActorChange> _log = [];
    private long _offset;

    public static TheoryData<int> Seeds => [.. Tier.Seeds(1, 10)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Restarts_and_late_requests_change_no_answer(int seed)
    {
        var random = new Random(seed);
        for (var round = 0; round < 40; round++)
        {
            Change(random);
            Change(random);
            if (random.Next(4) == 0)
            {
                Restart(random);
            }

            Compare(random.Next(5, 100));
        }

        foreach (var id in Ids)
        {
            Apply(new DeleteEvents(id, long.MaxValue));
            Apply(new DeleteSnapshots(id, 1, _plain.Snapshot(id).LastWrite, ActorReplica.AnySnapshot));
        }

        Assert.Contains("take 0 bytes", Refusal(new ActorLimits(QuotaBytes: 1, 0)));
    }

    private static IEnumerable<string> Shown(IEnumerable<ActorEvent> events) => events.Select(
        each => $"{each.Id} {each.SequenceNr} {each.Offset} {string.Concat(each.Tags)} {each.Body.Length} {each.Body.Span[^1]}");

    private static byte[] Bytes(Random random)
    {
        var bytes = new byte[random.Next(1, random.Next(5) == 0 ? 20_000 : 200)];
        bytes[^1] = (byte)random.Next();
        return bytes;
    }

    private string Refusal(ActorLimits limits)
    {
        _restarting.Limits = limits;
        return _restarting.Apply(new AppendEvents("new", 1, 0, 1, 1, [new(1, [], new byte[2])]))!.Message;
    }

    private void Restart(Random random)
    {
        var cursor = _restarting.State.BeginSnapshot();
        _log.Clear();
        Change(random);
        _restarting.Load(ActorReplica.Drain(cursor), new Storage.MemoryStore());
        _log.ForEach(change => _restarting.Apply(change));
    }

    private void Change(Random random)
    {
        for (var left = random.Next(8); left > 0; left--)
        {
            var id = Ids[random.Next(Ids.Length)];
            var highest = _highest.GetValueOrDefault(id);
            switch (random.Next(10))
            {
                case 0 or 1 when _applied.Count > 0:
                    Apply(_applied[^random.Next(1, Math.Min(_applied.Count, 20))]);
                    break;
                case 2:
                    var through = highest - random.Next(30);
                    Apply(new DeleteEvents(id, through));
                    _events.RemoveAll(each => each.Id == id && each.SequenceNr <= through);
                    break;
                case 3:
                    Save(id, new SnapshotHead(random.NextInt64(), highest / 20, 0, random.Next(1, 4)), random);
                    break;
                default:
                    Append(id, highest + 1, random.Next(1, 6), random);
                    break;
            }
        }
    }

    private void Append(string id, long first, int count, Random random)
    {
        var events = Enumerable.Range(0, count).Where(_ => random.Next(10) > 0)
            .Select(i => new NewActorEvent(first + i, [.. Tags.Where(_ => random.Next(2) == 0)], Bytes(random))).ToList();
        if (Apply(new AppendEvents(id, random.NextInt64(), 1, first, first + count - 1, events)) is { } refusal)
        {
            Assert.Equal(ActorRefusalReason.NoSpace, refusal.Reason);
            return;
        }

        _highest[id] = first + count - 1;
        _events.AddRange(events.Select(each => new ActorEvent(id, each.SequenceNr, ++_offset, each.Tags, each.Body)));
    }

    private void Save(string id, SnapshotHead head, Random random)
    {
        byte[] whole = [];
        for (var part = 1; part <= head.Parts; part++)
        {
            var save = new SaveSnapshotPart(id, random.NextInt64(), _plain.Snapshot(id).LastWrite, head, part, Bytes(random));
            if (random.Next(8) == 0 || Apply(save) is not null)
            {
                return;
            }

            whole = [.. whole, .. save.Data.Span];
        }

        _snapshots[id] = whole;
    }

    private ActorRefusal? Apply(ActorChange change)
    {
        var refusal = _plain.Apply(change);
        Assert.Equal(refusal, _restarting.Apply(change));
        _log.Add(change);
        _applied.AddRange(refusal is null ? [change] : Array.Empty<ActorChange>());
        return refusal;
    }

    private void Compare(int max)
    {
        Assert.Equal(Shown(_events), Shown(_restarting.OfTag(null, max)));
        Assert.All(Tags, tag => Assert.Equal(Shown(_events.Where(each => each.Tags.Contains(tag))), Shown(_restarting.OfTag(tag, max))));
        var back = _restarting.Page(new CountBackQuery(ActorReplica.Store, null, new PageRange(0, long.MaxValue, max)));
        Assert.Equal(Math.Min(max, _events.Count), _events.Count(each => each.Offset > back.Next));
        foreach (var id in Ids)
        {
            Assert.Equal(Shown(_events.Where(each => each.Id == id)), Shown(_restarting.OfId(id, max)));
            var parts = Enumerable.Range(1, 3).SelectMany(part => _restarting.Snapshot(id, part).Data.ToArray()).ToArray();
            Assert.True(parts.AsSpan().SequenceEqual(_snapshots.GetValueOrDefault(id)), $"the snapshot of {id} differs");
        }
    }
}
