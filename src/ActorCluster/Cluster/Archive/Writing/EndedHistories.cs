using ActorCluster.Archive.Objects;
using ActorCluster.Background;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces;

namespace ActorCluster.Archive.Writing;

/// <summary>Deletes the histories of this cluster's deleted and replaced spaces after the window. They have no leader to do it.</summary>
internal sealed class EndedHistories(NodeArchive archive, PlanView plans, ReplicaGroup cluster, Demotion demotion)
{
    private SpacePlan _seen = SpacePlan.Empty;
    private long _dueUnixMs;
    private CancellationToken _term;

    public BackgroundTask Declaration =>
        BackgroundTask.Every(archive.Settings.Every, "the expiry of deleted spaces' archives", TaskRole.LeaderEvenIfPaused, RunAsync);

    private async Task RunAsync(CancellationToken term)
    {
        var plan = plans.Current;
        var hasEnded = !ReferenceEquals(plan, _seen) && (!IdsIn(plan).IsSupersetOf(IdsIn(_seen)) || !plan.Deleted.SetEquals(_seen.Deleted));
        var isDue = _term != term || hasEnded || archive.NowUnixMs >= _dueUnixMs;
        if (isDue && !demotion.HasHappened)
        {
            _dueUnixMs = await ExpireAsync(IdsIn(plan), term);
        }

        _seen = plan;
        _term = term;
    }

    /// <summary>Confirms the plan after the listing, so a new space is never taken for a deleted one.</summary>
    private async Task<long> ExpireAsync(HashSet<string> live, CancellationToken term)
    {
        var others = await History.ListAsync(archive.Store, History.IdOf(cluster.ClusterId), term, id => !live.Contains(id));
        var confirmed = IdsIn(await plans.ReadAsync(Consistency.Linearizable, term));
        var dueUnixMs = long.MaxValue;
        foreach (var ended in others.Where(history => !history.IsDefault && !confirmed.Contains(history.Id)))
        {
            var next = await Retention.ExpireAsync(new(archive.Store, ended), archive.NowUnixMs, archive.Settings.DeleteAfterMs, term);
            dueUnixMs = Math.Min(dueUnixMs, next ?? long.MaxValue);
        }

        return dueUnixMs;
    }

    private HashSet<string> IdsIn(SpacePlan plan) =>
        [.. plan.Spaces.Select(space => space.Layout.Group).Where(group => group != 0).Append(cluster.ClusterId).Select(History.IdOf)];
}
