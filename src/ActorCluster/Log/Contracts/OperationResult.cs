using ActorCluster.Core.Storage;

namespace ActorCluster.Machine.Wire;

internal sealed partial class OperationResult
{
    /// <summary>The result of an operation that has no wire form for it.</summary>
    internal LocalResult? Local { get; init; }
}
