using ActorCluster.Background;
using ActorCluster.Core.Spaces;
using ActorCluster.Routing;

namespace ActorCluster.Spaces.Pausing;

/// <summary>Lets operators pause a space or the cluster. <see cref="BackgroundRunner"/> stops the other features' work.</summary>
internal sealed class PauseFeature : ServedFeature
{
    private const int MaxNamesShown = 10;

    public override bool WarnsForNode => true;

    public override void Start(Replica replica)
    {
        var runner = replica.Background;
        runner.On<StateReplaced>(_ => replica.Scope.Events.Publish(new PauseChanged()));
        if (replica.Log.Admission.Pauses is { } gate)
        {
            var copying = runner.Add(new("the recording of a pause", TaskRole.LeaderEvenIfPaused, async cancellation =>
            {
                await gate.CopyAsync(cancellation);
                return NextRun.WhenWoken;
            }));
            runner.On<PauseChanged>(_ => copying.Wake());
        }
        else
        {
            runner.On<PauseChanged>(changed => TellSpaces(replica.Node, changed));
        }
    }

    public override void Declare(RouteTable routes) =>
        PauseApi.Declare(routes.Http(RouteScope.Cluster, root => new PauseApi(root.Node.Plan, root.Pause)));

    /// <summary>The default space warns for all, because a paused space may sleep.</summary>
    public override IEnumerable<string> Warnings(Replica replica, bool withCauses)
    {
        const string Effect = "so no saga, workflow, schedule, webhook, forward or retention runs";
        if (replica is { IsDefault: true, Pause.IsClusterPaused: true })
        {
            yield return $"the cluster is paused, {Effect}: see 'actorcluster resume'";
        }

        if (replica is { IsDefault: true, Pause.Spaces: [_, ..] spaces })
        {
            var names = withCauses && spaces.Count <= MaxNamesShown ? $" ({string.Join(", ", spaces)})" : "";
            var counted = PlainText.Count(spaces.Count, "space is", "spaces are");
            yield return $"{counted} paused{names}, {Effect} there: see 'actorcluster space resume'";
        }
    }

    public override IEnumerable<string> Degradations(LocalNode node) => Warnings(node.Default, withCauses: false);

    public override IEnumerable<Concern> ClusterConcerns(Replica replica, Viewer viewer) =>
        replica is { IsDefault: false, Pause.IsPaused: true } ? [new("this space is paused: see 'actorcluster status'")] : [];

    /// <summary>The order is fixed, so that a seeded run repeats.</summary>
    private static void TellSpaces(LocalNode node, PauseChanged changed)
    {
        foreach (var space in node.Replicas.Where(each => !each.IsDefault).OrderBy(each => each.Scope.Space, StringComparer.Ordinal))
        {
            space.Scope.Events.Publish(changed);
        }
    }
}
