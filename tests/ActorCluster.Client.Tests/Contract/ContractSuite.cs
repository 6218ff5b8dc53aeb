using System.Reflection;
using ActorCluster.Client;
using Xunit;
using Xunit.Sdk;

namespace ActorCluster.Tests.Client.Contract;

public enum Transport
{
    InProcess,
    Network,
}

/// <summary>The base of the tests that hold for <see cref="IActorCluster"/> whatever its transport. They share one node.</summary>
[Collection(nameof(ContractCluster))]
public abstract class ContractSuite(ContractCluster fixture)
{
    /// <summary>A name for keys, topics and sagas that no other test uses.</summary>
    protected string Name { get; } = $"t{Guid.NewGuid():N}";

    protected ContractCluster Fixture => fixture;

    protected IActorCluster Over(Transport transport) => fixture.Over(transport);

    /// <summary>The exact type is asserted, so an unknown outcome does not pass.</summary>
    protected static async Task AssertRefusedAsync(string code, Func<Task> call) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<ActorClusterException>(call)).Code);

    protected static async Task<T> NextAsync<T>(IAsyncEnumerator<T> stream)
    {
        Assert.True(await stream.MoveNextAsync());
        return stream.Current;
    }
}

[CollectionDefinition(nameof(ContractCluster))]
public sealed class ContractCollection : ICollectionFixture<ContractCluster>;

internal sealed class BothTransportsAttribute : DataAttribute
{
    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [[Transport.InProcess], [Transport.Network]];
}
