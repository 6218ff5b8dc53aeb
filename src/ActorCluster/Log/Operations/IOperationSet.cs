using ActorCluster.Core;
using ActorCluster.Core.Audit;

namespace ActorCluster.Operations;

/// <summary>A feature's operations in the log, and their results.</summary>
internal interface IOperationSet
{
    IEnumerable<DeclaredKind> Kinds { get; }

    /// <summary>
    /// What the audit trail says of an operation that a request to an audited route proposes. Null for ordinary work, and for an
    /// operation that only its own route proposes, if that route's path says enough.
    /// </summary>
    AuditedChange? Describe(Operation operation);

    /// <summary>Returns null for a result of another feature. A local result needs no encoding.</summary>
    Machine.Wire.OperationResult? Encode(OperationResult result) => null;
}
