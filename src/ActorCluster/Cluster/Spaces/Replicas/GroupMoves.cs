using ActorCluster.Admission;
using ActorCluster.Background;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Spaces;
using ActorCluster.Members;

namespace ActorCluster.Spaces.Replicas;

/// <summary>At a space's leader, makes the group's members follow the plan.</summary>
internal sealed class GroupMoves(
    HostedSpace hosted,
    PlanView plans,
    ReplicaGroup cluster,
    NodeView view,
    MemberChanges changes,
    LeadershipTransfer transfer,
    FormatGate formats)
{
    public BackgroundTask Declaration => new("the moving of the space", TaskRole.LeaderEvenIfPaused, async _ =>
    {
        await FollowPlanAsync();
        return NextRun.WhenWoken;
    });

    private async Task FollowPlanAsync()
    {
        var space = hosted.Space;
        if (space.Layout.Stage == SpaceStage.Settled && ReplicaChanges.IsSettled(view.Member.Configuration, space.Layout))
        {
            await transfer.ToPlannedLeaderAsync(space.Layout);
            return;
        }

        // An outdated plan would undo a later change. Raft keeps that safe, but it would cost a copy of the data.
        space = (await plans.ReadAsync(Consistency.Linearizable)).Find(space.Name);
        var members = view.CommittedMembers;
        if (space?.Layout.Group != hosted.Space.Layout.Group || members != view.Member.Configuration)
        {
            return;
        }

        if (ReplicaChanges.Next(members, space.Layout, cluster.Members) is { } change)
        {
            // A leader that removed itself would leave its clients' commands with unknown outcomes.
            await (change is ConfigurationChange.Remove removal && removal.Name == cluster.Self
                ? transfer.LeaveAsync(space.Layout)
                : changes.ChangeAsync(change, CancellationToken.None));
        }
        else if (space.Layout.Stage != SpaceStage.Settled && ReplicaChanges.IsSettled(members, space.Layout) && await IsFoundedAsync(space))
        {
            await plans.TryPlaceAsync(space, space.Layout.Settled());
        }
    }

    /// <summary>A new group agrees on the log format while all its members answer.</summary>
    private async Task<bool> IsFoundedAsync(Space space) => space.Layout.Stage == SpaceStage.Moving
        || (view.Member.LeaderRules?.Followers.All(follower => follower.Match > LogIndex.Zero) == true
            && await formats.CanUseAsync(LogFormat.Minimum, CancellationToken.None));
}
