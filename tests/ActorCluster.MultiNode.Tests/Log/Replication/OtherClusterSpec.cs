using ActorCluster.Backups;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.Server.Nodes;
using Xunit;
using static ActorCluster.MultiNode.Tests.Harness.MemberCommands;

namespace ActorCluster.MultiNode.Tests.Replication;

/// <summary>Nodes of two clusters do not serve as one.</summary>
[Long]
public sealed class OtherClusterSpec
{
    [Fact]
    public async Task ANodeThatHasCreatedAClusterOfItsOwnStopsWhereTheOldOneKnowsIt()
    {
        await using var cluster = await FaultCluster.StartAsync();
        var (node, folder) = (cluster.Nodes[0], Path.GetDirectoryName(cluster.Nodes[0].DataFolder)!);
        await PutAsync(node.Client, "key", "value");
        await node.StopAsync();
        node.LoseFolder();
        var settings = await File.ReadAllTextAsync(node.SettingsFile);
        await File.WriteAllTextAsync(node.SettingsFile, $$"""
            actorcluster.members.n1 { client = "{{node.Client}}", http = "{{node.Http}}", remoting = "{{node.Remoting}}" }
            """);

        // As 'init' does on a machine of its own. Here it would refuse, because the other members have their folders beside this one.
        new CreationPermit(folder).Grant();
        node.Start();
        Assert.Equal(4, await node.WhenEndedAsync());
        Assert.Contains(node.Output, line => line.Contains("n1 has just created a cluster of its own", StringComparison.Ordinal));

        // It does not come back as an older cluster, and up does not start it with the others.
        node.Start();
        Assert.Equal(4, await node.WhenEndedAsync());
        NodesFile.Write(Path.Combine(folder, "nodes.json"), cluster.Nodes.Select(one => new RunningNode(one.Name, 0, one.Client, one.Http, one.Remoting)));
        Assert.StartsWith($"the nodes in {folder} are of 2 clusters", Assert.Single(ClusterLayout.Of(null, folder, null).Conflicts));

        await File.WriteAllTextAsync(node.SettingsFile, settings);
        await ToolAsync(0, "member", "repair", "n1", "--config", node.SettingsFile, "--data", folder);
        node.Start();
        await cluster.WhenServingAsync();
        Assert.Equal("value", await GetAsync(node.Client, "key"));
    }
}
