using ActorCluster.Core.Spaces;

namespace ActorCluster.Spaces.Replicas;

/// <summary>Keeps the <see cref="HostedSpaces"/> in line with the plan. For the thread that ticks.</summary>
internal sealed class LocalReplicas(
    ReplicaGroup cluster,
    string nodeFolder,
    PlanView plans,
    HostedSpaces held,
    ReplicaCare care,
    FormerReplicas former,
    Func<Space, Seat, ReplicaFolder, HostedSpace> create)
{
    private (SpacePlan? Plan, bool IsConfirmed) _followed;

    /// <inheritdoc cref="FormerReplicas.IsClean"/>
    public bool IsClean => former.IsClean;

    public bool FollowsConfirmedPlan => _followed.IsConfirmed;

    public void Tick(CancellationToken lifetime)
    {
        var isConfirmed = plans.IsConfirmed;
        if (_followed.Plan != plans.Current || _followed.IsConfirmed != isConfirmed)
        {
            _followed = (plans.Current, isConfirmed);
            Follow(_followed.Plan, isConfirmed);
        }

        care.Tick(lifetime);
        former.Tick(isConfirmed);
    }

    public Task RetireAllAsync() => Task.WhenAll([former.WhenAllStopped(), .. held.All.Select(hosted => hosted.RetireAsync())]);

    private void Follow(SpacePlan plan, bool isConfirmed)
    {
        var planned = plan.Spaces.Where(space => space.Layout.Cluster == cluster.ClusterId && space.Layout.At(cluster.Self) is not null)
            .ToDictionary(space => space.Layout.Group);
        foreach (var hosted in held.All)
        {
            if (!planned.TryGetValue(hosted.Space.Layout.Group, out var space) || FolderOf(space) != hosted.Folder)
            {
                former.Add(hosted, plan);
                care.End(hosted);
                continue;
            }

            if (space.Layout.Leaving.Count < hosted.Space.Layout.Leaving.Count)
            {
                former.NoteRetirement();
            }

            hosted.Space = space;
        }

        foreach (var space in planned.Values.Where(each => held.Find(each.Layout.Group) is null && (isConfirmed || FolderOf(each).IsLive)))
        {
            held.Add(create(space, SeatIn(space), FolderOf(space)));
        }
    }

    private Seat SeatIn(Space space) => space.Layout.At(cluster.Self)!.Value;

    private ReplicaFolder FolderOf(Space space) => ReplicaFolder.Of(nodeFolder, space, SeatIn(space));
}
