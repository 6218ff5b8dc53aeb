using Microsoft.AspNetCore.Http;

namespace ActorCluster.Grpc;

/// <summary>Tells long calls that their node is cut off from the leader.</summary>
internal static class LeaderLoss
{
    /// <summary>Longer than an election takes.</summary>
    private const int SecondsWithoutLeader = 3;

    public static bool EndsCall(HttpRequest request) => request.Headers["hasleader"] == "true";

    public static async Task WaitAsync(ClusterNode node, CancellationToken cancellationToken)
    {
        using var seconds = new PeriodicTimer(TimeSpan.FromSeconds(1));
        for (var without = 0; without < SecondsWithoutLeader; without = node.View.Member.Leader is null ? without + 1 : 0)
        {
            await seconds.WaitForNextTickAsync(cancellationToken);
        }
    }
}
