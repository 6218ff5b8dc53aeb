using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows;

/// <summary>
/// A first turn that a worker has run before it sent the commit with the start. It follows that commit in one command. The start has leased
/// the turn as usual, so limits and versions hold, but no worker sees a lease before the entry ends. If the turn does not fit, that stays.
/// <code>
/// ordinary: [start, lease of the turn] [turn, lease of the activity]      early: [start, turn, lease of the activity]
/// </code>
/// </summary>
/// <param name="Id">The instance.</param>
/// <param name="Worker">The worker that has run it.</param>
/// <param name="AtUnixMs">The current time that the code has seen.</param>
/// <param name="Version">The version that it has seen; empty for none.</param>
/// <param name="Defaults">The rules under which it has run.</param>
/// <param name="Response">The worker's response.</param>
internal sealed record RecordFirstTurn(
    string Id, long Worker, long AtUnixMs, string Version, int Defaults, IReadOnlyList<WorkflowEvent> Response)
    : WorkflowOperation, ICommitWrite
{
    public static void Write(RecordWriter writer, RecordFirstTurn turn)
    {
        writer.Text(turn.Id);
        writer.Numbers(turn.Worker, turn.AtUnixMs);
        writer.Text(turn.Version);
        writer.Number(turn.Defaults);
        writer.List(turn.Response, EventCoding.Write);
    }

    public static RecordFirstTurn Read(ref CompactReader reader) =>
        new(reader.Text(), reader.Number(), reader.Number(), reader.Text(), (int)reader.Number(), reader.List(EventCoding.Read));

    /// <summary>Writes nothing, because a commit is the same with and without its turn. A repeat skips the turn with its start.</summary>
    public void Describe(RecordWriter effects)
    {
    }

    protected override int Change(WorkflowStore workflows)
    {
        if (workflows.Instances.Find(Id) is not { } instance
            || workflows.Work.Find(WorkKey.TurnOf(Id)) is not { State: WorkState.Leased } lease || !Fits(workflows, instance))
        {
            return 0;
        }

        workflows.Work.Remove(lease);
        var turn = Inboxes.TurnOf(instance) with { Worker = Worker, SinceUnixMs = AtUnixMs };
        workflows.NewTurn(instance).RecordFitting(turn, instance.Inbox.Take(workflows.Store, 1), Response, refusal: null);
        return 1;
    }

    private bool Fits(WorkflowStore workflows, Instance instance)
    {
        var now = workflows.NowUnixMs;
        var isNew = instance.CreatedUnixMs == now
            && instance is { Status: WorkflowStatus.Pending, History.Events: 0, Inbox.Count: 1, Cancel: CancelStage.None };
        var isInTime = AtUnixMs <= now && AtUnixMs >= now - EarlyTurn.MaxAgeMs && instance.TurnTimeAt(AtUnixMs) == AtUnixMs;
        var queue = QueueName.Of(Inboxes.TurnOf(instance) with { VersionRule = instance.RuleOf(Version) });
        return isNew && isInTime && (instance.Version ?? "") == Version
            && workflows.Work.FindWorker(Worker) is { Worker.TakesWork: true } worker && worker.Matches(queue)
            && instance.DefaultsOn(worker.Worker, workflows.Instances.Find) == Defaults
            && Response.All(FollowingTurn.MayHave) && ChangedCode.ErrorIn(Response, instance, workflows.Store) is null;
    }
}
