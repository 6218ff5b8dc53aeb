using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Streams;

/// <summary>The request ID of a whole commit. It rejects its command if a commit with that ID was applied within the last week.</summary>
/// <param name="Hash">Of the ID and its user.</param>
internal sealed record RememberRequest(ReadOnlyMemory<byte> Hash) : RuleOperation
{
    /// <summary>The condition of that rejection. The node reports a repeat instead.</summary>
    public const string Condition = "request";

    private const int RemovedByEach = 4;

    public override Rejection? Check(RuleContext context) => KeptRequests.Contains(context.Store, Hash.Span, context.NowUnixMs)
        ? new(RejectionReason.Conflict, "a commit with this request ID was applied before") { Condition = Condition }
        : null;

    public override OperationResult Apply(RuleContext context)
    {
        var kept = context.Open<KeptRequests>();
        kept.RemoveExpired(RemovedByEach);
        kept.Add(Hash.Span);
        return new StreamChanged(0);
    }
}

/// <summary>Asks whether a commit with a request ID would be a repeat.</summary>
internal sealed record RequestQuery(RememberRequest Request) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new RequestStatus(Request.Check(context) is not null), null);
}

internal sealed record RequestStatus(bool IsKnown) : QueryResult;
