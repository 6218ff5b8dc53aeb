using ActorCluster.Client.Wire;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Grpc;

/// <summary>Tells calls that their node is cut off from the leader.</summary>
internal static class LeaderLoss
{
    /// <summary>Longer than an election takes.</summary>
    private const int SecondsWithoutLeader = 3;

    public static bool EndsCall(IHeaderDictionary headers) => headers["hasleader"] == "true";

    /// <summary>Why a new call that needs a leader is refused at once, so that its client tries another node; null if it is not.</summary>
    public static GrpcException? RefusalOf(NodeView view, IHeaderDictionary headers) =>
        view.WithoutLeader is { TotalSeconds: >= SecondsWithoutLeader } time && EndsCall(headers)
            ? GrpcException.NoLeader($"{view.Name} has known no leader for {time.TotalSeconds:0} s; "
                + (view.LeaderAdvice ?? "try again once a majority of the members runs"))
            : null;

    public static async Task WaitAsync(NodeView view, CancellationToken cancellationToken)
    {
        using var seconds = new PeriodicTimer(TimeSpan.FromSeconds(1));
        for (var without = 0; without < SecondsWithoutLeader; without = view.Member.Leader is null ? without + 1 : 0)
        {
            await seconds.WaitForNextTickAsync(cancellationToken);
        }
    }
}
