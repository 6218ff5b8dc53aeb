using ActorCluster.Core;
using ActorCluster.Core.Spaces;

namespace ActorCluster.Spaces;

/// <summary>
/// A space serves without the default log's majority, by the users and roles that its nodes have applied. So a change that takes access
/// away is complete only when those nodes have applied it.
/// </summary>
internal static class Revocations
{
    /// <summary>Less than the five seconds after which etcd's clients give up.</summary>
    private const int WaitMs = 3000;

    private const int LookAgainMs = 50;

    /// <summary>Waits until the spaces' nodes have applied as much of the default log as this node.</summary>
    /// <returns>Null if most nodes of each space have; else a message that names one space and its nodes that have not.</returns>
    public static async Task<string?> SpreadAsync(NodeSpaces spaces, CancellationToken cancellation)
    {
        if (spaces.Plan.Current.Spaces.Count == 0)
        {
            return null;
        }

        var index = (await spaces.Root.CatchUpAsync(Consistency.Local, cancellation)).Applied.Value;
        var served = spaces.Plan.Current.Spaces.Where(space => space.Layout.IsServedIn(spaces.Root.ClusterId)).ToList();
        var nodes = served.SelectMany(space => space.Layout.All, (_, replica) => replica.Node).Distinct().ToList();
        for (var waited = 0; waited < WaitMs && nodes.Any(node => Lacks(node) && MayRun(node)); waited += LookAgainMs)
        {
            await Task.Delay(LookAgainMs, cancellation);
        }

        return served.Find(space => 2 * Lacking(space).Count > space.Layout.Replicas.Count) is { } apart
            ? $"the change is stored, but {string.Join(", ", Lacking(apart))} have not confirmed it. If they are cut off and not down, "
                + $"space '{apart.Name}' keeps the earlier permissions until they are back"
            : null;

        bool Lacks(NodeId node) => node != spaces.Root.Name && !(spaces.Beats.Of(node)?.Applied >= index);

        bool MayRun(NodeId node) => spaces.Beats.IsUp(node) || !spaces.Beats.IsComplete;

        List<NodeId> Lacking(Space space) => [.. space.Layout.All.Select(replica => replica.Node).Distinct().Where(Lacks)];
    }
}
