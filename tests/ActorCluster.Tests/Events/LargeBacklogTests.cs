using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Settings;
using ActorCluster.StateMachine;
using Akka.TestKit.Xunit2;
using Xunit;

namespace ActorCluster.Tests.Events;

/// <summary>A member looks for a free key behind many large events of a key that is held.</summary>
public sealed class LargeBacklogTests : TestKit
{
    [Theory]
    [InlineData(140, LogFormat.ShortScans, 6)]
    [InlineData(140, LogFormat.LongTxns, 1)]
    [InlineData(140, null, 1)]
    [InlineData(40, LogFormat.ShortScans, 1)]
    public async Task A_large_backlog_is_searched_in_short_entries_once_all_members_can(int megabytes, int? formatOfPeer, int entries)
    {
        var replica = new FakeReplica(Sys);
        var settings = new EventSettings(TimeSpan.FromMinutes(10), MaxFetchEvents: 100, MaxFetchBytes: 1000);
        var topics = new Topics(new Gated(replica, formatOfPeer), new Signals(), settings, TimeProvider.System);
        var data = new byte[1_000_000];
        foreach (var key in Enumerable.Repeat("held", megabytes).Append("free"))
        {
            (await topics.PublishAsync("t", [new NewEvent("", key, data)], default)).EnsureSuccess();
        }

        var receive = new ReceiveEvents("t", "g", "m", 1);
        await topics.Calls.ReceiveAsync(receive, TimeSpan.Zero, default);
        var before = replica.Commands;

        var received = await topics.Calls.ReceiveAsync(receive, TimeSpan.Zero, default);

        Assert.Equal(("free", entries), (Assert.Single(received.Events).Event.Key, replica.Commands - before));
    }

    private sealed class Gated(IReplica replica, int? formatOfPeer) : IReplica
    {
        private readonly UpgradeGate _gate = new(
            () => Task.FromResult<IEnumerable<NodeId>>([new("n2")]), _ => Task.FromResult(formatOfPeer), replica.ExecuteAsync);

        public NodeId Name => replica.Name;

        public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
            _gate.ExecuteAsync(command, cancellationToken);

        public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken) =>
            replica.ReadAsync(query, level, cancellationToken);
    }
}
