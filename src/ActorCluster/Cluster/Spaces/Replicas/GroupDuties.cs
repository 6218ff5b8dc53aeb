using ActorCluster.Background;
using ActorCluster.Breakers;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Spaces;
using Akka.Event;

namespace ActorCluster.Spaces;

/// <summary>The regular work of a running replica. As the leader, it makes its group follow the plan.</summary>
internal sealed class GroupDuties(NodeSpaces spaces, HostedSpace hosted, Replica replica)
{
    /// <summary>Commands wait during a transfer, so one that fails is not repeated at once.</summary>
    private const long TransferPauseMs = 10_000;

    /// <summary>Longer than an application needs to connect its worker to a space that has got work.</summary>
    private const long WorkerTimeoutMs = 5000;

    private static readonly TimeSpan LeaderlessWarningAfter = TimeSpan.FromSeconds(10);

    private RunningTask? _following;
    private volatile IReadOnlyList<string> _warnings = [];
    private long _transferAtMs;
    private long? _workerDueMs;
    private bool _hasBackup = hosted.Space.Layout.Stage == SpaceStage.Restoring;

    /// <summary>
    /// Whether a failed replica should give way to an empty one. That needs the others' majority; without it, the damaged data may be the
    /// best that is left. A replica that has recorded a refusal knows more than its leader, and waits for an operator.
    /// </summary>
    public static bool IsReplaceable(NodeSpaces spaces, HostedSpace hosted, NodeFailureKind kind)
    {
        var layout = hosted.Space.Layout;
        if (!layout.IsServedIn(spaces.Root.ClusterId))
        {
            return kind is NodeFailureKind.Refused;
        }

        var isUseless = kind is NodeFailureKind.Damaged or NodeFailureKind.Removed
            || (kind is NodeFailureKind.Refused && hosted.Folder.Refusal is null);
        return isUseless && spaces.Root.Settings.Repair.IsAutomatic
            && spaces.Beats.LeaderOf(layout) is { } leader && leader != spaces.Root.Name;
    }

    public ReplicaReport Report()
    {
        var member = replica.View.Member;
        var role = member.Configuration.IsLearner(replica.Name) ? "learner" : member.Role;
        var applied = replica.View.Machine.Applied.Index.Value;
        return new(
            role, member.Term.Value, replica.WhenServing.IsCompletedSuccessfully, applied, SpaceQuota.SizeOf(replica.View), _warnings);
    }

    public async Task RunOnceAsync()
    {
        if (_hasBackup && hosted.Space.Layout.Stage != SpaceStage.Restoring)
        {
            // An erasure would not reach this copy.
            DiskNames.Delete(Backups.BackupRestore.PathOf(replica.Settings));
            _hasBackup = false;
        }

        await hosted.Sleep.LookAsync(replica);
        WarnOfMissingWorker();
        var found = replica.Node.Checkup.Last;
        string[] ofNode = [.. found.Warnings, .. found.PublicWarnings, .. replica.Breakers.Warnings(replica.Users.ShowsCauses)];
        string[] leaderless = replica.View.WithoutLeader > LeaderlessWarningAfter ? [ReplicaReport.Leaderless] : [];
        _warnings = [.. leaderless, .. replica.Status().Warnings.Concat(replica.Check()).Except(ofNode)];
        _following ??= replica.Background.Add(new("the moving of the space", TaskRole.Leader, async _ =>
        {
            await FollowPlanAsync();
            return NextRun.WhenWoken;
        }));
        _following.Wake();
    }

    /// <summary>The application has a worker in most such cases, but for another space.</summary>
    private void WarnOfMissingWorker()
    {
        _workerDueMs = hosted.Sleep.LacksWorker ? _workerDueMs ?? (replica.Log.NowMs + WorkerTimeoutMs) : null;
        if (replica.Log.NowMs >= _workerDueMs)
        {
            _workerDueMs = long.MaxValue;
            Logging.GetLogger(replica.System, typeof(GroupDuties)).Warning(
                "Space {0}: workflows wait, but no worker serves this space. Use AddWorkflows(...).InSpaces(\"{0}\"), or that task hub.",
                hosted.Space.Name);
        }
    }

    private async Task FollowPlanAsync()
    {
        var space = hosted.Space;
        if (space.Layout.Stage == SpaceStage.Settled && ReplicaChanges.IsSettled(replica.Members, space.Layout))
        {
            await HandOverAsync(space.Layout);
            return;
        }

        // An outdated plan would undo a later change. Raft keeps that safe, but it would cost a copy of the data.
        space = (await spaces.Plan.ReadAsync(Consistency.Linearizable)).Find(space.Name);
        var members = replica.View.CommittedMembers;
        if (space?.Layout.Group != hosted.Space.Layout.Group || members != replica.Members)
        {
            return;
        }

        if (ReplicaChanges.Next(members, space.Layout, spaces.Root.Members) is { } change)
        {
            // A leader that removed itself would leave its clients' commands with unknown outcomes.
            await (change is ConfigurationChange.Remove removal && removal.Name == replica.Name
                ? replica.Control.TransferLeadershipAsync(spaces.Beats.IsUp(space.Layout.Leader) ? space.Layout.Leader : null)
                : (Task)replica.ChangeMembersAsync(change, CancellationToken.None));
        }
        else if (space.Layout.Stage != SpaceStage.Settled && ReplicaChanges.IsSettled(members, space.Layout) && await IsFoundedAsync(space))
        {
            await spaces.Plan.TryPlaceAsync(space, space.Layout.Settled());
        }
    }

    /// <summary>A new group agrees on the log format while all its members answer.</summary>
    private async Task<bool> IsFoundedAsync(Space space) => space.Layout.Stage == SpaceStage.Moving
        || (replica.View.Member.LeaderRules?.Followers.All(follower => follower.Match > LogIndex.Zero) == true
            && await replica.Formats.CanUseAsync(LogFormat.Minimum, CancellationToken.None));

    /// <summary>Transfers leadership to the planned leader, if that is in good health.</summary>
    private async Task HandOverAsync(Layout layout)
    {
        if (layout.Leader != replica.Name && replica.Log.NowMs >= _transferAtMs && spaces.Beats.Of(layout.Leader) is { IsAside: false }
            && spaces.Beats.Of(layout.Leader, layout.Group) is { IsServing: true, Warnings: [] })
        {
            _transferAtMs = replica.Log.NowMs + TransferPauseMs;
            await replica.Control.TransferLeadershipAsync(layout.Leader);
        }
    }
}
