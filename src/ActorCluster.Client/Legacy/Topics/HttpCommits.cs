using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;

namespace ActorCluster.Client.Legacy.Topics;

/// <summary>Up to release 0.8, a node takes commits only as JSON.</summary>
internal static class HttpCommits
{
    public static async Task<CommitResponse> SendAsync(NodeCalls node, CommitRequest commit, CancellationToken cancellation)
    {
        var request = new ApiRequest(HttpMethod.Post, CommitCall.Route, CommitBodies.Of(WithoutCachedStates(commit)))
        {
            IsNewData = WriteSlots.IsNewData(CommitCall.Method, commit),
        };
        var response = await node.SendAsync(request, cancellation).ConfigureAwait(false);
        return new()
        {
            Revision = response.GetProperty("revision").GetInt64(),
            IsRepeat = response.GetProperty("isRepeat").GetBoolean(),
            Batches = { response.GetProperty("batches").EnumerateArray().Select(EventWire.PublishedOf) },
        };
    }

    /// <summary>JSON cannot name a cached state's log and offset. A version that no stream has makes the decision read instead.</summary>
    private static CommitRequest WithoutCachedStates(CommitRequest commit)
    {
        var copy = commit.Clone();
        foreach (var cached in copy.StreamConditions.Where(stream => stream.LogId != 0))
        {
            cached.Version = long.MaxValue;
        }

        return copy;
    }
}
