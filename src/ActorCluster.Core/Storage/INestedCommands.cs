namespace ActorCluster.Core.Storage;

/// <summary>Lets a rule write keys, publish events or start sagas as a part of its own entry.</summary>
internal interface INestedCommands
{
    /// <summary>Applies all operations or none. An entry makes one revision, so the caller must not write a key twice in it.</summary>
    /// <param name="operations">The operations.</param>
    /// <param name="workflowId">If they are a workflow's commit, the instance with which they are linked.</param>
    (IReadOnlyList<OperationResult> Results, Rejection? Rejection) Apply(IReadOnlyList<Operation> operations, string? workflowId = null);

    /// <summary>The operations of a commit's message. See <c>Command.ReadCommit</c>.</summary>
    IReadOnlyList<Operation> ReadCommit(ReadOnlyMemory<byte> message);
}
