using System.Diagnostics;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Workers;

/// <summary>
/// A background loop over a database. A failure is logged, degrades the health check, and is retried with backoff. A call that hangs
/// degrades the health check too.
/// </summary>
internal abstract class Worker(string name, Database database, TimeProvider time, ILoggerFactory loggers)
{
    /// <summary>The name of the log category and of the meter.</summary>
    public const string TelemetryName = "ActorCluster.EntityFrameworkCore";

    protected const string TheDatabase = "the database";
    protected const string TheCluster = "the cluster";

    /// <summary>How long work may stand still before it is reported. A projection's takeover needs about half of this.</summary>
    protected static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(20);

    private static readonly Backoff Pauses = Backoff.OfMilliseconds(100, 5000);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMinutes(1);

    private volatile Failure? _failure;
    private volatile Call? _call;
    private Failure? _logged;
    private int _failuresInRow;

    public string Name => name;

    public Database Database => database;

    /// <summary>Null while healthy. A failure expires, because its retry may wait for a lock while another instance works.</summary>
    public virtual WorkProblem? Problem => _failure is { } failure && IsRecent(failure) ? failure.Problem : Stall;

    /// <summary>The part of the instance to which this worker belongs; null if the instance's report leaves it out.</summary>
    public virtual (PartKind Kind, string Name)? Part => null;

    /// <summary>Keeps an instance from becoming ready for the first time; null if this worker does not.</summary>
    public virtual WorkPart? Unaccepted => null;

    /// <summary>A table's report for its instance to send.</summary>
    public virtual CarriedTable? Carried => null;

    /// <summary>Whether the work waits until the database exists.</summary>
    protected virtual bool NeedsDatabase => true;

    protected TimeProvider Time => time;

    /// <inheritdoc cref="SkippingTime.ForPollingIn"/>
    protected TimeProvider PollingTime => SkippingTime.ForPollingIn(time);

    protected ILogger Log { get; } = loggers.CreateLogger(TelemetryName);

    private WorkProblem? Stall => _call is { } call && time.GetElapsedTime(call.Timestamp) >= StallTimeout
        ? new(call.Cause, $"{call.Target} has not responded for over {StallTimeout.TotalSeconds} s")
        : null;

    /// <exception cref="InvalidOperationException">The host's context cannot serve this worker.</exception>
    public virtual void Validate() => database.Validate();

    /// <summary>Adds figures to the health check's data.</summary>
    public virtual void Describe(Dictionary<string, object> data)
    {
    }

    public virtual async Task RunAsync(CancellationToken stop)
    {
        // The work must not join a trace that was current when the host started.
        Activity.Current = null;
        var exists = !NeedsDatabase;
        while (!stop.IsCancellationRequested)
        {
            try
            {
                WaitsFor(TheDatabase);
                await (exists ? Task.CompletedTask : database.RequireAsync(stop));
                await (exists ? Task.CompletedTask : database.RequireOwnClusterAsync(stop));
                exists = true;
                _call = null;
                await WorkAsync(stop);
            }
            catch (Exception cause) when (stop.IsCancellationRequested)
            {
                // Providers report a canceled command with exceptions of their own.
                Log.LogDebug(cause, "The {Worker} has stopped", name);
            }
            catch (Exception cause)
            {
                Report(cause);
                await Task.Delay(Pauses.After(++_failuresInRow), PollingTime, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Does one round of work, including the wait for the next round.</summary>
    protected abstract Task WorkAsync(CancellationToken stop);

    /// <summary>Marks the start of a call, which ends with the next call, a success or a failure.</summary>
    protected void WaitsFor(string target) => _call = new(target, time.GetTimestamp());

    protected void Succeeded()
    {
        _failure = null;
        _call = null;
        _failuresInRow = 0;
    }

    private static string ReasonOf(Exception cause)
    {
        var inner = DatabaseErrors.In(cause.InnerException);
        return inner is null || cause.Message.Contains(inner.Message, StringComparison.Ordinal)
            ? cause.Message
            : $"{cause.Message} ({inner.Message})";
    }

    private bool IsRecent(Failure failure) => PollingTime.GetElapsedTime(failure.Timestamp) < ReportInterval;

    private void Report(Exception cause)
    {
        var otherwise = _call?.Cause == ProblemCause.Database ? ProblemCause.Database : ProblemCause.Work;
        var failure = new Failure(new(WorkProblem.CauseOf(cause, otherwise), ReasonOf(cause)), PollingTime.GetTimestamp());
        _call = null;
        _failure = failure;
        if (_logged is null || !IsRecent(_logged) || _logged.Problem != failure.Problem)
        {
            _logged = failure;
            Log.LogError(cause, "The {Worker} has failed and will retry: {Reason}", name, failure.Problem.Text);
        }
    }

    private sealed record Call(string Target, long Timestamp)
    {
        public ProblemCause Cause => Target == TheDatabase ? ProblemCause.Database : ProblemCause.Cluster;
    }

    private sealed record Failure(WorkProblem Problem, long Timestamp);
}
