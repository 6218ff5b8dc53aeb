using System.Diagnostics;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Workers;

/// <summary>A background loop over a database. A failure is logged, degrades the health check, and is retried with backoff.</summary>
internal abstract class Worker(string name, Database database, ILoggerFactory loggers)
{
    /// <summary>The name of the log category and of the meter.</summary>
    public const string TelemetryName = "ActorCluster.EntityFrameworkCore";

    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMinutes(1);

    private volatile Failure? _failure;
    private Failure? _logged;
    private TimeSpan _backoff = FirstBackoff;

    public string Name => name;

    public Database Database => database;

    /// <summary>Null while healthy. A failure expires, because its retry may wait for a lock while another instance works.</summary>
    public virtual string? Problem => _failure is { IsRecent: true } failure ? failure.Message : null;

    protected ILogger Log { get; } = loggers.CreateLogger(TelemetryName);

    public async Task RunAsync(CancellationToken stop)
    {
        // The work must not join a trace that was current when the host started.
        Activity.Current = null;
        var exists = false;
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await (exists ? Task.CompletedTask : database.RequireAsync(stop));
                exists = true;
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
                await Task.Delay(_backoff, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                _backoff = _backoff * 2 < MaxBackoff ? _backoff * 2 : MaxBackoff;
            }
        }
    }

    /// <summary>Does one round of work, including the wait for the next round.</summary>
    protected abstract Task WorkAsync(CancellationToken stop);

    protected void Succeeded() => (_failure, _backoff) = (null, FirstBackoff);

    private void Report(Exception cause)
    {
        _failure = new(cause.Message, Stopwatch.GetTimestamp());
        if (_logged is not { IsRecent: true } || _logged.Message != cause.Message)
        {
            _logged = _failure;
            Log.LogError(cause, "The {Worker} has failed and will retry: {Reason}", name, cause.Message);
        }
    }

    private sealed record Failure(string Message, long Timestamp)
    {
        public bool IsRecent => Stopwatch.GetElapsedTime(Timestamp) < ReportInterval;
    }
}
