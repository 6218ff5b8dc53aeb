using ActorCluster.Core.Kv;
using ActorCluster.Keys;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.Tests.Seeded;

/// <summary>
/// Clients take a lock, write with its token and abandon their leases, while faults strike and a watch moves between nodes.
/// </summary>
public sealed class SeededLocksTests
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(2);

    private readonly Dictionary<long, TimeSpan> _promisedUntil = [];
    private readonly Dictionary<long, TimeSpan> _seenGoneAt = [];
    private readonly List<long> _written = [];
    private readonly List<KeyChange> _seen = [];
    private readonly WatchCursor _watch = new(KeyRange.Prefix(default), Revision.First) { PreviousAfter = Revision.First };
    private SeededCluster _cluster = null!;
    private bool _isOver;
    private long _leases;

    private SeededLoop Loop => _cluster.Loop;

    public static IEnumerable<object[]> Runs =>
        from scenario in Tier.Pick<SeededScenario[]>(
            [SeededScenario.Everything], [SeededScenario.LeaderCrash, SeededScenario.Partitions, SeededScenario.Everything])
        from seed in Tier.Seeds(1, Tier.Pick(1, 2))
        select new object[] { scenario, seed };

    [Theory]
    [MemberData(nameof(Runs))]
    public void Leases_end_but_not_early_tokens_only_grow_and_the_watch_misses_nothing(SeededScenario scenario, int seed) =>
        SeededThread.Run(seed, random =>
        {
            var profile = SeededProfile.Draw(scenario, random) with { WallClocksDiffer = TimeSpan.FromHours(1), ChunkBytes = 4096 };
            _cluster = new SeededCluster(profile, random, new SeededTrace(null));
            Array.ForEach<Func<Task>>([_cluster.Faults.RunAsync, WatchAsync, ContendAsync, ContendAsync, ContendAsync], Loop.Begin);
            Loop.Run(() => false, TimeSpan.FromSeconds(12));
            _cluster.Faults.End();
            Assert.True(Loop.Run(() => _written.Count >= 10, TimeSpan.FromSeconds(90)), "holders write");
            _isOver = true;
            Assert.True(Loop.Run(AreAllLeasesGone, TimeSpan.FromSeconds(30)), "every lease ends");

            Assert.All(_seenGoneAt, gone => Assert.InRange(gone.Value, _promisedUntil[gone.Key], TimeSpan.MaxValue));
            Assert.Equal(Enumerable.Range(2, _seen.Count), _seen.Select(change => (int)change.Revision.Value));
            var writes = _seen.FindAll(change => change.Current.Key.Span.SequenceEqual("guarded"u8));
            Assert.Empty(_written.Except(writes.Select(change => change.Revision.Value)));
            var tokens = writes.ConvertAll(change => long.Parse(change.Current.Text));
            Assert.Equal(tokens.Order(), tokens);
        });

    private bool AreAllLeasesGone() => _cluster.Nodes.All(node =>
        node.Running?.Replica.View is { LeaseDeadlines.Count: 0 } view && view.Machine.Revision == _watch.Next.Value - 1);

    private async Task WatchAsync()
    {
        while (true)
        {
            await Loop.Delay(TimeSpan.FromMilliseconds(10));
            foreach (var change in await NextChangesAsync())
            {
                _seen.Add(change);
                if (change.IsDeletion)
                {
                    _seenGoneAt[change.Previous!.Lease] = Loop.Now;
                }
            }
        }
    }

    private async Task<List<KeyChange>> NextChangesAsync()
    {
        var node = _cluster.AnyUp()?.Running;
        if (_watch.ReadRecent(node?.Replica.View.KeyFeed.Latest ?? ChangeView.Empty) is { } recent)
        {
            return recent;
        }

        // The node may crash before it answers.
        var stored = node!.ReadAsync(new ChangesQuery(), Consistency.Local, default);
        await Loop.Delay(TimeSpan.FromMilliseconds(1));
        return stored.IsCompletedSuccessfully ? _watch.Read(((ChangesQueryResult)(await stored).Result!).View)! : [];
    }

    private async Task ContendAsync()
    {
        while (!_isOver)
        {
            await Loop.Delay(TimeSpan.FromMilliseconds(Loop.Random.Next(50, 500)));
            if (_cluster.AnyUp()?.Running is { } node)
            {
                Loop.Trace.Say($"a contender ends: {await Loop.Within(TryAsync(node, ++_leases), 3 * Ttl)}");
            }
        }
    }

    private async Task<string> TryAsync(ClusterNode node, long lease)
    {
        try
        {
            _promisedUntil[lease] = Loop.Now + Ttl;
            await node.Replica.Leases.GrantAsync(lease, Ttl.Seconds, CancellationToken.None);
            var queue = new KeyQueue(
                node.Replica, node.Replica.View.KeyFeed, new SchedulerTime(node.System.Scheduler), ByteString.CopyFromUtf8("lock"));
            var own = await queue.JoinAsync(lease, ByteString.Empty);
            var first = queue.WhenFirstAsync(own, CancellationToken.None);
            for (var writes = Loop.Random.Next(6); writes > 0 && !_isOver;)
            {
                await Loop.Delay(TimeSpan.FromMilliseconds(300));
                var asked = Loop.Now;
                if (await node.Replica.Leases.RenewAsync(lease) > 0)
                {
                    _promisedUntil[lease] = asked + Ttl;
                }

                if (first.IsCompleted && writes-- > 0 && await first is not null)
                {
                    await WriteAsync(node, own);
                }
            }

            return "abandoned";
        }
        catch (Exception failure) when (failure is CommandFailedException or ReadUnavailableException)
        {
            return failure.Message;
        }
    }

    private async Task WriteAsync(ClusterNode node, ActorCluster.Kv.Wire.KeyValue own)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("guarded"), Value = ByteString.CopyFromUtf8($"{own.CreateRevision}") };
        var holds = new Compare { Key = own.Key, Target = Compare.Types.CompareTarget.Create, CreateRevision = own.CreateRevision };
        var txn = new Operation { Txn = new TxnRequest { Compare = { holds }, Success = { new RequestOp { RequestPut = put } } } };
        var answer = await node.Replica.ExecuteAsync(CommandBytes.Of(node.System.Scheduler.Now, txn), CancellationToken.None);
        if (answer.EnsureSuccess().Results[0].Txn.Succeeded)
        {
            _written.Add(answer.Revision);
        }
    }
}
