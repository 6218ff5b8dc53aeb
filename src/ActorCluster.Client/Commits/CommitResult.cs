using P = ActorCluster.Client.Wire.Commits;

namespace ActorCluster.Client;

/// <summary>The result of a commit that was applied.</summary>
/// <param name="Revision">The key store's revision after the commit; for a repeat, the current one.</param>
/// <param name="IsRepeat">
/// Whether its request ID or its message IDs showed that the commit was applied before, so that this call changed nothing. That can be an
/// attempt of this very call whose response was lost.
/// </param>
/// <param name="Batches">The offsets of each publish, in the order in which they were added; 0 for a repeated request ID.</param>
/// <param name="SagaIds">The ID of each saga, in the order in which they were added.</param>
public sealed record CommitResult(long Revision, bool IsRepeat, IReadOnlyList<PublishedBatch> Batches, IReadOnlyList<string> SagaIds)
{
    /// <summary>The ID of each workflow instance, in the order in which they were added.</summary>
    public IReadOnlyList<string> WorkflowIds { get; init; } = [];

    /// <summary>The result of each <c>Forget</c>, in the order in which they were added. For a repeat, these are empty.</summary>
    public IReadOnlyList<ForgetResult> Forgotten { get; init; } = [];

    internal static CommitResult Of(P.CommitRequest request, P.CommitResponse response)
    {
        var batches = response.Batches.Select(each => new PublishedBatch(each.FirstOffset, each.LastOffset, each.Duplicates));
        return new(response.Revision, response.IsRepeat, [.. batches], [.. SagaIdsOf(request, response)])
        {
            WorkflowIds = [.. WorkflowIdsOf(request, response)],
            Forgotten = [.. response.Forgotten.Select(ForgetResult.Of)],
        };
    }

    internal static IEnumerable<string> SagaIdsOf(P.CommitRequest request, P.CommitResponse response) =>
        request.HasRequestId ? response.SagaIds : request.Start.Select(start => start.Id);

    internal static IEnumerable<string> WorkflowIdsOf(P.CommitRequest request, P.CommitResponse response) =>
        request.HasRequestId ? response.WorkflowIds : request.StartWorkflows.Select(start => start.Id);
}
