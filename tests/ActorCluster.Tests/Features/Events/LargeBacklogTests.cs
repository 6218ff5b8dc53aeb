using ActorCluster.Core.Events;
using ActorCluster.Core.Formats;
using ActorCluster.Events;
using ActorCluster.Machine;
using ActorCluster.Settings;
using ActorCluster.StateMachine;
using Xunit;

namespace ActorCluster.Tests.Events;

/// <summary>A member looks for a free key behind many large events of a key that is held.</summary>
public sealed class LargeBacklogTests : PatientTestKit
{
    [Theory]
    [InlineData(140, 9)]
    [InlineData(40, 3)]
    public async Task A_large_backlog_is_searched_in_short_entries(int megabytes, int entries)
    {
        var replica = new FakeReplica(Sys);
        var settings = new EventSettings(TimeSpan.FromMinutes(10), MaxFetchEvents: 100, MaxFetchBytes: 1000);
        var topics = new TopicService(replica, new Signals(), settings, TimeProvider.System);
        var data = new byte[1_000_000];
        foreach (var key in Enumerable.Repeat("held", megabytes).Append("free"))
        {
            (await topics.PublishAsync("t", [new NewEvent("", key, data)])).EnsureSuccess();
        }

        var receive = new ReceiveEvents("t", "g", "m", 1);
        await topics.Calls.ReceiveAsync(receive, TimeSpan.Zero, default);
        var before = replica.Commands;

        var received = await topics.Calls.ReceiveAsync(receive, TimeSpan.Zero, default);

        Assert.Equal(("free", entries), (Assert.Single(received.Events).Event.Key, replica.Commands - before));
    }

    [Theory]
    [InlineData(LogKind.Format4Receive, false)]
    [InlineData(LogKind.Receive, true)]
    public void Each_kind_of_receive_in_the_log_keeps_its_meaning(int kind, bool standsIn)
    {
        var receive = new ReceiveEvents("t", "g", "m", 1);
        var bytes = CommandBytes.Of(WireOperations.Of(kind, TopicChangeTranslation.ToWire(receive)));

        Assert.True(CommandCodec.TryDecode(bytes, out var command, out _));
        Assert.Equal(receive with { IsScanShort = true, StandsIn = standsIn }, Assert.Single(command.Operations));
    }
}
