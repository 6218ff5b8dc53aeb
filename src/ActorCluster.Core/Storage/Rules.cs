namespace ActorCluster.Core.Storage;

/// <summary>An operation that carries its own rule.</summary>
internal abstract record RuleOperation : Operation
{
    /// <summary>
    /// What the operation changes, such as "schedule 'nightly'". All checks see the state before the command, so two operations of one
    /// command cannot share a subject. Null if no other operation can invalidate the check.
    /// </summary>
    public virtual string? Subject => null;

    /// <summary>Returns why the whole command is rejected, or null. Changes nothing.</summary>
    public abstract Rejection? Check(RuleContext context);

    /// <summary>Cannot fail.</summary>
    public abstract OperationResult Apply(RuleContext context);
}

/// <summary>
/// A query that carries its own rule. It runs on the applying thread, where it may read memory and a few rows. For a scan or for events
/// in files it returns a <see cref="DeferredResult"/>.
/// </summary>
internal abstract record RuleQuery : Query
{
    public abstract (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context);
}

/// <summary>A result that needs no wire form: it reaches the sender of the command as it is, on the sender's own node.</summary>
internal abstract record LocalResult : OperationResult;
