using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// An operator's results for activities that are between two attempts of a retry policy. Each travels in the event of the timer that it
/// has fired, so it lasts for the one turn in which the code makes the next attempt.
/// </summary>
internal static class RetryDecisions
{
    public static WorkflowEvent AddTo(WorkflowEvent fired, string activity, WorkflowEvent result) =>
        fired with { Name = activity, Data = result.Data, Failure = result.Failure, Tags = result.Tags };

    /// <summary>The event as a history keeps it.</summary>
    public static WorkflowEvent RemoveFrom(WorkflowEvent item) =>
        HasDecision(item) ? item with { Name = null, Data = null, Failure = null, Tags = null } : item;

    /// <summary>The results by the numbers of their actions. Branches that call one activity are told apart by their inputs.</summary>
    /// <param name="read">The events that a turn has read.</param>
    /// <param name="actions">The turn's actions.</param>
    /// <param name="instance">The instance, with its history before the turn.</param>
    /// <param name="store">The rows.</param>
    public static Dictionary<int, WorkflowEvent> Match(
        List<WorkflowEvent> read, List<WorkflowEvent> actions, Instance instance, IStoreReader store)
    {
        Dictionary<int, WorkflowEvent> results = [];
        if (!read.Exists(HasDecision))
        {
            return results;
        }

        var steps = new OpenSteps(instance.History.Page(store).Events);
        var calls = actions.FindAll(each => each.Kind == WorkflowEventKind.ActivityScheduled);
        var byInput = calls.ToLookup(each => each.Data);
        var unmatched = read.FindAll(HasDecision)
            .FindAll(fired => steps.FailuresBefore(fired.TaskId) is not { } failed || !TryMatch(fired, byInput[failed.Action.Data]));

        // A loop in the code may change the input with each attempt.
        unmatched.ForEach(fired => TryMatch(fired, calls));
        return results;

        bool TryMatch(WorkflowEvent fired, IEnumerable<WorkflowEvent> candidates)
        {
            var call = candidates.FirstOrDefault(
                each => !results.ContainsKey(each.TaskId) && string.Equals(each.Name, fired.Name, StringComparison.OrdinalIgnoreCase));
            return call is not null && results.TryAdd(call.TaskId, ResultIn(fired));
        }
    }

    private static bool HasDecision(WorkflowEvent item) => item is { Kind: WorkflowEventKind.TimerFired, Name: not null };

    private static WorkflowEvent ResultIn(WorkflowEvent fired) => fired.Failure is { } failure
        ? Activities.Failed(failure)
        : new(WorkflowEventKind.ActivityCompleted) { Data = fired.Data, Tags = fired.Tags };
}
