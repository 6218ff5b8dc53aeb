using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Tests.StateMachine;
using Xunit;
using static ActorCluster.Core.Tests.Kv.KvTranscript;

namespace ActorCluster.Core.Tests.Kv;

/// <summary>A state with a tiny cache, late compactions and reloads, against an undisturbed state and the model.</summary>
public sealed class StoredKeysTests
{
    private readonly KvModel _model = new();
    private readonly ReplicatedState _steady = new();
    private ReplicatedState _disturbed = new();

    public static TheoryData<int> Seeds => [.. Tier.Seeds(1, Tier.Pick(1, 12))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Results_and_snapshots_do_not_depend_on_caches_compaction_slices_or_reloads(int seed)
    {
        var (random, unfinished) = (new Random(seed), 0);
        for (var step = 1; step <= 260; step++)
        {
            (_disturbed.Keys.Hot.MaxBytes, _disturbed.Keys.CompactsInSlices, _disturbed.Keys.LoadsPrevious) = (2000, true, false);
            Write(random);
            CheckReads(random);
            if (step > 10 && step % 120 < 2)
            {
                Apply(new Compact(new(_model.Revision - random.Next(8))));
            }

            if (_disturbed.Keys.IsCompactionWaiting || random.Next(25) == 0)
            {
                unfinished += _disturbed.Keys.IsCompactionWaiting ? 1 : 0;
                Assert.Equal(StreamOf(_steady), StreamOf(_disturbed));
                Reload(isCheckpoint: random.Next(3) > 0);
                CheckWatch(random.Next(2) == 0 ? KeyRange.Prefix(default) : KvTranscript.Keys(KeyOf(random)));
                _disturbed.Keys.ContinueCompaction();
            }
        }

        Assert.NotEqual(0, unfinished);
        Assert.Equal(_steady.Keys.Bytes, _disturbed.Keys.Bytes);
        Assert.Equal(_steady.Keys.CompactedDeletionBytes, _disturbed.Keys.CompactedDeletionBytes);
    }

    private static string KeyOf(Random random) => $"{random.Next(100):D2}{(random.Next(2) == 0 ? "" : "\0")}";

    private static byte[] StreamOf(ReplicatedState state, bool isCheckpoint = false)
    {
        using var cursor = state.BeginSnapshot(500, isCheckpoint: isCheckpoint);
        return [.. SnapshotProperties.Blocks(cursor).SelectMany(block => block.ToArray())];
    }

    private void Write(Random random)
    {
        var puts = Enumerable.Range(0, random.Next(1, 25)).Select(_ => KeyOf(random)).Distinct()
            .Select(key => Put(key, $"{random.Next()}", prev: true));
        var first = random.Next(95);
        var delete = Delete($"{first:D2}", $"{first + random.Next(4):D2}", prev: true);
        var txn = new Txn([], [new Txn([], [.. puts], []), new Txn([], [delete], []), Get("0", "\0", limit: 1)], []);
        Assert.Equal(_model.Do(txn), $"{Show((KvResult)Apply(txn).Results[0])} @{_disturbed.Revision}");
    }

    private void CheckReads(Random random)
    {
        var at = Math.Max(_model.Revision - random.Next(6), Math.Max(1, _steady.Keys.CompactedRevision.Value));
        string[] bounds = [KeyOf(random), KeyOf(random)];
        ReadRange[] reads = [Get("0", "\0", at, 3), Get(bounds[0], "\0", at, 70), Get("0", bounds[1], at, 2), Get(bounds[0], at: at)];
        foreach (var read in reads)
        {
            Assert.Equal(_model.Read(read), Show(((RangeQueryResult)_disturbed.Ask(new RangeQuery(read)).Result!).Range));
        }
    }

    private void CheckWatch(KeyRange keys)
    {
        var from = _steady.Keys.CompactedRevision;
        var watch = new WatchCursor(keys, from) { PreviousAfter = from };
        using var frozen = (FrozenKeys)_disturbed.Ask(new FrozenKeysQuery(frozen => frozen)).Result!;
        List<KeyChange> seen = [];
        while (watch.Next <= frozen.Revision)
        {
            seen.AddRange(watch.ReadStored(frozen, frozen.Revision)!);
        }

        var expected = _steady.Keys.Recent.From(from).ToArray().Where(change => keys.Contains(change.Current.Key.Span));
        Assert.Equal(expected.Select(Line), seen.Select(Line));

        string Line(KeyChange change) => Show(change.Current) + (change.Revision > from && change.Previous is { } was ? Show(was) : "");
    }

    private void Reload(bool isCheckpoint)
    {
        var rest = StreamOf(_disturbed, isCheckpoint).AsMemory();
        Assert.True(!isCheckpoint || rest.Length < 200);
        var loader = new StateLoader(isCheckpoint ? _disturbed.Context.Store : new MemoryStore());
        while (loader.Needed is > 0 and var needed)
        {
            loader.Take(rest[..needed]);
            rest = rest[needed..];
        }

        _disturbed = loader.State!;
        _disturbed.Keys.CompactsInSlices = true;
    }

    private ApplyResult Apply(Operation operation)
    {
        _steady.Apply(new(new(1), _steady.Applied.Index.Next), new Command(0, [operation]));
        return _disturbed.Apply(_steady.Applied, new Command(0, [operation]));
    }
}
