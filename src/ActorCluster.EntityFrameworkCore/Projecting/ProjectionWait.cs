using System.Transactions;
using ActorCluster.Client;
using ActorCluster.Client.Values;
using ActorCluster.EntityFrameworkCore.Projecting.Rules;
using ActorCluster.EntityFrameworkCore.Tables;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>The only row that a caller waits for.</summary>
/// <param name="Key">Its stream.</param>
/// <param name="IsWrittenAsync">Whether the row has the caller's write, while other rows are outdated.</param>
internal sealed record OwnRow(string Key, Func<CancellationToken, Task<bool>> IsWrittenAsync);

/// <summary>
/// One call of <c>WaitAsync</c>: it finds out the facts for <see cref="TableMachine.Wait"/>. If the projection has caught up, it takes one
/// query and one call.
/// </summary>
internal sealed class ProjectionWait(ProjectionTable table, WaitState state, Func<CancellationToken, Task> wakeSpace)
{
    private static readonly Backoff Pauses = Backoff.OfMilliseconds(2, 100);

    private readonly LocalProjection _local = table.Local;
    private readonly LockHolder _holder = new(table.Cluster);
    private readonly long _startedAt = table.Local.Time.GetTimestamp();
    private WaitState _state = state;

    private TimeSpan Now => _local.Time.GetElapsedTime(_startedAt);

    public async Task RunAsync(OwnRow? own, CancellationToken cancellation)
    {
        _state = _state with { IsForOneRow = own is not null };
        _local.AddWaiters(1);
        try
        {
            await table.Database.RequireOwnClusterAsync(cancellation).ConfigureAwait(false);
            if (await PollAsync(own, cancellation).ConfigureAwait(false) == WaitVerdict.RefuseParked)
            {
                RefuseParked(await table.ReadParkedAsync(cancellation).ConfigureAwait(false), own);
            }
        }
        catch (Exception cause) when (DatabaseErrors.In(cause) is { } error && !cancellation.IsCancellationRequested)
        {
            throw new ActorClusterException(ErrorCodes.Unavailable, $"the database of '{table.Name}' cannot be read: {error.Message}");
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

    private async Task<WaitVerdict> PollAsync(OwnRow? own, CancellationToken cancellation)
    {
        var commit = _local.NextCommit;
        var progress = await ReadAsync(cancellation).ConfigureAwait(false);
        for (var attempt = 1; ; attempt++)
        {
            var previous = _state.Obstacle;
            var verdict = await DecideAsync(progress, own, cancellation).ConfigureAwait(false);
            if (verdict == WaitVerdict.Stuck)
            {
                throw Stuck(_state.Obstacle!);
            }

            if (verdict != WaitVerdict.Pause)
            {
                return verdict;
            }

            var cause = _state.Obstacle!.Cause;
            if (cause != previous?.Cause)
            {
                await AskForRemovalAsync(cause, cancellation).ConfigureAwait(false);
            }

            if (cause == WaitCause.Takeover && await _holder.HasRenewedAsync(progress, cancellation).ConfigureAwait(false))
            {
                _local.NoteLiving(progress.Owner);
            }

            await PauseAsync(cause, commit, attempt, cancellation).ConfigureAwait(false);

            // This instance's commit saves the query. It says nothing of what others have done to the tables, such as emptying them.
            var isKnown = cause == WaitCause.Events && commit.IsCompleted;
            commit = _local.NextCommit;
            progress = isKnown && _local.Progress is { } latest && latest.Owner == progress.Owner
                ? latest
                : await ReadAsync(cancellation).ConfigureAwait(false);
        }
    }

    private async Task<ProjectionProgress> ReadAsync(CancellationToken cancellation)
    {
        var progress = await table.ReadProgressAsync(cancellation).ConfigureAwait(false);
        _local.Observed(progress);
        return progress;
    }

    private async ValueTask<WaitVerdict> DecideAsync(ProjectionProgress progress, OwnRow? own, CancellationToken cancellation)
    {
        if (_state.Target is null)
        {
            var end = await table.Source.ReadEndAsync(cancellation).ConfigureAwait(false);
            var continues = await table.Source.MayContinueAsync(progress, end, cancellation).ConfigureAwait(false);
            RequireRepair(progress, continues);
            _state = _state with { Target = continues ? end : null, FirstErasure = progress.Erasure };
        }

        var hasFailure = _local.Runner?.Problem is not null;
        var facts = new WaitFacts(progress, table.AuthorOf(progress), _local.LockFactsOf(progress), hasFailure, Now);
        while (true)
        {
            (_state, var verdict) = TableMachine.Wait(_state, facts);
            switch (verdict)
            {
                case WaitVerdict.ReadOwnRow:
                    facts = facts with { HasOwnRow = await own!.IsWrittenAsync(cancellation).ConfigureAwait(false) };
                    break;
                case WaitVerdict.ReadTail:
                    var isErased = await IsTailErasedAsync(progress, cancellation).ConfigureAwait(false);
                    _state = _state with { IsTailErased = isErased, TailReadAt = Now };
                    break;
                default:
                    return verdict;
            }
        }
    }

    private async Task<bool> IsTailErasedAsync(ProjectionProgress progress, CancellationToken cancellation)
    {
        var continues = await table.ContinuesAsync(progress, cancellation).ConfigureAwait(false);
        RequireRepair(progress, continues);
        var next = continues ? await table.Source.FindNextAsync(progress, cancellation).ConfigureAwait(false) : null;
        return continues && (next is null || next.Offset > _state.Target!.LastOffset);
    }

    private void RequireRepair(ProjectionProgress progress, bool continues)
    {
        if (!continues && !table.RepairsItself)
        {
            throw table.Source.Discontinued(progress);
        }
    }

    private Task AskForRemovalAsync(WaitCause cause, CancellationToken cancellation)
    {
        if (cause is WaitCause.Events or WaitCause.Check)
        {
            return Task.CompletedTask;
        }

        _local.IsTakeoverWanted |= cause == WaitCause.Takeover;
        _local.WakeOwner();
        return cause == WaitCause.Erasure || _local.Runner is not null ? Task.CompletedTask : wakeSpace(cancellation);
    }

    private ActorClusterException Stuck(Obstacle obstacle)
    {
        var runner = _local.Runner;
        var waited = Now - _state.MovedAt;
        var awaited = obstacle.Cause switch
        {
            WaitCause.Events => $"the events after offset {obstacle.Mark} of topic '{table.Topic}'",
            WaitCause.Erasure => "an erasure",
            WaitCause.Check => "the check of its rows",
            _ => "its repair",
        };
        var cause = runner?.Problem?.Text ?? $"this instance {runner?.State ?? "does not run it"}";
        cause += Transaction.Current is null ? "" : ". The wait runs in a TransactionScope, which may hide new rows: wait before it begins";
        return new(
            ErrorCodes.Unavailable, $"'{table.Name}' has made no progress with {awaited} for {waited.TotalSeconds:0} s: {cause}");
    }

    /// <summary>Databases have no portable notification, so another instance's commits are polled.</summary>
    private async Task PauseAsync(WaitCause cause, Task commit, int attempt, CancellationToken cancellation)
    {
        if (cause == WaitCause.Check)
        {
            _local.AwaitCheck();
        }

        // The pause gives real work its time, so a skip must not end it.
        await commit.WaitAsync(_local.IsOwner ? Pauses.Longest : Pauses.After(attempt), TimeProvider.System, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
    }
}
