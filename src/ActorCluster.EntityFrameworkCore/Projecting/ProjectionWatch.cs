using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore.Projecting.Rules;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// Reports a projection's lag, its outdated and parked rows, and a position that stands still while the topic has further events. It
/// compares the database with the cluster, so it also notices code that hangs without an error, here or in the instance with the lock.
/// </summary>
internal sealed class ProjectionWatch(ProjectionRunner runner, TimeProvider time, ILoggerFactory loggers)
    : Worker($"check of the {runner.Name}", runner.Database, time, loggers), IRunningProjection
{
    private const string Remedy = "or implement IErasureProjection";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly ProjectionTable _table = runner.Table;
    private volatile string? _stall;
    private volatile bool _hasRemains;
    private long _lastOffset;

    /// <summary>Null while no event waits.</summary>
    private (long Position, long Timestamp)? _waiting;

    public override WorkProblem? Problem => base.Problem ?? (_stall is { } stall ? new(ProblemCause.Work, stall) : WrongRows);

    public override (PartKind Kind, string Name)? Part => runner.Part;

    public bool IsOwner => runner.IsOwner;

    public ProjectionStatus? Status =>
        _table.Local.Progress is { } progress && progress.Identity != Guid.Empty ? StatusOf(progress, _table.Local.Parked) : null;

    public ProjectionStatus? StatusWithoutDatabase =>
        Problem?.Cause == ProblemCause.Database ? StatusOf(ProjectionProgress.Start, parked: []) : null;

    private WorkProblem? WrongRows
    {
        get
        {
            var progress = _table.Local.Progress ?? ProjectionProgress.Start;
            var parked = _table.Local.Parked is [var first, ..] ? $", such as {first.Describe(_table.Topic)}" : "";
            string?[] problems =
            [
                ShareChecked(progress) is { } share ? $"rows may be outdated until a check ends, which has done {share * 100:0} %" : null,
                progress.Parked > 0 ? $"parked streams: {progress.Parked}{parked}" : null,
                _hasRemains ? $"its rows may hold data of a stream that was erased from '{_table.Topic}': rebuild it, {Remedy}" : null,
            ];
            var text = string.Join(", and ", problems.OfType<string>());
            return text == "" ? null : new(progress.Parked > 0 || _hasRemains ? ProblemCause.Work : ProblemCause.Check, text);
        }
    }

    public override void Describe(Dictionary<string, object> data)
    {
        if (Status is { } status)
        {
            var prefix = $"{Database.Name}/{status.Name}";
            data[$"{prefix}/lag"] = status.LastOffset - status.Position;
            data[$"{prefix}/parked"] = status.Parked.Count;
            data[$"{prefix}/checked"] = status.CheckProgress ?? 1;
        }
    }

    public async Task<ProjectionStatus?> CheckAsync(CancellationToken cancellation)
    {
        var (progress, parked) = await ReadAsync(cancellation);
        await ReadEndAsync(cancellation);
        return progress.Identity == Guid.Empty ? null : StatusOf(progress, parked);
    }

    public async Task ReadEndAsync(CancellationToken cancellation) =>
        _lastOffset = (await _table.Cluster.Topics.GetAsync(_table.Topic, cancellation))?.LastOffset ?? 0;

    public async Task LookForRemainsAsync(ProjectionProgress progress, CancellationToken cancellation) =>
        _hasRemains = await _table.HasRemainsAsync(progress, cancellation);

    public Task RetryParkedAsync(CancellationToken cancellation) => _table.RetryParkedAsync(cancellation);

    public async Task RequestRebuildAsync(CancellationToken cancellation)
    {
        await _table.RequireEventsAsync(from: 1, cancellation);
        await _table.StartRebuildAsync(from: 1, cancellation);
    }

    public override async Task RunAsync(CancellationToken stop)
    {
        _table.Local.Watch = this;
        await base.RunAsync(stop);
        if (_table.Local.Watch == this)
        {
            _table.Local.Watch = null;
        }
    }

    protected override async Task WorkAsync(CancellationToken stop)
    {
        WaitsFor(TheDatabase);
        var (progress, _) = await ReadAsync(stop);
        var position = progress.Position;
        WaitsFor(TheCluster);
        await ReadEndAsync(stop);
        await LookForRemainsAsync(progress, stop);
        if (_waiting?.Position != position || _lastOffset <= position)
        {
            _waiting = _lastOffset > position ? (position, Time.GetTimestamp()) : null;
            _stall = null;
        }
        else if (Time.GetElapsedTime(_waiting.Value.Timestamp) >= StallTimeout)
        {
            await ReportStallAsync(progress, stop);
        }

        Succeeded();
        await Task.Delay(Interval, PollingTime, stop);
    }

    private async Task<(ProjectionProgress Progress, List<ParkedStream> Parked)> ReadAsync(CancellationToken cancellation)
    {
        var progress = await _table.ReadProgressAsync(cancellation);
        var parked = progress.Parked > 0 ? await _table.ReadParkedAsync(cancellation) : [];
        _table.Local.Observed(progress, parked);
        return (progress, parked);
    }

    /// <summary>Null unless a check runs or is about to begin.</summary>
    private double? ShareChecked(ProjectionProgress progress)
    {
        var awaitsTakeover = _table.Local.Runner is not null
            && TableMachine.AwaitsTakeover(_table.AuthorOf(progress), _table.Local.LockFactsOf(progress));
        return progress.IsEmptied || awaitsTakeover ? 0 : progress.Check?.ShareDone(progress.Position);
    }

    private ProjectionStatus StatusOf(ProjectionProgress progress, IReadOnlyList<ParkedStream> parked)
    {
        var error = (runner.Problem ?? base.Problem)?.Text ?? _stall;
        var share = ShareChecked(progress);
        var state = error is not null ? ProjectionState.Failing : share is not null ? ProjectionState.Checking : ProjectionState.Following;
        return new(
            _table.Name, progress.Identity, _table.Topic, IsAggregateTable: _table is not ClassProjection, progress.Position,
            Math.Max(_lastOffset, progress.Position), state, error, share, parked);
    }

    private async Task ReportStallAsync(ProjectionProgress progress, CancellationToken stop)
    {
        // The position never reaches the topic's end if the last events were erased.
        if (await _table.Source.FindNextAsync(progress, stop) is not { } next)
        {
            _waiting = null;
            _stall = null;
            return;
        }

        var stall = $"offset {next.Offset} of topic '{_table.Topic}' has waited for over {StallTimeout.TotalSeconds} s, "
            + $"and this instance {runner.State}";
        if (_stall is null)
        {
            Log.LogWarning("The {Worker} makes no progress: {Reason}", runner.Name, stall);
        }

        _stall = stall;
    }
}
