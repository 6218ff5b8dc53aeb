using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Projecting.Rules;
using ActorCluster.EntityFrameworkCore.Tables;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>
/// Takes the steps that <see cref="TableMachine"/> chooses, and finds their outdated rows: those of new events, parked streams, erasures
/// and a check. The <see cref="RowRefresher{T}"/> then treats them all alike, so a row never depends on an earlier row.
/// </summary>
internal sealed class AggregateRun<T>(AggregateTable<T> table, RowRefresher<T> refresher) : ProjectionRun(refresher.Progress)
    where T : class
{
    private const int MaxStepRows = TableMachine.MaxStepRows;

    private readonly long _startedAt = table.Local.Time.GetTimestamp();
    private readonly SqliteBytes _bytes = new(table.Database);
    private readonly RowChecker<T> _checker = new(table, refresher.Progress.Position);
    private bool _hasApplied;
    private long? _noticedErasure;
    private bool _hasFeed;

    /// <summary>The erasure that the running pass over the erased keys will have followed, and its next page.</summary>
    private (long Erasure, string From)? _erasurePass;

    private RunState _state = new(refresher.Progress.RetryRequest);

    public override IReadOnlyList<ParkedStream> Parked => [.. refresher.Parked.ByKey.Values.Select(each => each.Stream)];

    public override TimeSpan UntilNextStep => Next.At - Now;

    private TimeSpan Now => table.Local.Time.GetElapsedTime(_startedAt);

    private bool HasErasures => _erasurePass is not null || _noticedErasure != Progress.Erasure;

    private (TableStep Step, TimeSpan At) Next => TableMachine.Next(_state, Progress, HasErasures, Now);

    public override void Notice(ProjectionProgress stored, TopicEnd end)
    {
        _hasFeed = end.HasFeed;
        if (end.LastErasure != _noticedErasure)
        {
            _noticedErasure = end.LastErasure;
            refresher.Loads.Distrust(end.LastOffset);
        }

        _state = TableMachine.AfterPoll(_state, stored);
    }

    public override async Task<bool> ApplyAsync(IReadOnlyList<Event> events, CancellationToken cancellation)
    {
        // The earlier run may have ended at a batch that fails again, as at the limit of parked streams. Erasures must not wait for it.
        while (!_hasApplied && HasErasures)
        {
            if (!await FollowErasuresAsync(cancellation))
            {
                return false;
            }
        }

        _hasApplied = true;
        var keys = await FindBehindAsync(events, cancellation);
        var due = refresher.Parked.DueAt(events[^1].Offset);
        return await RefreshAsync(new([.. keys.Union(due)], Progress.After(events[^1])) { Events = events }, cancellation);
    }

    public override async Task ReleaseAsync()
    {
        await refresher.Session.CloseAsync();
        await _bytes.TruncateLogAsync(Progress.Erasure);
    }

    public override Task<bool> StepAsync(CancellationToken cancellation) => Next.Step switch
    {
        TableStep.RetryParked => RetryAsync(Progress, cancellation),
        TableStep.FollowErasures => FollowErasuresAsync(cancellation),
        var step => CheckAsync(step, cancellation),
    };

    /// <summary>The keys whose rows lack one of these events. No row has an event after the last load, so those need no query.</summary>
    private async Task<List<string>> FindBehindAsync(IReadOnlyList<Event> events, CancellationToken cancellation)
    {
        var keyed = events.Where(each => each.Key.Length > 0).ToList();
        var behind = keyed.Where(each => each.Offset > refresher.Loads.LoadedThrough).Select(each => each.Key).ToHashSet();
        var uncertain = keyed.FindAll(each => !behind.Contains(each.Key));
        if (uncertain.Count > 0)
        {
            var present = await table.UseRowsAsync(rows => rows.FindAsync(uncertain.Select(each => each.Key), cancellation));
            var lacking = uncertain.Where(each => each.Offset > (present.GetValueOrDefault(each.Key)?.Offset ?? 0));
            behind.UnionWith(lacking.Select(each => each.Key));
        }

        return [.. behind];
    }

    /// <summary>The end of an erasure or a check retries too, because it may have removed the cause.</summary>
    private Task<bool> RetryAsync(ProjectionProgress after, CancellationToken cancellation)
    {
        (_state, var isAtRest) = TableMachine.BeforeRetry(_state, Progress, Now);

        // Of two streams that want one unique value, only the one whose old row has it can succeed, and only if it goes first.
        var keys = refresher.Parked.ByKey.Keys;
        return RefreshAsync(new([.. _state.Retries % 2 == 0 ? keys : keys.Reverse()], after) { IsAtRest = isAtRest }, cancellation);
    }

    private async Task<bool> FollowErasuresAsync(CancellationToken cancellation)
    {
        if (_erasurePass is null && await table.IsErasureUndoneAsync(Progress, cancellation))
        {
            // The next takeover begins the check.
            return false;
        }

        var (erasure, from) = _erasurePass ?? (_noticedErasure!.Value, "");

        // The deletion of a topic counts as an erasure too, but lists no keys.
        var first = from.Length == 0 ? await table.Source.FirstOffsetAsync(cancellation) : 1;
        if (first > 1 && await table.UseRowsAsync(rows => rows.FindBeforeAsync(first, MaxStepRows, cancellation)) is [_, ..] deleted)
        {
            return await RefreshAsync(new(deleted, Progress) { AreErased = true }, cancellation);
        }

        var followed = _hasFeed ? Progress.Erasure : null;
        var page = await table.Erasures.ReadSinceAsync(followed, from, MaxStepRows, cancellation);
        var keys = await table.UseRowsAsync(rows => rows.FindErasedAsync(page.Streams, cancellation));
        if (keys.Count > 0 && !await RefreshAsync(new(keys, Progress) { AreErased = true }, cancellation))
        {
            return false;
        }

        _erasurePass = page.Next is { } next ? (erasure, next) : null;
        if (_erasurePass is not null)
        {
            return true;
        }

        // The last erasure can also be another topic's, or this one's deletion.
        var isListed = _hasFeed && await table.Erasures.HasAsync(erasure, cancellation);
        var listed = isListed ? erasure : Progress.ListedErasure;
        return await RetryAsync(Progress with { Erasure = erasure, ListedErasure = listed }, cancellation);
    }

    private async Task<bool> CheckAsync(TableStep step, CancellationToken cancellation)
    {
        var startedAt = Now;
        var check = Progress.Check! with { Step = Guid.NewGuid() };
        var (keys, next) = step == TableStep.Sample
            ? (await _checker.DrawAsync(_state.SampledPlaces, cancellation), check)
            : await _checker.NextAsync(check, _state.StepRows, cancellation);
        if (next is null)
        {
            return await RetryAsync(Progress with { Check = null }, cancellation);
        }

        var refresh = new Refresh(keys, Progress) { Judge = hasWrongRow => TableMachine.Judge(_state, next, hasWrongRow) };
        var isOwner = await RefreshAsync(refresh, cancellation);
        var isHurried = next.IsUrgent || table.Local.IsCheckAwaited;
        _state = TableMachine.AfterCheck(_state, step, refresher.RightStreams, isHurried, Now - startedAt, Now);
        return isOwner;
    }

    private async Task<bool> RefreshAsync(Refresh refresh, CancellationToken cancellation)
    {
        if (!await refresher.RefreshAsync(refresh, cancellation))
        {
            return false;
        }

        _state = TableMachine.AfterCommit(_state, Progress, refresher.Progress, Now);
        Progress = refresher.Progress;
        return true;
    }
}
