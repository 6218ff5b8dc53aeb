using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client.Declarations;

public sealed class AbstractionsTests
{
    [Fact]
    public void The_attributes_need_only_dotnet() => Assert.All(
        typeof(TopicAttribute).Assembly.GetReferencedAssemblies(),
        reference => Assert.StartsWith("System.", reference.Name));
}
