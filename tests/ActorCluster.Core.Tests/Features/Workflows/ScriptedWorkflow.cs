using ActorCluster.Core.Raft;
using ActorCluster.Core.Workflows;
using Kind = ActorCluster.Core.Workflows.WorkflowEventKind;

namespace ActorCluster.Core.Tests.Workflows;

/// <summary>
/// The code of the simulation's workers. A workflow runs three rounds of actions, which its ID decides, and awaits each round. Its last
/// round calls a counter under a lock. It replays as the SDKs do: after a mismatch, it sends its open actions and a failure.
/// </summary>
internal static class ScriptedWorkflow
{
    public const string Counter = "@counter@1";
    public const string AddedStep = "added";

    private const int Rounds = 3;

    public static bool IsResult(WorkflowEvent item) => item.Kind
        is Kind.ActivityCompleted or Kind.ActivityFailed or Kind.ChildCompleted or Kind.ChildFailed or Kind.TimerFired;

    /// <param name="item">The work.</param>
    /// <param name="isChanged">Whether the worker has the changed code, which begins with a further step.</param>
    public static WorkflowEvent[] Run(LeasedItem item, bool isChanged) => item.Kind switch
    {
        WorkKind.Activity => [WorkflowRig.Result($"{item.Token}")],
        WorkKind.Entity =>
        [
            .. item.New.Select(_ => new WorkflowEvent(Kind.EntityCompleted)),
            new(Kind.EntityState) { Data = $"{int.Parse(item.EntityState ?? "0") + item.New.Count}" },
        ],
        _ => Replay(item.Id, [.. item.Past!, .. item.New], item.New[0].AtUnixMs, isChanged),
    };

    private static WorkflowEvent[] Replay(string id, List<WorkflowEvent> events, long nowUnixMs, bool isChanged)
    {
        var rng = new Rng(StableId.Of([id]));
        var task = 0;
        var step = 0;
        for (var round = 0; round < Rounds; round++)
        {
            WorkflowEvent[] actions =
            [
                .. isChanged && round == 0 ? [WorkflowRig.Activity(task++, AddedStep) with { Data = AddedStep }] : (WorkflowEvent[])[],
                .. Enumerable.Range(0, rng.Between(1, 3)).Select(_ => ActionOf(id, task++, step++, rng, nowUnixMs)),
            ];
            if (actions.Any(action => events.Exists(each => each.IsAction && each.TaskId == action.TaskId && each.Name != action.Name)))
            {
                return [.. actions, WorkflowRig.Mismatch()];
            }

            if (!actions.All(action => events.Exists(each => IsResult(each) && each.TaskId == action.TaskId)))
            {
                return Unless(actions[0].TaskId, actions);
            }
        }

        return events.Exists(each => each.Kind == Kind.EntityCompleted) ? [WorkflowRig.End()]
            : events.Exists(each => each.Kind == Kind.LockGranted)
                ? Unless(task + 1, new WorkflowEvent(Kind.EntityCalled) { TaskId = task + 1, Target = Counter, Name = "add" })
            : Unless(task, new WorkflowEvent(Kind.LockRequested) { TaskId = task, LockSet = [Counter] });

        WorkflowEvent[] Unless(int taken, params WorkflowEvent[] actions) =>
            events.Exists(each => each.IsAction && each.TaskId == taken) ? [] : actions;
    }

    private static WorkflowEvent ActionOf(string id, int task, int step, Rng rng, long nowUnixMs)
    {
        var action = rng.Between(0, 9) switch
        {
            0 when !id.Contains('/') => WorkflowRig.Child(task, $"{id}/{step}"),
            1 or 2 => CommitTests.Commit(task, (byte)(step + 1)),
            < 5 => WorkflowRig.Timer(task, nowUnixMs + rng.Between(0, 3000)),
            _ => WorkflowRig.Activity(task),
        };
        return action with { Data = $"step {step}" };
    }
}
