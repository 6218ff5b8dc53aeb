using Xunit;

namespace ActorCluster.Tests.Events;

public sealed class EarlyConsentSpec
{
    [Fact]
    public async Task Every_node_asks_the_members_for_their_releases_once_there_is_a_group()
    {
        await using var cluster = await LocalCluster.StartAsync("");

        await cluster.Nodes[0].Topics.ConfigureGroupAsync("t", "g", new());

        await Eventually.HoldsAsync("all have consent", () => cluster.Nodes.All(node => node.Topics.Calls.RevisedReceives!.IsGiven));
    }
}
