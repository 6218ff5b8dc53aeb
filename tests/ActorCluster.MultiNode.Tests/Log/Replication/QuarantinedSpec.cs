using ActorCluster.Client.Wire;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Settings;
using Akka.Remote.Transport;
using Xunit;
using static Akka.Remote.Transport.ThrottleTransportAdapter;

namespace ActorCluster.MultiNode.Tests.Replication;

/// <summary>
/// A member is removed while it is cut off: gossip forgets it, and the others do not talk to its process any more. Once it is back it
/// does not stay deaf: it asks them over their clients' addresses, learns that it was removed, and its node ends.
/// </summary>
[Long]
public sealed class QuarantinedSpec() : MembersSpec("""akka.remote.dot-netty.tcp.applied-adapters = ["trttl"]""")
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>What the lost member is told at the others' clients' addresses.</summary>
    private Configuration _membersAfterwards = Configuration.None;

    [Fact]
    public Task AMemberThatIsRemovedWhileItIsCutOffEndsOnceItIsBack() => InEachMemberAsync(async () =>
    {
        var (lost, others) = (Members[2], Members.Take(2).ToList());
        await ChoosePortsAsync();
        StartMember(AskAsync);
        await WriteAsync($"from {Role}");
        await AwaitGossipAsync(members: 3, heard: 3);
        await SetLinksAsync("cut", lost, Direction.Both, Blackhole.Instance);

        await OnAsync(() => AwaitGossipAsync(members: 3, heard: 2), others);
        await OnAsync(() => RemoveAsync(new NodeId(lost)), others[0]);
        await OnAsync(() => AwaitGossipAsync(members: 2, heard: 2), others);
        var known = await ExchangeAsync("forgotten", string.Join(',', Member.Members.Members.Select(member => member.Name.Name)));
        _membersAfterwards = new Configuration(known[others[0]].Split(',').Select(name => new NodeId(name)));

        await SetLinksAsync("healed", lost, Direction.Both, Unthrottled.Instance);
        await OnAsync(
            async () =>
            {
                await Member.WhenTerminated.WaitAsync(Patience);
                Assert.Equal(NodeFailureKind.Removed, Member.Failed?.Kind);
                Assert.Contains("says the cluster of n1,n2", Member.Failed!.What);
            },
            lost);
        await EnterBarrierAsync("shut out");
        await Member.StopAsync();
    });

    private Task<KnownCluster> AskAsync(NodeSettings settings, CancellationToken cancellation)
    {
        Assert.Equal(2, settings.Join.Count);
        return Task.FromResult(new KnownCluster(_membersAfterwards, ClusterId: 0));
    }

    private async Task RemoveAsync(NodeId lost)
    {
        using var patience = new CancellationTokenSource(Patience);
        while ((await Member.ChangeMembersAsync(new ConfigurationChange.Remove(lost), patience.Token)).Outcome != ChangeOutcome.Done)
        {
            patience.Token.ThrowIfCancellationRequested();
        }
    }
}
