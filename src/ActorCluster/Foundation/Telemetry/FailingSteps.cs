using System.Collections.Immutable;
using ActorCluster.Core.Sagas;

namespace ActorCluster.Telemetry;

/// <summary>
/// The steps of sagas whose last attempts at this node have all failed and were to be repeated. A service that is down shows here also if
/// no circuit breaker guards it. Safe for use by many threads at once.
/// </summary>
internal sealed class FailingSteps
{
    private const int MaxSteps = 100;
    private const long KeptMs = 5 * 60_000;

    private ImmutableArray<FailingStep> _steps = [];

    public IEnumerable<FailingStep> At(long nowUnixMs) => Recent(_steps, nowUnixMs);

    /// <summary>Takes a move that is in the log.</summary>
    public void Record(SagaState saga, AdvanceSaga move, long nowUnixMs)
    {
        if (move.Outcome is StepOutcome.Retry || (move.Outcome is StepOutcome.Succeeded { IsSkipped: false } && HasStepOf(saga.Definition)))
        {
            Update(saga.Definition, NameOf(saga, move.Step, move.Compensating), (move.Outcome as StepOutcome.Retry)?.Error, nowUnixMs);
        }
    }

    /// <summary>Takes a call that a breaker has refused. That is how a step's breaker gets known.</summary>
    public void NoteRefusal(SagaState saga, OpenStep step, string breaker)
    {
        var name = NameOf(saga, step.Step, step.Compensating);
        ImmutableInterlocked.Update(ref _steps, steps =>
            [.. steps.Select(each => each.Definition == saga.Definition && each.Step == name ? each with { Breaker = breaker } : each)]);
    }

    private static string NameOf(SagaState saga, int step, bool isCompensating) =>
        isCompensating ? $"{saga.Steps[step]} (compensation)" : saga.Steps[step];

    private static IEnumerable<FailingStep> Recent(IEnumerable<FailingStep> steps, long nowUnixMs) =>
        steps.Where(step => nowUnixMs - step.LastUnixMs < KeptMs);

    private bool HasStepOf(string definition) => _steps.Any(step => step.Definition == definition);

    private void Update(string definition, string step, string? error, long nowUnixMs) => ImmutableInterlocked.Update(ref _steps, steps =>
    {
        var before = Recent(steps, nowUnixMs).FirstOrDefault(each => each.Definition == definition && each.Step == step);
        var others = Recent(steps, nowUnixMs).Where(each => each != before);
        var failures = (before?.Failures ?? 0) + 1;
        return error is null
            ? [.. others]
            : [new(definition, step, failures, error, nowUnixMs) { Breaker = before?.Breaker }, .. others.Take(MaxSteps - 1)];
    });
}

/// <summary>A step's failures in a row over all sagas of a definition, with the last one's error and time.</summary>
internal sealed record FailingStep(string Definition, string Step, long Failures, string Error, long LastUnixMs)
{
    /// <summary>The last one that has refused a call of the step; null if none has.</summary>
    public string? Breaker { get; init; }
}
