using System.Text.Json.Serialization;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas.Definitions;

namespace ActorCluster.Sagas;

/// <summary>One step of a saga.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Action">What it does. Of a step that waits, or writes to the cluster itself, it cannot be called.</param>
/// <param name="Compensation">What undoes it; null where there is nothing to undo.</param>
internal sealed record SagaStep(
    string Name, [property: JsonIgnore] SagaStepAction Action, [property: JsonIgnore] SagaStepAction? Compensation)
{
    /// <summary>Stands for an action or a compensation that is an entry of the log.</summary>
    internal static readonly SagaStepAction NoCall = (context, _) =>
        throw new InvalidOperationException($"step '{context.Step}' is no call");

    internal SagaRetries? Retries { get; init; }

    internal Func<SagaStepContext, bool>? Condition { get; init; }

    internal bool IsPivot { get; init; }

    /// <summary>It runs at the same time as the step before it.</summary>
    internal bool IsParallel { get; init; }

    internal SagaWrite? Write { get; init; }

    internal SagaWrite? UndoWrite { get; init; }

    internal SagaWait Wait { get; init; }

    /// <summary>How long it waits at most; null: until <see cref="Until"/>, or without a limit.</summary>
    internal Func<SagaStepContext, TimeSpan>? Duration { get; init; }

    internal Func<SagaStepContext, DateTimeOffset>? Until { get; init; }

    internal bool ContinuesOnTimeout { get; init; }

    /// <summary>The event that it waits for; with an empty topic, the signal.</summary>
    internal (string Topic, string Name, Func<SagaStepContext, string> Key)? Subject { get; init; }

    internal (string Definition, SagaDefinition? Inline, Func<SagaStepContext, string> Input)? Child { get; init; }

    internal bool IsCall => Wait == SagaWait.None && Write is null;

    internal bool NeedsPlan => !IsCall || UndoWrite is not null || Condition is not null || IsPivot || IsParallel;

    /// <summary>A time limit, where .NET's infinite one is negative.</summary>
    internal static TimeSpan LimitOf(TimeSpan limit) => limit == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : limit;

    internal static SagaStep Waiting(string name, SagaWait wait, TimeSpan? limit = null)
    {
        limit = wait != SagaWait.Timer && limit == Timeout.InfiniteTimeSpan ? null : limit;
        ArgumentOutOfRangeException.ThrowIfLessThan(limit ?? TimeSpan.Zero, TimeSpan.Zero, nameof(limit));
        return new(name, NoCall, null) { Wait = wait, Duration = limit is { } duration ? _ => duration : null };
    }
}

/// <summary>How the calls of one step are tried. What is null is taken from the definition, or else from the settings.</summary>
public sealed record SagaRetries
{
    /// <summary>How often the action is tried; at least 1.</summary>
    public int? MaxAttempts { get; init; }

    /// <summary>The wait before the second attempt, doubled from there, and the longest wait.</summary>
    public (TimeSpan Min, TimeSpan Max)? Backoff { get; init; }

    /// <summary>Each wait is shortened by up to this share of it, from 0 to 1, so that sagas do not all try again at once.</summary>
    public double? Jitter { get; init; }

    /// <summary>How long one attempt may take.</summary>
    public TimeSpan? Timeout { get; init => field = value is { } limit ? SagaStep.LimitOf(limit) : null; }
}
