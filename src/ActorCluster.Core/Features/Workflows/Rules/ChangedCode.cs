using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Recognizes the response of code that does not match its instance's history. An SDK reports that as the instance's failure, and still
/// sends the actions of the changed code with it. None of them may be performed. Stalled code needs a deployment too, and counts alike.
/// </summary>
internal static class ChangedCode
{
    private const int MaxErrorLength = 1000;

    /// <summary>The error types of the SDKs for .NET and Java, and for JavaScript and Python, without their namespaces.</summary>
    private static readonly string[] Mismatches =
        ["NonDeterministicOrchestrationException", "NonDeterministicOrchestratorException", "NonDeterminismError"];

    private static readonly string[] MissingCode = ["OrchestratorTaskNotFound", "OrchestratorNotRegisteredError"];

    /// <summary>Whether an SDK reports non-determinism with this failure.</summary>
    public static bool IsMismatch(WorkflowFailure? failure) => failure is not null && Mismatches.Contains(TypeOf(failure));

    public static bool IsStalled(IReadOnlyList<WorkflowEvent> response) =>
        response.Any(each => each is { Kind: WorkflowEventKind.Ended, Failure.Type: WorkflowNames.Stalled });

    /// <summary>What shows that the code has changed; null if nothing does.</summary>
    public static string? ErrorIn(IReadOnlyList<WorkflowEvent> response, Instance instance, IStoreReader store)
    {
        if (IsPlainProgress(response, instance))
        {
            return null;
        }

        var failure = response.LastOrDefault(each => each.Kind == WorkflowEventKind.Ended)?.Failure;
        if (IsMismatch(failure) || IsStalled(response) || (instance.HasHadTurn && MissingCode.Contains(TypeOf(failure))))
        {
            return WaitText.Cut(failure!.Message, MaxErrorLength);
        }

        var detail = failure is null ? "" : $", and failed: {WaitText.Cut(failure.Message, MaxErrorLength)}";
        return ReusedNumber(response, instance, store) is { } number ? $"the code has used action number {number} again{detail}" : null;
    }

    /// <summary>Sets <see cref="Instance.NextTask"/> if it is not known, and returns it.</summary>
    public static long NextTaskOf(Instance instance, IStoreReader store) => instance.NextTask = KnowsNextTask(instance)
        ? instance.NextTask
        : NumbersIn(instance, store).Select(number => number + 1L).Append(0).Max();

    /// <summary>Whether the response has no failure, and its numbers rise from above those in the history.</summary>
    private static bool IsPlainProgress(IReadOnlyList<WorkflowEvent> response, Instance instance)
    {
        var next = instance.NextTask;
        for (var i = 0; i < response.Count; i++)
        {
            var item = response[i];
            if (item.Failure is not null || (IsNumbered(item) && item.TaskId < next))
            {
                return false;
            }

            next = IsNumbered(item) ? item.TaskId + 1L : next;
        }

        return KnowsNextTask(instance);
    }

    private static bool KnowsNextTask(Instance instance) => instance.NextTask > 0 || instance.History.Events == 0;

    /// <summary>An end takes the next number too, unless the SDK has made it up. With a used number, it was reached too early.</summary>
    private static bool IsNumbered(WorkflowEvent item) =>
        item is { IsAction: true, TaskId: >= 0 } or { Kind: WorkflowEventKind.Ended, TaskId: > 0 };

    private static int? ReusedNumber(IReadOnlyList<WorkflowEvent> response, Instance instance, IStoreReader store)
    {
        var numbered = response.Where(IsNumbered);

        // After a rewind, the code fills the gaps among the recorded numbers.
        var areNew = numbered.Min(each => (int?)each.TaskId) is not { } lowest || lowest >= NextTaskOf(instance, store);
        var recorded = new NumberedActions(areNew ? [] : instance.History.Page(store).Events);
        HashSet<int> taken = [];
        return numbered.FirstOrDefault(each => !taken.Add(each.TaskId) || !recorded.Allows(each))?.TaskId;
    }

    private static string? TypeOf(WorkflowFailure? failure) => failure?.Type[(failure.Type.LastIndexOf('.') + 1)..];

    private static IEnumerable<int> NumbersIn(Instance instance, IStoreReader store) =>
        instance.History.Page(store).Events.Where(each => each.IsAction).Select(each => each.TaskId);
}
