using System.Runtime.CompilerServices;
using ActorCluster.Workflows.Canceling;
using ActorCluster.Workflows.Commits;
using ActorCluster.Workflows.Compensation;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>
/// Lets a commit complete its instance. The SDK ends no instance that has an open activity, so the code sends the commit as an event and
/// runs on. The response then gets the ordinary activity in that event's place, which is also what each replay asks for.
/// <code>
/// the SDK's actions: event, end      the response: commit, tagged with the end's output
/// the SDK's actions: event, mail     the response: commit; the next turn asks for the mail again, if the commit has succeeded
/// </code>
/// </summary>
internal static class LastCommit
{
    /// <summary>No valid ID. On a worker without this class, the instance fails instead of losing its commit.</summary>
    private const string Target = "\u0001CommitLastAsync needs a worker of AddWorkflows";
    private const string TargetWithChecks = Target + ".";
    private const string CompletesTag = "actorcluster.completes";

    /// <summary>The history has the output twice, in the tag and in the end.</summary>
    private const int MaxOutputLength = 4096;

    /// <summary>The runs that have sent such an event. A loop of commits must come to a wait.</summary>
    private static readonly ConditionalWeakTable<TaskOrchestrationContext, string> Runs = [];

    /// <summary>Returns false if the code must call the activity and await it.</summary>
    public static bool TrySend(TaskOrchestrationContext context, string activity, CommitInput input)
    {
        if (context.IsReplaying || ScopePart.Current is not null || CanceledRun.Current is not null || !Runs.TryAdd(context, activity))
        {
            return false;
        }

        var target = input.Commit.HasChecks ? TargetWithChecks : Target;
        context.SendEvent(target, activity, new object[] { input }); // The SDK wraps an activity's input in such an array.
        return true;
    }

    /// <summary>Replaces the event with its activity, and drops the later actions unless they are just the instance's completion.</summary>
    public static void ReplaceEvent(P.OrchestratorResponse response)
    {
        var actions = response.Actions;
        if (actions.FirstOrDefault(each => each.SendEvent?.Instance.InstanceId is Target or TargetWithChecks) is not { } action)
        {
            return;
        }

#pragma warning disable CS0612 // The node refuses the further chunks of a response that is complete.
        response.IsPartial = false;
#pragma warning restore CS0612
        var hasChecks = action.SendEvent.Instance.InstanceId == TargetWithChecks;
        action.ScheduleTask = new() { Name = action.SendEvent.Name, Input = action.SendEvent.Data };
        if (hasChecks)
        {
            action.ScheduleTask.Tags[CommitChecks.Tag] = "";
        }

        var kept = actions.IndexOf(action) + 1;
        if (actions.Count == kept + 1 && actions[kept].CompleteOrchestration?.OrchestrationStatus == P.OrchestrationStatus.Completed)
        {
            action.ScheduleTask.Tags[CompletesTag] = "";
            return;
        }

        while (actions.Count > kept)
        {
            actions.RemoveAt(actions.Count - 1);
        }

        WithholdStatus(response);
    }

    /// <summary>Moves the output into the commit's tag, after the application's interceptors have encoded it.</summary>
    public static void FoldEnd(P.OrchestratorResponse? response)
    {
        if (response?.Actions is [.., { ScheduleTask: { } commit }, { CompleteOrchestration: { } end }] && commit.Tags.Remove(CompletesTag))
        {
            response.Actions.RemoveAt(response.Actions.Count - 1);
            if (end.Result is null or { Length: > 0 and <= MaxOutputLength })
            {
                commit.Tags[CompletesTag] = end.Result ?? "";
            }
            else
            {
                WithholdStatus(response);
            }
        }
    }

    /// <summary>The code may have set its custom status after a commit that will be refused. The next turn sends the true one.</summary>
    private static void WithholdStatus(P.OrchestratorResponse response) => response.CustomStatus = null;
}
