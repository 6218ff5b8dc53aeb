using ActorCluster.Core;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Replication;

public sealed class MovedMemberTests
{
    /// <summary>Gossip does not form without the first member, so it cannot tell the new address.</summary>
    [Fact]
    public async Task A_moved_member_is_heard_while_the_first_member_is_away()
    {
        var members = ServedNode.Member("n1") + ServedNode.Member("n2") + ServedNode.Member("n3");
        await using ServedNode n1 = new("n1", members), n2 = new("n2", members), n3 = new("n3", members);
        ServedNode[] all = [n1, n2, n3];
        await Task.WhenAll(all.Select(node => node.StartAsync()));
        await Task.WhenAll(all.Select(node => node.Node.WhenServing)).WaitAsync(ServedNode.Patience);
        await Task.WhenAll(all.Select(node => node.StopAsync()));

        await Task.WhenAll(n2.StartAsync(), n3.StartAsync(ServedNode.Member("n3")));

        await Eventually.HoldsAsync("the log has the new address", () => Task.FromResult(
            n2.Node.Members.Find(new NodeId("n3"))?.Remoting == n3.Node.Settings.Self.Remoting.ToString()));
    }

    [Theory, Long]
    [InlineData("n2", "n1", "n3")]
    [InlineData("n2", "n3", "n1")]
    public async Task Members_that_start_at_each_others_addresses_correct_the_log(params string[] names)
    {
        string[] places = [ServedNode.Member("NAME"), ServedNode.Member("NAME"), ServedNode.Member("NAME")];
        var members = Placing("n1", "n2", "n3");
        await using ServedNode n1 = new("n1", members), n2 = new("n2", members), n3 = new("n3", members);
        ServedNode[] all = [n1, n2, n3];
        await Task.WhenAll(all.Select(node => node.StartAsync()));
        await Task.WhenAll(all.Select(node => node.Node.WhenServing)).WaitAsync(ServedNode.Patience);
        await Task.WhenAll(all.Select(node => node.StopAsync()));

        await Task.WhenAll(all.Select(node => node.StartAsync(Placing(names))));

        var wanted = all.Select(node => (node.Node.Settings.Self.Info.Remoting, node.Node.Settings.Self.Info.Client)).ToList();
        await Eventually.HoldsAsync("every log has the new addresses", () => Task.FromResult(
            all.All(node => node.Node.Members.Members.Select(member => (member.Remoting, member.Client)).SequenceEqual(wanted))));

        string Placing(params string[] order) => string.Concat(places.Zip(order, (place, name) => place.Replace("NAME", name)));
    }
}
