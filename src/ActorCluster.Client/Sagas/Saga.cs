using System.Text.Json;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client;

/// <summary>How far a saga is.</summary>
public enum SagaStatus
{
    /// <summary>Its actions are being done.</summary>
    Running,

    /// <summary>All actions are done.</summary>
    Completed,

    /// <summary>An action has failed for good: what was done is being undone.</summary>
    Compensating,

    /// <summary>What was done is undone.</summary>
    Compensated,

    /// <summary>It cannot undo a step, or cannot go on from its pivot: somebody has to look.</summary>
    Stuck,
}

/// <summary>A saga.</summary>
public sealed class Saga
{
    internal Saga(SagaMessages.Saga wire)
    {
        Id = wire.Id;
        Definition = wire.Definition;
        Status = Json.ParseWord<SagaStatus>(wire.Status);
        Input = Json.Raw(wire.Input);
        Outputs = wire.Outputs.ToDictionary(output => output.Key, output => Json.Raw(output.Value));
        Error = wire.Error;
        StuckReason = wire.Stuck;
        StartedAt = DateTimeOffset.FromUnixTimeMilliseconds(wire.StartedUnixMs);
        History = [.. wire.History.Select(each => new SagaAttempt(
            DateTimeOffset.FromUnixTimeMilliseconds(each.AtUnixMs), each.Step, each.Attempt, each.Compensating, each.Outcome, each.Error))];
        Version = wire.Version ?? 1;
        Parent = wire.Parent;
        Children = wire.Children ?? [];
        Next = [.. (wire.Next ?? []).Select(each => new SagaNext(
            each.Step, each.Attempt, each.Compensating,
            each.DueUnixMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(each.DueUnixMs) : null, each.Waiting, each.Subject))];
    }

    /// <summary>Its ID.</summary>
    public string Id { get; }

    /// <summary>The name of its definition.</summary>
    public string Definition { get; }

    /// <summary>How far it is.</summary>
    public SagaStatus Status { get; }

    /// <summary>Whether it is completed or compensated.</summary>
    public bool IsEnded => Status is SagaStatus.Completed or SagaStatus.Compensated;

    /// <summary>JSON.</summary>
    public Bytes Input { get; }

    /// <summary>What each step has answered, in JSON.</summary>
    public IReadOnlyDictionary<string, Bytes> Outputs { get; }

    /// <summary>Why it was undone; null if it was not.</summary>
    public string? Error { get; }

    /// <summary>The step at which it is stuck, and why; null if it is not.</summary>
    public string? StuckReason { get; }

    /// <summary>When it began.</summary>
    public DateTimeOffset StartedAt { get; }

    /// <summary>All attempts at its steps, the first one first.</summary>
    public IReadOnlyList<SagaAttempt> History { get; }

    /// <summary>The version of the definition that it began with.</summary>
    public int Version { get; }

    /// <summary>The saga that has started it as a step; null for none.</summary>
    public string? Parent { get; }

    /// <summary>The IDs of the sagas that its steps have started.</summary>
    public IReadOnlyList<string> Children { get; }

    /// <summary>The steps that it is at; none if it has ended or is stuck.</summary>
    public IReadOnlyList<SagaNext> Next { get; }

    internal ValueSerializer Values { get; init; } = ValueSerializer.Default;

    /// <summary>The input as an object.</summary>
    /// <exception cref="JsonException">The input does not fit the type.</exception>
    public T? InputAs<T>() => Values.Read<T>(Input);

    /// <summary>A step's output as an object. The output of a typed step holds only the members that the step has changed.</summary>
    /// <exception cref="KeyNotFoundException">The step has no output.</exception>
    /// <exception cref="JsonException">The output does not fit the type.</exception>
    public T? OutputAs<T>(string step) => Values.Read<T>(Outputs[step]);

    internal static SagaStatus StatusOf(JsonElement json) => Enum.Parse<SagaStatus>(json.GetProperty("status").GetString()!, ignoreCase: true);
}

/// <summary>A step that a saga is at.</summary>
/// <param name="Step">The step's name.</param>
/// <param name="Attempt">The attempt that is due, from 1.</param>
/// <param name="IsCompensation">Whether it is to undo the step.</param>
/// <param name="Due">When the attempt is made or the wait ends; null: the attempt is made now, or the wait has no limit.</param>
/// <param name="Waiting">"start", "limit", "timer", "signal", "event", "child" or "person"; null for a call.</param>
/// <param name="Subject">The signal's name, the event's topic/type/key, or the child's ID.</param>
public sealed record SagaNext(string Step, int Attempt, bool IsCompensation, DateTimeOffset? Due, string? Waiting, string? Subject);

/// <summary>One attempt at a step of a saga.</summary>
/// <param name="At">When it ended.</param>
/// <param name="Step">The step's name.</param>
/// <param name="Attempt">1 for the first.</param>
/// <param name="IsCompensation">Whether it was to undo the step.</param>
/// <param name="Outcome">A word such as "succeeded", "retry" or "failed".</param>
/// <param name="Error">What went wrong; null for nothing.</param>
public sealed record SagaAttempt(DateTimeOffset At, string Step, int Attempt, bool IsCompensation, string Outcome, string? Error);
