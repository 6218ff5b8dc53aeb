using ActorCluster.Client;
using ActorCluster.Client.Values;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>The only row that a caller waits for.</summary>
/// <param name="Key">Its stream.</param>
/// <param name="IsWrittenAsync">Whether the row has the caller's write, while other rows are outdated.</param>
internal sealed record OwnRow(string Key, Func<CancellationToken, Task<bool>> IsWrittenAsync);

/// <summary>One call of <c>WaitAsync</c>. If the projection has caught up, it takes one query and one call.</summary>
internal sealed class ProjectionWait(ProjectionTable table)
{
    /// <summary>A test can skip a day between two polls, so the time alone does not show that a projection is stuck.</summary>
    private const int MinIdlePolls = 15;

    private static readonly Backoff Pauses = Backoff.OfMilliseconds(2, 100);
    private static readonly TimeSpan SourceCheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>Longer than a runner's longest pause between two attempts.</summary>
    private static readonly TimeSpan FailureTimeout = TimeSpan.FromSeconds(10);

    private readonly LocalProjection _local = table.Local;
    private readonly LockHolder _holder = new(table.Cluster);
    private ProjectionProgress _first = ProjectionProgress.Start;
    private TopicEnd _end = new(0);
    private bool _hasTarget;
    private bool _isTailErased;
    private long? _undecidedThrough;
    private long _sourceCheckedAt = table.Local.Time.GetTimestamp();

    private enum Cause
    {
        Restore,
        Takeover,
        Emptied,
        Check,
        Erasure,
        Events,
    }

    public bool AcceptsParked { get; init; }

    public bool AcceptsOutdated { get; init; }

    /// <summary>Whether it returns during a check that <see cref="RowCheck.IsPrecaution"/>.</summary>
    public bool AcceptsSample { get; init; }

    /// <summary>Whether this instance's host runs, so that it takes the projection over from a build that has ended.</summary>
    public bool MayTakeOver { get; init; }

    public required Func<CancellationToken, Task> WakeSpaceAsync { get; init; }

    public async Task RunAsync(OwnRow? own, CancellationToken cancellation)
    {
        _local.AddWaiters(1);
        try
        {
            var progress = await WaitForProgressAsync(own, cancellation).ConfigureAwait(false);
            if (progress.Parked > 0 && !AcceptsParked)
            {
                RefuseParked(await table.ReadParkedAsync(cancellation).ConfigureAwait(false), own);
            }
        }
        finally
        {
            _local.AddWaiters(-1);
        }
    }

    private void RefuseParked(List<ParkedStream> parked, OwnRow? own)
    {
        var concerned = own is null ? parked : parked.FindAll(each => each.Key == own.Key);
        if (concerned is [var first, ..])
        {
            var others = concerned.Count > 1 ? $" ({concerned.Count} streams are parked)" : "";
            var advice = own is null ? ". To query the other rows meanwhile, pass AcceptedRows.Parked" : "";
            throw new ActorClusterException(
                ErrorCodes.Conflict, $"'{table.Name}' lacks a write{others}: {first.Describe(table.Topic)}{advice}");
        }
    }

    private async Task<ProjectionProgress> WaitForProgressAsync(OwnRow? own, CancellationToken cancellation)
    {
        var commit = _local.NextCommit;
        var progress = await ReadAsync(cancellation).ConfigureAwait(false);
        Obstacle? previous = null;
        var idlePolls = 0;
        var movedAt = _local.Time.GetTimestamp();
        for (var attempt = 1; await FindObstacleAsync(progress, own, cancellation).ConfigureAwait(false) is { } obstacle; attempt++)
        {
            if (obstacle.Cause != previous?.Cause)
            {
                await AskForRemovalAsync(obstacle.Cause, cancellation).ConfigureAwait(false);
            }

            movedAt = obstacle == previous ? movedAt : _local.Time.GetTimestamp();
            idlePolls = obstacle == previous ? idlePolls + 1 : 0;
            previous = obstacle;
            if (idlePolls >= MinIdlePolls)
            {
                RefuseIfStuck(obstacle, _local.Time.GetElapsedTime(movedAt));
            }

            if (obstacle.Cause == Cause.Takeover && await _holder.HasRenewedAsync(progress, cancellation).ConfigureAwait(false))
            {
                _local.NoteLiving(progress.Owner);
            }

            await PauseAsync(obstacle, commit, attempt, cancellation).ConfigureAwait(false);

            // This instance's commit saves the query. It says nothing of what others have done to the tables, such as emptying them.
            var isKnown = obstacle.Cause == Cause.Events && commit.IsCompleted;
            commit = _local.NextCommit;
            progress = isKnown && _local.Progress is { } latest && latest.Owner == progress.Owner
                ? latest
                : await ReadAsync(cancellation).ConfigureAwait(false);
        }

        return progress;
    }

    private async Task<ProjectionProgress> ReadAsync(CancellationToken cancellation)
    {
        var progress = await table.ReadProgressAsync(cancellation).ConfigureAwait(false);
        _local.Observed(progress);
        return progress;
    }

    private async ValueTask<Obstacle?> FindObstacleAsync(ProjectionProgress progress, OwnRow? own, CancellationToken cancellation)
    {
        if (!_hasTarget && !await FindTargetAsync(progress, cancellation).ConfigureAwait(false))
        {
            if (!table.RepairsItself)
            {
                throw table.Source.Discontinued(progress);
            }

            return new(Cause.Restore);
        }

        var outdated = AcceptsOutdated ? null : FindOutdated(progress, own);
        if (outdated is not null && (own is null || !await own.IsWrittenAsync(cancellation).ConfigureAwait(false)))
        {
            return outdated;
        }

        // Later erasures must not prolong the wait. After a restore, the table's last erasure can begin above the cluster's.
        if (progress.Erasure is { } followed && _end.LastErasure is { } last
            && followed != last && (followed < last || followed == _first.Erasure))
        {
            return new(Cause.Erasure, followed);
        }

        var isBehind = progress.Position < _end.LastOffset && !await IsTailErasedAsync(progress, cancellation).ConfigureAwait(false);
        return isBehind || IsUndecided(progress) ? new(Cause.Events, progress.Position) : null;
    }

    /// <returns>False if the position is an earlier tenant's or from before a restore, and must not pass for progress.</returns>
    private async Task<bool> FindTargetAsync(ProjectionProgress progress, CancellationToken cancellation)
    {
        _first = progress;
        _end = await table.Source.ReadEndAsync(cancellation).ConfigureAwait(false);
        _hasTarget = await table.Source.MayContinueAsync(progress, _end, cancellation).ConfigureAwait(false);
        return _hasTarget;
    }

    private Obstacle? FindOutdated(ProjectionProgress progress, OwnRow? own) => progress switch
    {
        { IsEmptied: true } => new(Cause.Emptied),
        { Check: { } check } when !(AcceptsSample && check.IsPrecaution) => new(Cause.Check, Step: check.Step),
        _ when own is null && MayTakeOver && table.IsOfOtherBuild(progress) && !_local.IsKeptElsewhere(progress) => new(Cause.Takeover),
        _ => null,
    };

    /// <summary>A caller that accepts parked streams still needs the rows whose conflict is only temporary, but not later ones.</summary>
    private bool IsUndecided(ProjectionProgress progress)
    {
        if (progress.UndecidedThrough is not { } through)
        {
            return false;
        }

        _undecidedThrough ??= through;
        return !AcceptsParked || progress.Position < _undecidedThrough;
    }

    /// <summary>The position never reaches the target if the last events were erased.</summary>
    private async ValueTask<bool> IsTailErasedAsync(ProjectionProgress progress, CancellationToken cancellation)
    {
        if (_isTailErased || _local.Time.GetElapsedTime(_sourceCheckedAt) < SourceCheckInterval)
        {
            return _isTailErased;
        }

        if (await table.ContinuesAsync(progress, cancellation).ConfigureAwait(false))
        {
            var next = await table.Source.FindNextAsync(progress, cancellation).ConfigureAwait(false);
            _isTailErased = next is null || next.Offset > _end.LastOffset;
        }
        else if (!table.RepairsItself)
        {
            throw table.Source.Discontinued(progress);
        }

        _sourceCheckedAt = _local.Time.GetTimestamp();
        return _isTailErased;
    }

    private Task AskForRemovalAsync(Cause cause, CancellationToken cancellation)
    {
        if (cause is Cause.Events or Cause.Check)
        {
            return Task.CompletedTask;
        }

        _local.IsTakeoverWanted |= cause == Cause.Takeover;
        _local.WakeOwner();
        return cause == Cause.Erasure || _local.Runner is not null ? Task.CompletedTask : WakeSpaceAsync(cancellation);
    }

    private void RefuseIfStuck(Obstacle obstacle, TimeSpan waited)
    {
        var runner = _local.Runner;
        var failure = runner?.Problem?.Text;
        if (waited < (failure is null ? table.StuckTimeout : FailureTimeout))
        {
            return;
        }

        var awaited = obstacle.Cause switch
        {
            Cause.Events => $"the events after offset {obstacle.Mark} of topic '{table.Topic}'",
            Cause.Erasure => "an erasure",
            Cause.Check => "the check of its rows",
            _ => "its repair",
        };
        var cause = failure ?? $"this instance {runner?.State ?? "does not run it"}";
        throw new ActorClusterException(
            ErrorCodes.Unavailable, $"'{table.Name}' has made no progress with {awaited} for {waited.TotalSeconds:0} s: {cause}");
    }

    /// <summary>Databases have no portable notification, so another instance's commits are polled.</summary>
    private async Task PauseAsync(Obstacle obstacle, Task commit, int attempt, CancellationToken cancellation)
    {
        if (obstacle.Cause == Cause.Check)
        {
            _local.AwaitCheck();
        }

        // The pause gives real work its time, so a skip must not end it.
        await commit.WaitAsync(_local.IsOwner ? Pauses.Longest : Pauses.After(attempt), TimeProvider.System, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
    }

    /// <summary>Why the wait goes on. Two equal ones mean that there was no progress between them.</summary>
    private sealed record Obstacle(Cause Cause, long Mark = 0, Guid Step = default);
}
