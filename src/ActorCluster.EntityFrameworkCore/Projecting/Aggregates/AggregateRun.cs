using ActorCluster.Client;
using ActorCluster.Client.Values;
using ActorCluster.EntityFrameworkCore.Tables;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>
/// Decides which rows of a table are outdated: those of new events, of parked streams, of erasures and of a check. The
/// <see cref="RowRefresher{T}"/> then treats them all alike, so a row never depends on an earlier row.
/// </summary>
internal sealed class AggregateRun<T>(AggregateTable<T> table, RowRefresher<T> refresher) : ProjectionRun(refresher.Progress)
    where T : class
{
    private const int MinStepRows = 16;
    private const int MaxStepRows = 1000;

    /// <summary>A check goes by the keys' hashes, so its first rows are a random sample.</summary>
    private const int SampleRows = 2000;

    /// <summary>New events wait for a step, so its size adapts to take about this long.</summary>
    private static readonly TimeSpan StepTime = TimeSpan.FromMilliseconds(100);

    /// <summary>A step seems very long if a test has skipped time during it.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

    private static readonly Backoff RetryPauses = Backoff.OfMilliseconds(1000, 60_000);

    private readonly long _startedAt = table.Local.Time.GetTimestamp();
    private readonly SqliteBytes _bytes = new(table.Database);
    private readonly RowChecker<T> _checker = new(table, refresher.Progress.Position);
    private bool _hasApplied;
    private long? _noticedErasure;
    private bool _hasFeed;

    /// <summary>The erasure that the running pass over the erased keys will have followed, and its next page.</summary>
    private (long Erasure, string From)? _erasurePass;

    private TimeSpan _checkAt;
    private int _stepRows = MinStepRows;
    private long _checkedRows;
    private TimeSpan _retryAt;
    private int _retries;
    private long? _retriedAtPosition;
    private Guid _retryRequest = refresher.Progress.RetryRequest;

    public override IReadOnlyList<ParkedStream> Parked => [.. refresher.Parked.ByKey.Values.Select(each => each.Stream)];

    public override TimeSpan UntilNextStep => HasErasures ? TimeSpan.Zero : UntilRetry < UntilCheck ? UntilRetry : UntilCheck;

    private TimeSpan Now => table.Local.Time.GetElapsedTime(_startedAt);

    private bool HasErasures => _erasurePass is not null || _noticedErasure != Progress.Erasure;

    private TimeSpan UntilRetry => refresher.Parked.ByKey.IsEmpty ? TimeSpan.MaxValue : _retryAt - Now;

    private TimeSpan UntilCheck => Progress.Check is null ? TimeSpan.MaxValue : _checkAt - Now;

    public override void Notice(ProjectionProgress stored, TopicEnd end)
    {
        _hasFeed = end.HasFeed;
        if (end.LastErasure != _noticedErasure)
        {
            _noticedErasure = end.LastErasure;
            refresher.Loads.Distrust(end.LastOffset);
        }

        if (stored.RetryRequest != _retryRequest)
        {
            _retryRequest = stored.RetryRequest;
            _retryAt = TimeSpan.Zero;
        }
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

    /// <summary>Parked streams come first: after a fix, they make room below the limit.</summary>
    public override Task<bool> StepAsync(CancellationToken cancellation) =>
        UntilRetry <= TimeSpan.Zero ? RetryAsync(Progress, cancellation)
        : HasErasures ? FollowErasuresAsync(cancellation)
        : CheckAsync(cancellation);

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
        var isTimed = UntilRetry <= TimeSpan.Zero;
        var isAtRest = isTimed && _retriedAtPosition == Progress.Position;
        if (isTimed)
        {
            _retriedAtPosition = Progress.Position;
            _retryAt = Now + RetryPauses.After(++_retries);
        }

        // Of two streams that want one unique value, only the one whose old row has it can succeed, and only if it goes first.
        var keys = refresher.Parked.ByKey.Keys;
        return RefreshAsync(new([.. _retries % 2 == 0 ? keys : keys.Reverse()], after) { IsAtRest = isAtRest }, cancellation);
    }

    private async Task<bool> FollowErasuresAsync(CancellationToken cancellation)
    {
        var (erasure, from) = _erasurePass ?? (_noticedErasure!.Value, "");

        // The deletion of a topic counts as an erasure too, but lists no keys.
        var first = from.Length == 0 ? await table.FirstOffsetAsync(cancellation) : 1;
        if (first > 1 && await table.UseRowsAsync(rows => rows.FindBeforeAsync(first, MaxStepRows, cancellation)) is [_, ..] deleted)
        {
            return await RefreshAsync(new(deleted, Progress) { AreErased = true }, cancellation);
        }

        var followed = _hasFeed ? Progress.Erasure : null;
        var page = await new ErasureList(table.Calls, table.Topic).ReadSinceAsync(followed, from, MaxStepRows, cancellation);
        var keys = await table.UseRowsAsync(rows => rows.FindErasedAsync(page.Streams, cancellation));
        if (keys.Count > 0 && !await RefreshAsync(new(keys, Progress) { AreErased = true }, cancellation))
        {
            return false;
        }

        _erasurePass = page.Next is { } next ? (erasure, next) : null;
        return _erasurePass is not null || await RetryAsync(Progress with { Erasure = erasure }, cancellation);
    }

    private async Task<bool> CheckAsync(CancellationToken cancellation)
    {
        var startedAt = Now;
        var (keys, next) = await _checker.NextAsync(WithFinding(Progress.Check!), _stepRows, cancellation);
        var after = Progress with { Check = next };
        if (next is null)
        {
            return await RetryAsync(after, cancellation);
        }

        var isOwner = await RefreshAsync(new(keys, after), cancellation);
        _checkedRows += keys.Count;
        var took = Now - startedAt;
        _stepRows = Math.Clamp(took > 2 * StepTime ? _stepRows / 2 : took < StepTime ? 2 * _stepRows : _stepRows, MinStepRows, MaxStepRows);

        // A routine check leaves half of the time to the application.
        _checkAt = next.IsUrgent || table.Local.IsCheckAwaited ? TimeSpan.Zero : Now + (took < LongestPause ? took : LongestPause);
        return isOwner;
    }

    private RowCheck WithFinding(RowCheck check) => check switch
    {
        _ when refresher.HasFoundWrongRow => check with { Finding = CheckFinding.WrongRow },
        { Finding: CheckFinding.None } when _checkedRows >= SampleRows => check with { Finding = CheckFinding.RightSample },
        _ => check,
    };

    private async Task<bool> RefreshAsync(Refresh refresh, CancellationToken cancellation)
    {
        if (!await refresher.RefreshAsync(refresh, cancellation))
        {
            return false;
        }

        if (refresher.Progress.Parked > Progress.Parked)
        {
            var soon = Now + RetryPauses.First;
            _retryAt = Progress.Parked > 0 && _retryAt < soon ? _retryAt : soon;
            _retries = 0;
        }

        Progress = refresher.Progress;
        return true;
    }
}
