using System.Text;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using Xunit;

namespace ActorCluster.Core.Tests.Kv;

/// <summary>Watches, leases and listings against a dictionary and a list, through compactions and snapshots.</summary>
public sealed class WatchModelTests
{
    private static readonly string[] Keys = ["a", "aa", "ab", "b", "ba", "c"];

    private readonly SortedDictionary<string, long> _leaseOfKey = new(StringComparer.Ordinal);
    private readonly HashSet<long> _leases = [];
    private readonly List<Change> _changes = [];
    private readonly IdleWatches<Watch> _idle = new();
    private readonly List<Watch> _woken = [];
    private ReplicatedState _state = new();

    public static TheoryData<int> Seeds => [.. Tier.Seeds(1, 25)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_watch_gets_each_change_once_and_in_order_or_hears_of_a_compaction(int seed)
    {
        var random = new Random(seed);
        List<Watch> watches = [];
        for (var step = 0; step < 600; step++)
        {
            Step(random);
            if (random.Next(20) == 0)
            {
                var from = random.NextInt64(Math.Max(1, _state.Keys.CompactedRevision.Value), _state.Revision.Value + 3);
                watches.Add(new Watch(Range(random), from));
                _woken.Add(watches[^1]);
            }

            if (random.Next(3) == 0)
            {
                ReadWoken();
            }
        }

        ReadWoken();
        Assert.Contains(watches, watch => !watch.IsCompacted && watch.Seen.Count > 0);
        Assert.All(watches, watch => Assert.Equal(
            _changes.Where(change => change.Revision >= watch.From && watch.Keys.Contains(Bytes(change.Key)))
                .Where(change => !watch.IsCompacted || change.Revision < watch.Next.Value),
            watch.Seen));
    }

    [Fact]
    public void A_watch_from_the_compacted_revision_sees_a_deletion_there()
    {
        Apply(new Put(Bytes("a"), default));
        Apply(new DeleteRange(KeyRange.Single(Bytes("a"))));
        Apply(new Compact(_state.Revision));
        Reload();
        Assert.True(Assert.Single(new Watch(KeyRange.Single(Bytes("a")), 3).Read(_state.Keys.Changes)!).IsDeletion);
    }

    [Fact]
    public void An_expiry_that_has_missed_a_renewal_or_a_new_grant_ends_nothing()
    {
        var first = LeasesOf(new GrantLease(1, 10));
        var renewed = LeasesOf(new RenewLeases([1]));
        Assert.Empty(LeasesOf(new ExpireLeases(first)));
        Assert.Equal(renewed, LeasesOf(new ExpireLeases(renewed)));
        Reload();
        Apply(new GrantLease(1, 10));
        Assert.Empty(LeasesOf(new ExpireLeases(first)));
    }

    [Fact]
    public void A_transaction_that_releases_without_leases_refused_is_refused_until_the_first_grant()
    {
        var txn = new Txn([], [new Put(Bytes("a"), default)], [new Put(Bytes("a"), default, Lease: 7)]);
        Assert.NotNull(Apply(txn).Rejection);
        Apply(new GrantLease(1, 10));
        Assert.Null(Apply(txn).Rejection);
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static KeyRange Range(Random random) => (random.Next(4), Bytes(Keys[random.Next(Keys.Length)])) switch
    {
        (0, var key) => KeyRange.Single(key),
        (1, var key) => KeyRange.Prefix(key),
        (2, var key) => KeyRange.From(key),
        (_, var key) => new KeyRange(key, Bytes(Keys[random.Next(Keys.Length)])),
    };

    private void Step(Random random)
    {
        var (lease, next, range) = (random.Next(1, 4), _state.Revision.Value + 1, Range(random));
        switch (random.Next(12))
        {
            case 0:
                Assert.Equal(_leases.Add(lease), Apply(new GrantLease(lease, 10)).Rejection is null);
                break;
            case 1:
                Assert.Equal(_leases.Remove(lease), Apply(new RevokeLease(lease)).Rejection is null);
                Delete(key => _leaseOfKey[key] == lease, next);
                break;
            case 2:
                Apply(new DeleteRange(range));
                Delete(key => range.Contains(Bytes(key)), next);
                break;
            case 3:
                Apply(new Compact(new Revision(next - random.Next(1, 40))));
                break;
            case 4:
                Reload();
                break;
            case < 8:
                var page = _state.Keys.Read(new ReadRange(range) { Limit = 1 }).Result!;
                var count = _leaseOfKey.Keys.Count(key => range.Contains(Bytes(key)));
                Assert.Equal((count, count > 1), (page.Count, page.More));
                break;
            default:
                Put([.. Keys.OrderBy(_ => random.Next()).Take(random.Next(1, 4))], random.Next(2) * lease, next);
                break;
        }
    }

    private void Put(string[] keys, long lease, long revision)
    {
        var isTaken = lease == 0 || _leases.Contains(lease);
        Assert.Equal(isTaken, Apply(new Txn([], [.. keys.Select(key => new Put(Bytes(key), default, lease))], [])).Rejection is null);
        foreach (var key in isTaken ? keys : [])
        {
            _leaseOfKey[key] = lease;
            _changes.Add(new Change(revision, key, IsDeletion: false));
        }
    }

    private void Delete(Func<string, bool> isGone, long revision)
    {
        foreach (var key in _leaseOfKey.Keys.Where(isGone).ToList())
        {
            _leaseOfKey.Remove(key);
            _changes.Add(new Change(revision, key, IsDeletion: true));
        }
    }

    private void ReadWoken()
    {
        foreach (var watch in _woken.Concat(_idle.Advance(_state.Keys.Changes)))
        {
            var read = watch.Read(_idle.View);
            watch.IsCompacted = read is null;
            Assert.True(read is null ? watch.Next < _state.Keys.CompactedRevision : _idle.TryAdd(watch));
            watch.Seen.AddRange((read ?? []).Select(change =>
                new Change(change.Revision.Value, Encoding.UTF8.GetString(change.Current.Key.Span), change.IsDeletion)));
        }

        _woken.Clear();
    }

    private void Reload()
    {
        List<byte> bytes = [];
        using var cursor = _state.BeginSnapshot(blockSize: 16);
        while (cursor.Next() is { } block)
        {
            bytes.AddRange(block.Span);
        }

        var loader = new StateLoader();
        for (var rest = bytes.ToArray().AsMemory(); !loader.IsComplete;)
        {
            var needed = loader.Needed;
            loader.Take(rest[..needed]);
            rest = rest[needed..];
        }

        Assert.Equal(_state.Keys.Bytes, loader.State.Keys.Bytes);
        _state = loader.State;
    }

    private IReadOnlyList<KeyLease> LeasesOf(LeaseOperation operation) => ((LeaseResult)Apply(operation).Results[0]).Leases;

    private ApplyResult Apply(Operation operation) =>
        _state.Apply(new EntryId(new Term(1), _state.Applied.Index.Next), new Command(0, [operation]));

    private sealed record Change(long Revision, string Key, bool IsDeletion);

    private sealed class Watch(KeyRange keys, long from) : WatchCursor(keys, new Revision(from))
    {
        public long From => from;

        public List<Change> Seen { get; } = [];

        public bool IsCompacted { get; set; }
    }
}
