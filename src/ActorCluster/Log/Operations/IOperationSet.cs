using ActorCluster.Core;

namespace ActorCluster.Operations;

/// <summary>A feature's operations in the log, and their results.</summary>
internal interface IOperationSet
{
    IEnumerable<DeclaredKind> Kinds { get; }

    /// <summary>Returns null for a result of another feature. A local result needs no encoding.</summary>
    Machine.Wire.OperationResult? Encode(OperationResult result) => null;
}
