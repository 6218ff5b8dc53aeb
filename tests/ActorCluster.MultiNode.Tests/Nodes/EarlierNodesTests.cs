using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Nodes;

/// <summary>
/// <c>up</c> with another number of nodes deleted one node of a cluster, or founded a second cluster beside what was left of the first; both then answered as one.
/// </summary>
public sealed class EarlierNodesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-earlier-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Another_number_of_nodes_than_the_folder_has_is_refused_with_the_reason()
    {
        Given(3);
        var reason = Assert.Single(ClusterLayout.Of(1, _folder, null).Conflicts);
        Assert.StartsWith($"{_folder} holds a cluster of n1, n2, n3, and not of n1: start it without --nodes", reason);
        Assert.Single(ClusterLayout.Of(5, _folder, null).Conflicts);
        Assert.Empty(ClusterLayout.Of(3, _folder, null).Conflicts);
        Assert.Empty(ClusterLayout.Of(5, _folder, null, fresh: true).Conflicts);
    }

    [Fact]
    public void Without_a_number_it_is_that_of_the_folder()
    {
        Assert.Equal(3, ClusterLayout.Of(null, _folder, null).Nodes.Count);
        Given(5);
        Assert.Equal(5, ClusterLayout.Of(null, _folder, null).Nodes.Count);
    }

    [Fact]
    public void A_folder_whose_list_of_nodes_cannot_be_read_is_not_taken_for_an_empty_one()
    {
        Given(3);
        File.WriteAllText(Path.Combine(_folder, "nodes.json"), "{ \"nodes\": ");
        Assert.Throws<StartRefusedException>(() => ClusterLayout.Of(3, _folder, null));
    }

    /// <summary>It ran once: a missing folder is a loss, and not a smaller cluster.</summary>
    [Fact]
    public void A_node_without_a_folder_belongs_to_the_cluster()
    {
        Given(3);
        Directory.Delete(Path.Combine(_folder, "n3"));
        Assert.Equal(["n1", "n2", "n3"], ClusterLayout.Of(null, _folder, null).Nodes.Select(node => node.Name));
    }

    [Fact]
    public void A_node_that_does_not_run_has_no_process_id_to_kill()
    {
        var file = Path.Combine(_folder, "nodes.json");
        NodesFile.Write(file, [new("n1", 0, "a:1", "a:2", "a:3"), new("n2", 42, "b:1", "b:2", "b:3")]);

        var nodes = System.Text.Json.Nodes.JsonNode.Parse(File.ReadAllText(file))!["nodes"]!.AsArray();
        Assert.Equal([null, 42], nodes.Select(node => (int?)node!["pid"]));
    }

    private void Given(int count)
    {
        var layout = ClusterLayout.Of(count, _folder, null);
        NodesFile.Write(layout.NodesFile, layout.Nodes);
        foreach (var node in layout.Nodes)
        {
            Directory.CreateDirectory(Path.Combine(_folder, node.Name));
        }
    }
}
