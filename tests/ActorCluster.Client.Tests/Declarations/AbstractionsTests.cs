using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client.Declarations;

public sealed class AbstractionsTests
{
    [Fact]
    public void The_attributes_need_only_dotnet() => Assert.All(
        typeof(TopicAttribute).Assembly.GetReferencedAssemblies(),
        reference => Assert.StartsWith("System.", reference.Name));

    [Fact]
    public void An_assembly_of_an_earlier_release_finds_each_attribute_in_the_client() => Assert.All(
        typeof(TopicAttribute).Assembly.GetExportedTypes(),
        moved => Assert.Same(moved, Type.GetType($"{moved.FullName}, ActorCluster.Client")));
}
