using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// Reports a projection whose position stands still while its topic has further events. It compares the database with the cluster, so it
/// also notices code that hangs without an error, in this instance or in the one that holds the lock.
/// </summary>
internal sealed class ProjectionWatch(ProjectionRunner runner, ITopicsClient topics, TimeProvider time, ILoggerFactory loggers)
    : Worker($"check of the {runner.Name}", runner.Database, time, loggers), IRunningProjection
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private volatile string? _stall;

    /// <summary>Null while no event waits.</summary>
    private (long Position, long Timestamp)? _waiting;

    public override string? Problem => base.Problem ?? _stall;

    public bool IsOwner => runner.IsOwner;

    public ProjectionStatus? Status { get; private set; }

    public Task RequestRebuildAsync(CancellationToken cancellation) => runner.Table.StartRebuildAsync(from: 1, cancellation);

    public Task RetryParkedAsync(CancellationToken cancellation) => Task.CompletedTask;

    protected override async Task WorkAsync(CancellationToken stop)
    {
        WaitsFor(TheDatabase);
        var row = await runner.Table.ReadAsync(stop);
        var position = row.Position;
        WaitsFor(TheCluster);
        var last = (await topics.GetAsync(runner.Table.Topic, stop))?.LastOffset ?? 0;
        if (_waiting?.Position != position || last <= position)
        {
            _waiting = last > position ? (position, Time.GetTimestamp()) : null;
            _stall = null;
        }
        else if (Time.GetElapsedTime(_waiting.Value.Timestamp) >= StallTimeout)
        {
            await ReportStallAsync(position, stop);
        }

        Succeeded();
        var error = runner.Problem ?? _stall;
        Status = new(
            runner.Table.Name, row.Identity, runner.Table.Topic, runner.Table is not ClassProjection, position, last,
            error is null ? ProjectionState.Following : ProjectionState.Failing, error, CheckProgress: null, Parked: []);
        await Task.Delay(Interval, stop);
    }

    private async Task ReportStallAsync(long position, CancellationToken stop)
    {
        // The position never reaches the topic's end if the last events were erased.
        if (await ProjectionSource.FindAsync(topics, runner.Table.Topic, position + 1, stop) is not { } next)
        {
            _waiting = null;
            _stall = null;
            return;
        }

        var stall = $"offset {next.Offset} of topic '{runner.Table.Topic}' has waited for over {StallTimeout.TotalSeconds} s, "
            + $"and this instance {runner.State}";
        if (_stall is null)
        {
            Log.LogWarning("The {Worker} makes no progress: {Reason}", runner.Name, stall);
        }

        _stall = stall;
    }
}
