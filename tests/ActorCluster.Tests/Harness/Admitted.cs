using ActorCluster.StateMachine;
using Xunit;

namespace ActorCluster.Tests;

internal static class Admitted
{
    public static OperationCatalog Operations => ActorCluster.Hosting.FeatureList.Operations;

    public static ParsedCommand Of(ReadOnlyMemory<byte> bytes)
    {
        Assert.True(ParsedCommand.TryParse(Operations, bytes, out var command, out var refusal), refusal?.Failure.Message);
        return command;
    }
}
