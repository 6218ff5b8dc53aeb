using ActorCluster.Client.Wire;
using ActorCluster.Shared;
using Akka.Remote.Transport;
using Xunit;
using static Akka.Remote.Transport.ThrottleTransportAdapter;

namespace ActorCluster.MultiNode.Tests.Shared;

/// <summary>A member that is cut off reads and writes shared data as before. Once it is back all have what either side has written.</summary>
[Long]
public sealed class SharedCutSpec() : MembersSpec("""
    akka.remote { initial-system-message-delivery-timeout = 1s, dot-netty.tcp.applied-adapters = ["trttl"] }
    """)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(500);

    [Fact]
    public Task BothSidesOfACutWriteAndAgreeAfterwards() => InEachMemberAsync(async () =>
    {
        await ChoosePortsAsync();
        StartMember();
        await Member.WhenServing;
        await AwaitGossipAsync(members: 3, heard: 3);
        await Member.Shared.Set("members").AddAsync(["common", "removed"], SharedLevel.All);
        await EnterBarrierAsync("begun");

        await SetLinksAsync("cut", "n1", Direction.Both, Blackhole.Instance);
        var counted = await Member.Shared.Counter("visits").IncrementAsync(Role == "n1" ? 100 : 1);
        Assert.InRange(counted.Value, Role == "n1" ? 100 : 1, Role == "n1" ? 100 : 2);
        await Member.Shared.Set("members").ChangeAsync([Role], Role == "n1" ? ["removed"] : []);
        await Member.Shared.Map("seen").SetAsync(Role, "yes");
        var all = await Member.Shared.Flag("cut").EnableAsync(new SharedDemand(SharedLevel.All, Short));
        Assert.False(all.IsReached);
        Assert.DoesNotContain(all.Nodes, node => node.Name != Role && (node.Name == "n1" || Role == "n1"));
        await EnterBarrierAsync("written");
        await SetLinksAsync("healed", "n1", Direction.Both, Unthrottled.Instance);

        await Kit.AwaitAssertAsync(
            async () =>
            {
                Assert.Equal(102, (await Member.Shared.Counter("visits").GetAsync()).Value);
                Assert.Equal(["common", "n1", "n2", "n3"], (await Member.Shared.Set("members").GetAsync()).Value);
                Assert.Equal(Members, (await Member.Shared.Map("seen").GetAsync()).Value.Keys);
                Assert.True((await Member.Shared.Flag("cut").GetAsync()).Value);
            },
            Patience);
        await EnterBarrierAsync("over");
        await Member.StopAsync();
    });
}
