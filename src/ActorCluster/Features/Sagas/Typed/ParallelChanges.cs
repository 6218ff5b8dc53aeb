using System.Text;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas.Running;

namespace ActorCluster.Sagas.Typed;

/// <summary>Decides what happens if parallel steps change the same property of a typed state.</summary>
internal static class ParallelChanges
{
    /// <summary>Begins the error. Stored histories hold this text, so it must not change.</summary>
    public const string Conflict = "conflict: the parallel steps ";

    /// <summary>
    /// The outcome to commit in place of a success that would lose a change. The saga is canceled, which leaves the step open: its output
    /// is committed next, for its compensation. After the pivot the step is stuck until a person gives the merged result.
    /// </summary>
    public static StepOutcome Checked(SagaState saga, SagaDefinition definition, int step, StepOutcome outcome)
    {
        if (saga.Status != SagaStatus.Running || outcome is not StepOutcome.Succeeded { IsSkipped: false, Output: var output }
            || ConflictOf(saga, definition, step, output) is not { } conflict)
        {
            return outcome;
        }

        var advice = $"Skip '{saga.Steps[step]}' with the merged result; its own was {Encoding.UTF8.GetString(output.Span)}";
        return FlowRules.IsPastPivot(saga)
            ? new StepOutcome.Failed(SagaText.Short($"{conflict}. {advice}", SagaAttempt.MaxErrorText))
            : new StepOutcome.Canceled(SagaText.Short($"{conflict}. Give each step its own property", SagaAttempt.MaxErrorText));
    }

    /// <summary>Why a person cannot give this output for a step; null if no change is lost, or if the output resolves a conflict.</summary>
    public static string? ProblemWithSkip(SagaState saga, SagaDefinition definition, int step, ReadOnlyMemory<byte> output) =>
        saga.History.Any(entry => entry.Step == step && IsStuckInConflict(entry)) ? null : ConflictOf(saga, definition, step, output);

    /// <summary>The context in which a compensation sees its own action's values, whatever the steps beside it have changed.</summary>
    public static SagaStepContext ForCompensation(SagaStepContext context) =>
        context with { PrevailingStep = ConflictIn(context) is null ? null : context.Step };

    /// <summary>The steps of a stage as their outputs are applied. Merged results come last, the latest at the end.</summary>
    public static IEnumerable<string> InOrder(List<string> steps, SagaStepContext context)
    {
        var stuck = context.History.Where(IsStuckInConflict).Select(entry => entry.Step).ToHashSet();
        var merged = context.History.Where(entry => entry.Outcome == "succeeded" && stuck.Contains(entry.Step))
            .Select(entry => context.Saga!.Steps[entry.Step]).ToList();
        return steps.OrderBy(step => step == context.PrevailingStep ? int.MaxValue : merged.IndexOf(step));
    }

    private static bool IsStuckInConflict(SagaHistoryEntry entry) =>
        entry.Outcome == "stuck" && entry.Error.StartsWith(Conflict, StringComparison.Ordinal);

    private static string? ConflictOf(SagaState saga, SagaDefinition definition, int step, ReadOnlyMemory<byte> output) =>
        definition.Conflict is not null && saga.Flow is { } flow && flow.Plan.Parallel.Any(each => each - step is 0 or 1)
            ? ConflictIn(SagaAttempt.ContextOf(saga, compensating: true).WithOutput(saga.Steps[step], output) with
            {
                Step = saga.Steps[step],
                Definition = definition,
            })
            : null;

    private static string? ConflictIn(SagaStepContext context)
    {
        try
        {
            return context.Evaluate(context.Definition!.Conflict!);
        }
        catch (SagaStepFailedException)
        {
            return null; // A state that cannot be read is reported by the step that needs it.
        }
    }
}
