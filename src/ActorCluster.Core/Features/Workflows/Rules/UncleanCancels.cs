using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Finds what a cancel has left for an operator: steps that a scope has refused, and work that has completed during the cancel with no
/// cleanup after it. A canceled parent may clean up for its child, so the child passes such work up.
/// <code>
/// charge begins, cancel, charge ends, no cleanup: a problem        the same in a child, and its parent refunds: none
/// charge ends, cancel, its next step or its commit is refused, no cleanup: a problem too
/// </code>
/// </summary>
internal sealed class UncleanCancels(WorkflowStore workflows)
{
    private const int MaxNamed = 5;

    /// <summary>Remembers the successes that the code will read only after the cancel has come, when it can take no further step.</summary>
    public void NoteUnread(Instance instance)
    {
        if (instance.Earlier.OverlooksUncleanCancels || workflows.Context.Earlier.OverlooksLostWork)
        {
            return;
        }

        foreach (var result in instance.Inbox.Peek(workflows.Store).Where(CleanupSteps.IsSuccess).ToList())
        {
            LateResults.Add(workflows.Store, instance, LateResults.KeyOfUnread(result));
        }
    }

    /// <summary>Lists the problems of an instance that is about to end.</summary>
    public void BeforeEnd(Instance instance)
    {
        if (instance.Earlier.OverlooksUncleanCancels)
        {
            return;
        }

        var steps = new CleanupSteps(workflows.Store, instance);
        if (steps.Refused.Count > 0)
        {
            var names = string.Join(", ", steps.Refused.Select(name => $"'{name}'"));
            workflows.CancelOutcome.ListProblem(instance, $"its canceled scope has refused steps that are not marked as cleanup: {names}");
        }

        if (!steps.HasTakenAny)
        {
            var unrecorded = workflows.Context.Earlier.OverlooksLostWork ? [] : steps.Unrecorded();
            Report(instance, steps.CompletedDuringCancel(), "during the cancel");
            Report(instance, unrecorded, "just before the cancel has refused the next step");
        }
    }

    /// <summary>An activity has completed after its instance had ended, and no cleanup has run so far.</summary>
    public void AfterEnd(Instance instance, string activity)
    {
        if (!instance.Earlier.OverlooksUncleanCancels && instance.Status.IsEnded()
            && !new CleanupSteps(workflows.Store, instance).HasTakenAny)
        {
            Report(instance, [$"activity '{activity}'"], "during the cancel");
        }
    }

    private void Report(Instance instance, List<string> completed, string when)
    {
        if (completed.Count == 0)
        {
            return;
        }

        var work = string.Join(", ", completed.Distinct().Take(MaxNamed));
        if (instance.Parent is { } link && workflows.Instances.Find(link.Id) is { Cancel: not CancelStage.None } parent
            && !parent.Earlier.OverlooksUncleanCancels
            && parent.ExecutionId == link.ExecutionId && !parent.Status.IsEnded() && link.TaskId < parent.FirstTaskAfterCancel)
        {
            LateResults.Add(workflows.Store, parent, LateResults.KeyOfChild(instance), $"{work} of instance '{instance.Id}'");
            return;
        }

        workflows.CancelOutcome.ListProblem(instance, $"{work} has completed {when}, and no cleanup ran after it");
    }
}
