using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Commits;

/// <summary>Sends the commits that neither a handler nor a workflow makes.</summary>
internal sealed class CommitSender(ClusterCalls calls)
{
    public async Task<CommitResult> SendAsync(AtomicCommit commit, CancellationToken cancellation)
    {
        commit.RequireChecked(calls);
        var headers = commit.CollectHeaders(calls);
        var request = commit.ToRequest(calls.Values, headers);
        HandlerLoads.In(calls.Space)?.RefuseOwnStream(request.Forget);
        HandlerLoads.In(calls.Space)?.Forget(commit.Batches);
        var bound = await commit.VerifyAsync(calls, cancellation).ConfigureAwait(false);
        var attempts = new Attempts(bound, commit.Repetition) { Call = CommitCall.Route };
        var response = await attempts.RunAsync(node => node.CommitAsync(request, cancellation), cancellation).ConfigureAwait(false);
        return CommitResult.Of(request, response);
    }
}
