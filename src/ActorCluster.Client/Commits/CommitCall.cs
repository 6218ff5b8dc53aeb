using ActorCluster.Client.Topics.Publishing;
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
}
