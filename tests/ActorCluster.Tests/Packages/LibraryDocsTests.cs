using ActorCluster.Client;
using ActorCluster.Core;
using ActorCluster.Workflows;
using Xunit;

namespace ActorCluster.Tests.Packages;

/// <summary>The libraries come with their docs, which editors show beside what is typed.</summary>
public sealed class LibraryDocsTests
{
    [Theory]
    [InlineData(typeof(ClusterNode), "M:ActorCluster.Hosting.ActorClusterServices.AddActorCluster(")]
    [InlineData(typeof(ActorClusterClient), "T:ActorCluster.Client.ActorClusterClient")]
    [InlineData(typeof(NodeId), "T:ActorCluster.Core.NodeId")]
    [InlineData(typeof(CompensationScope), "T:ActorCluster.Workflows.CompensationScope")]
    public void A_library_has_its_docs_beside_it(Type type, string member) =>
        Assert.Contains($"<member name=\"{member}", File.ReadAllText(Path.ChangeExtension(type.Assembly.Location, ".xml")), StringComparison.Ordinal);
}
