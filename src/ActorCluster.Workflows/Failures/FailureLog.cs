using System.Collections.Concurrent;
using ActorCluster.Workflows.Items;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows.Failures;

/// <summary>
/// Writes the failures of workflows to the application's log. The SDK logs them as information, beside its successes. Each failed instance
/// gets an error. What repeats by itself is logged once a minute for each step or workflow. Thread-safe.
/// </summary>
internal sealed partial class FailureLog(ILoggerFactory loggers, IServiceProvider services)
{
    public const string Category = "ActorCluster.Workflows";

    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);

    private readonly ILogger _log = loggers.CreateLogger(Category);
    private readonly TimeProvider _time = services.GetService<TimeProvider>() ?? TimeProvider.System;
    private readonly ConcurrentDictionary<(string Kind, string Name), Repeats> _repeats = [];

    public void InstanceFailed(RunningTurn turn, Exception? thrown, string message)
    {
        if (!turn.IsFailureLogged)
        {
            turn.IsFailureLogged = true;
            LogFailed(_log, thrown, turn.InstanceId, NameOf(turn), message);
        }
    }

    public void HeadersFailed(RunningTurn turn, Exception thrown) => LogHeadersFailed(_log, thrown, turn.InstanceId, thrown.Message);

    public void StepFailed(string instanceId, string step, Exception? thrown, string message)
    {
        // Commits can have names without end.
        if (CountIfDue("step", step.Split(':')[0]) is { } count)
        {
            LogStepFailed(_log, thrown, step, instanceId, message, count);
        }
    }

    /// <summary>The turn comes again until a deployment brings code that fits.</summary>
    public void Stalled(RunningTurn turn, string cause)
    {
        if (CountIfDue("stalled", NameOf(turn)) is not null)
        {
            LogStalled(_log, turn.InstanceId, NameOf(turn), cause);
        }
    }

    public void DecisionFailed(string instanceId, string step, Exception bug)
    {
        // Steps can have names without end.
        if (CountIfDue("decision", $"{bug.GetType()}") is not null)
        {
            LogDecisionFailed(_log, bug, instanceId, step, bug.Message);
        }
    }

    public void TimerLeft(RunningTurn turn)
    {
        if (CountIfDue("timer", NameOf(turn)) is not null)
        {
            LogTimerLeft(_log, turn.InstanceId, NameOf(turn));
        }
    }

    public void SignalDropped(RunningTurn turn, string signal, int count) =>
        LogSignalDropped(_log, turn.InstanceId, NameOf(turn), signal, count);

    /// <param name="entityId">As <c>@name@key</c>.</param>
    /// <param name="signal">The operation.</param>
    /// <param name="cause">Its exception.</param>
    public void SignalFailed(string entityId, string signal, string cause)
    {
        if (CountIfDue("signal", entityId.Split('@').ElementAtOrDefault(1) ?? "") is { } count)
        {
            LogSignalFailed(_log, signal, entityId, cause, count);
        }
    }

    private static string NameOf(RunningTurn turn) => turn.Start?.Name ?? "";

    /// <summary>Counts one occurrence. Returns how many there were since the last message, or null if the next one must wait.</summary>
    private int? CountIfDue(string kind, string name)
    {
        var repeats = _repeats.GetOrAdd((kind, name), _ => new());
        lock (repeats)
        {
            var now = _time.GetUtcNow();
            var count = ++repeats.Count;
            if (now < repeats.DueAt)
            {
                return null;
            }

            repeats.DueAt = now + Pause;
            repeats.Count = 0;
            return count;
        }
    }

    [LoggerMessage(LogLevel.Error, "Workflow instance {InstanceId} of {Workflow} has failed: {Cause}")]
    private static partial void LogFailed(ILogger logger, Exception? exception, string instanceId, string workflow, string cause);

    [LoggerMessage(
        LogLevel.Warning, "Step {Step} of workflow instance {InstanceId} has failed: {Cause} (failures since its last warning: {Count})")]
    private static partial void LogStepFailed(
        ILogger logger, Exception? exception, string step, string instanceId, string cause, int count);

    [LoggerMessage(LogLevel.Error, "Workflow instance {InstanceId} of {Workflow} waits for other code, because {Cause}")]
    private static partial void LogStalled(ILogger logger, string instanceId, string workflow, string cause);

    [LoggerMessage(
        LogLevel.Warning,
        "The code of workflow instance {InstanceId} of {Workflow} has ended, but the instance keeps running until its timer fires. "
        + "Cancel the token of a timer that has lost its race")]
    private static partial void LogTimerLeft(ILogger logger, string instanceId, string workflow);

    [LoggerMessage(
        LogLevel.Error,
        "Workflow instance '{InstanceId}' cannot commit and will retry, because the callback of AddEventHeaders threw: {Cause} "
        + "The callback also runs in workers, where there is no HttpContext.")]
    private static partial void LogHeadersFailed(ILogger logger, Exception exception, string instanceId, string cause);

    [LoggerMessage(
        LogLevel.Error,
        "Workflow instance {InstanceId} waits for other code, because its step '{Step}' has thrown no declared refusal: {Cause}")]
    private static partial void LogDecisionFailed(ILogger logger, Exception exception, string instanceId, string step, string cause);

    [LoggerMessage(
        LogLevel.Warning,
        "Workflow instance {InstanceId} of {Workflow} has ended without taking its signal '{Signal}', which is dropped ({Count} of them). "
        + "If a deployment has renamed that signal, running instances still need its old name")]
    private static partial void LogSignalDropped(ILogger logger, string instanceId, string workflow, string signal, int count);

    [LoggerMessage(
        LogLevel.Warning,
        "The signal '{Signal}' for entity {EntityId} is dropped, because its operation has thrown {Cause} "
        + "(signals since its last warning: {Count})")]
    private static partial void LogSignalFailed(ILogger logger, string signal, string entityId, string cause, int count);

    private sealed class Repeats
    {
        public DateTimeOffset DueAt { get; set; }

        public int Count { get; set; }
    }
}
