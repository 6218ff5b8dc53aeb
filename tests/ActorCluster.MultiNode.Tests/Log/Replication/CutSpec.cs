using Akka.Remote;
using Akka.Remote.Transport;
using Xunit;
using static Akka.Remote.Transport.ThrottleTransportAdapter;

namespace ActorCluster.MultiNode.Tests.Replication;

/// <summary>
/// The leader is cut off: another one is elected, what it acknowledges stays, and the old one answers no
/// linearizable read from what it had. The cut lasts until gossip has given the other side up, and ends in no quarantine. Remoting
/// itself makes the cuts, so that this needs nothing of the machine.
/// </summary>
[Long]
public sealed class CutSpec() : MembersSpec("""
    # No patience with system messages that cannot be delivered: they would end in a quarantine, after minutes of a cut.
    akka.remote { initial-system-message-delivery-timeout = 1s, dot-netty.tcp.applied-adapters = ["trttl"] }
    actorcluster.requests.timeout = 1500ms
    """)
{
    [Fact]
    public Task ALeaderThatIsCutOffIsReplacedAndAnswersNothingStale() => InEachMemberAsync(async () =>
    {
        await ChoosePortsAsync();
        StartMember();
        var quarantines = Kit.CreateTestProbe();
        Member.System.EventStream.Subscribe(quarantines.Ref, typeof(QuarantinedEvent));
        await AwaitGossipAsync(members: 3, heard: 3);

        // Only both ways: Akka.NET's throttler does not always mend a cut of one direction.
        await CutAsync(Direction.Both);

        await quarantines.ExpectNoMsgAsync(TimeSpan.FromMilliseconds(1));
        await EnterBarrierAsync("looked");
        await Member.StopAsync();
    });

    private async Task CutAsync(Direction direction)
    {
        await WriteAsync($"{direction} before");
        var leader = await FindLeaderAsync($"{direction}: leader known");
        var others = Members.Where(member => member != leader).ToList();
        await SetLinksAsync($"{direction}: cut", leader, direction, Blackhole.Instance);

        await OnAsync(() => WriteAsync($"{direction} meanwhile, {Role}"), others);
        await EnterBarrierAsync($"{direction}: written");
        await OnAsync(() => AnswersNothingStaleAsync($"{direction} meanwhile"), leader);
        await EnterBarrierAsync($"{direction}: asked");
        await OnAsync(() => AwaitGossipAsync(members: 3, heard: 1), leader);
        await SetLinksAsync($"{direction}: healed", leader, direction, Unthrottled.Instance);

        Assert.Equal(2, (await ReadAsync()).Count(key => key.StartsWith($"{direction} meanwhile", StringComparison.Ordinal)));
        await AwaitGossipAsync(members: 3, heard: 3);
        await EnterBarrierAsync($"{direction}: over");
    }

    /// <summary>The member that was cut off answers no linearizable read, or with what was written meanwhile.</summary>
    private async Task AnswersNothingStaleAsync(string written)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        try
        {
            Assert.Equal(2, (await ReadOnceAsync(patience.Token)).Count(key => key.StartsWith(written, StringComparison.Ordinal)));
        }
        catch (Exception e) when (e is ReadUnavailableException or OperationCanceledException)
        {
            // It cannot confirm the read, and does not answer.
        }
    }
}
