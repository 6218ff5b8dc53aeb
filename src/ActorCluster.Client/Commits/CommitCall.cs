using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;

namespace ActorCluster.Client.Commits;

/// <summary>The call of commits.proto.</summary>
internal static class CommitCall
{
    public const string Service = "actorcluster.commits.Commits";
    public const string Method = $"/{Service}/Commit";

    /// <summary>The HTTP route. A test's fault mode reports a commit by this name too.</summary>
    public const string Route = "/v1/commit";

    /// <exception cref="CallFailedException">It has failed.</exception>
    public static Task<CommitResponse> CommitAsync(this NodeCalls node, CommitRequest request, CancellationToken cancellation) =>
        node.CallAsync(Method, request, CommitResponse.Parser, level: null, cancellation);

    /// <summary>Sends a commit that neither a handler nor a workflow makes.</summary>
    public static async Task<CommitResult> SendAsync(
        ClusterCalls calls, CommitDraft draft, string? requestId, CancellationToken cancellation)
    {
        var request = draft.ToRequest(calls.Values, draft.CollectHeaders(calls));
        if (requestId is not null)
        {
            RequestIds.Of(calls).WriteInto(request, draft, requestId);
        }

        HandlerLoads.In(calls.Space)?.RefuseOwnStream(request.Forget);
        HandlerLoads.In(calls.Space)?.Forget(draft.Batches);
        await BatchClaims.RequireAsync(calls, draft.Batches, cancellation).ConfigureAwait(false);
        var bound = await draft.Origins.VerifyAsync(calls, cancellation).ConfigureAwait(false);
        await LocalWorkers.AddFirstTurnAsync(request, bound).ConfigureAwait(false);
        var attempts = new Attempts(bound, requestId is null ? draft.Repetition : Repetition.Idempotent) { Call = Route };
        var response = await attempts.RunAsync(node => node.CommitAsync(request, cancellation), cancellation).ConfigureAwait(false);
        return CommitResult.Of(request, response);
    }
}
