using Akka.Event;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Background;

/// <summary>A task's failures in a row, for the log and the status. The task's loop writes, and any thread may ask for a warning.</summary>
internal sealed class FailureStreak(BackgroundTask task, ILoggingAdapter log)
{
    /// <summary>An election or an overload has warnings of its own, so such failures may last this many times as long.</summary>
    private const int TransientFactor = 6;

    private volatile Streak? _streak;

    public bool IsActive => _streak is not null;

    private string FullName => task.Subject is null ? task.Name : $"{task.Name} {task.Subject}";

    public void BeginRun(TimeSpan now) => _streak = _streak is { } streak ? streak with { RecoveredAt = now + task.RecoversAfter } : null;

    public void End() => _streak = null;

    /// <summary>Logs one warning for each streak: at its first unexpected exception, or else when it reaches the status.</summary>
    /// <returns>The number of failures in a row.</returns>
    public int Add(Exception cause, TimeSpan now, bool isCancelled)
    {
        var before = Current(now) ?? new Streak(now);
        var isTransient = isCancelled || IsTransient(cause);
        var isShown = !isCancelled && now - before.Since >= task.WarnAfter * (isTransient ? TransientFactor : 1);
        var isNews = !before.IsLogged && (isShown || !isTransient);
        log.Log(isNews ? LogLevel.WarningLevel : LogLevel.DebugLevel, cause, "A background task failed, and is retried: {0}.", FullName);
        _streak = new(before.Since, before.Count + 1, before.IsLogged || isNews, isShown ? cause.Message : before.ShownCause);
        return before.Count + 1;
    }

    public string? Warning(bool withCauses, TimeSpan now) =>
        Current(now)?.ShownCause is not { } cause ? null : withCauses ? $"{FullName} failed: {cause}" : $"{task.Name} failed";

    private static bool IsTransient(Exception cause) => cause is ReadUnavailableException or OperationCanceledException
        or CommandFailedException { Code: Code.Unavailable or Code.OutcomeUnknown or Code.TooManyRequests };

    private Streak? Current(TimeSpan now) => _streak is { } streak && !(now >= streak.RecoveredAt) ? streak : null;

    private sealed record Streak(TimeSpan Since, int Count = 0, bool IsLogged = false, string? ShownCause = null)
    {
        /// <summary>When the run in flight will have lasted long enough to end the streak.</summary>
        public TimeSpan? RecoveredAt { get; init; }
    }
}
