using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

/// <summary>One node in this process for the tests of the command line. Each test uses names of its own.</summary>
public sealed class CommandLineNode : IAsyncLifetime
{
    internal ServedNode Node { get; private set; } = null!;

    public async Task InitializeAsync() => Node = await ServedNode.AloneAsync("""
        actorcluster.read-models.orders { topic = orders, table = orders, key = id, columns.id { path = "$.id", type = TEXT } }
        """);

    public async Task DisposeAsync() => await Node.DisposeAsync();
}

[CollectionDefinition(nameof(CommandLineNode))]
public sealed class SharingCommandLineNode : ICollectionFixture<CommandLineNode>;
