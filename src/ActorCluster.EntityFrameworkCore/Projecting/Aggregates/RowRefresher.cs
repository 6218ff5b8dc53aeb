using ActorCluster.Client;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>Some outdated rows, and the progress that the table has made once they are written.</summary>
internal sealed record Refresh(List<string> Keys, ProjectionProgress After)
{
    public long StartedAt { get; } = UpdateStamp.Now();

    /// <summary>The batch that has outdated the rows; null for background work.</summary>
    public IReadOnlyList<Event>? Events { get; init; }

    /// <summary>Gives the check to store, by whether a row was wrong; null unless this is a step of a check.</summary>
    public Func<bool, RowCheck>? Judge { get; init; }

    /// <summary>Whether the old rows hold erased data, and must go even if their streams cannot be loaded or stored.</summary>
    public bool AreErased { get; init; }

    /// <summary>Whether the position has stopped, so that an undecided failure can expect no further events.</summary>
    public bool IsAtRest { get; init; }
}

/// <summary>
/// The one way in which a table's rows change: it folds some streams, and commits their rows together with the table's progress. A stream
/// that cannot be folded or stored is parked, and keeps its old row. Loads happen outside the database's transactions.
/// </summary>
internal sealed class RowRefresher<T>(AggregateTable<T> table, RowWriter<T> writer, ProjectionProgress progress, ParkedSet parked)
    where T : class
{
    private readonly RowComparison<T> _comparison = new();

    public WriteSession Session { get; } = new(table.Database, isReusable: !writer.UsesSaveChanges);

    public StreamLoads<T> Loads { get; } = new(table, mayShareStates: !writer.UsesSaveChanges);

    public ProjectionProgress Progress { get; private set; } = progress;

    public ParkedSet Parked { get; private set; } = parked;

    /// <summary>How many streams the last step of a check has found right.</summary>
    public int RightStreams { get; private set; }

    /// <returns>False if the owner is fenced, or the table was emptied.</returns>
    public async Task<bool> RefreshAsync(Refresh refresh, CancellationToken cancellation)
    {
        var load = await Loads.LoadAsync(refresh.Keys, refresh.Events, cancellation);
        try
        {
            var whole = new Attempt(refresh, load, Refused: [], TriesEachRow: false);
            return await CommitAsync(refresh.Judge is null ? whole : await CompareAsync(whole, cancellation), cancellation);
        }
        catch (Exception cause) when (refresh.Keys.Count > 0 && !cancellation.IsCancellationRequested)
        {
            table.Log.LogDebug(cause, "A batch of {Table} has failed, and its rows are tried one by one", table.Name);
        }

        // A folded batch does not tell how far the topic has come, which decides whether a conflict can still pass.
        load = await Loads.LoadAsync(refresh.Keys, events: null, cancellation);
        var attempt = new Attempt(refresh, load, Refused: [], TriesEachRow: true) { HasWrongRow = true };
        while (true)
        {
            // A refused stream gets its old row back, and that can be in the way of a further one.
            var known = attempt.Refused.Count;
            var isCommitted = await CommitAsync(attempt, cancellation);
            if (attempt.Refused.Count == known)
            {
                return isCommitted;
            }
        }
    }

    /// <summary>No other instance writes between this and the commit, unless that is fenced.</summary>
    private async Task<Attempt> CompareAsync(Attempt attempt, CancellationToken cancellation)
    {
        var expected = StreamRow.AllIn(attempt.Load);
        var compared = expected.Count == 0 ? [] : await table.Database.UseAsync(db => _comparison.CompareAsync(db, expected, cancellation));
        var right = compared.Where(each => each.Match == RowMatch.Same).Select(each => each.Expected.Key).ToHashSet();
        RightStreams = right.Count;

        // The application's own code in a save may write more than the state, so it gets every row.
        return attempt with { Unchanged = writer.UsesSaveChanges ? [] : right, HasWrongRow = compared.Exists(IsWrong) };

        bool IsWrong(RowDifference each) => each.Match is RowMatch.Changed or RowMatch.Surplus or RowMatch.Uncompared
            || (each.Match is RowMatch.Missing or RowMatch.OtherVersion && each.Expected.Offset <= Progress.Position);
    }

    private async Task<bool> CommitAsync(Attempt attempt, CancellationToken cancellation)
    {
        var (refresh, load, refused, _) = attempt;
        List<RowFailure> failures =
        [
            .. load.Rows.Where(row => row.Failure is not null).Select(row => RowFailure.OfLoad(row.Key, row.Failure!)),
            .. refused.Select(each => RowFailure.OfStore(each.Key, each.Value, Loads.LoadedThrough)),
        ];
        var parked = Parked.After(refresh.Keys, failures, refresh.IsAtRest ? long.MaxValue : refresh.After.Position);
        if (!refresh.AreErased)
        {
            parked.RequireLimit(Parked);
        }

        var after = refresh.After with { Parked = parked.ByKey.Count, UndecidedThrough = parked.UndecidedThrough };
        after = refresh.Judge is { } judge ? after with { Check = judge(attempt.HasWrongRow) } : after;
        after = Loads.DeletedThrough > after.Position ? after with { DeletedThrough = Loads.DeletedThrough } : after;
        var rows = load.Rows.Where(row => refresh.AreErased || !HasFailed(row))
            .Select(row => new StreamRow(row.Key, row.Version, load.Offset, HasFailed(row) ? null : row.State)).ToList();
        if (!await InTransactionAsync(WriteAsync, after, cancellation))
        {
            return false;
        }

        LogNewlyParked(parked);
        Progress = after;
        Parked = parked;
        if (refresh.Events is not null)
        {
            table.Local.Rows.Add(rows.Select(row => (row.Key, row.Version)), refresh.StartedAt);
        }

        return true;

        bool HasFailed(LoadedRow<T> row) => row.Failure is not null || refused.ContainsKey(row.Key);

        async Task<bool> WriteAsync(DbContext db)
        {
            if (!await table.MoveAsync(db, Progress, after, cancellation) || !await WriteRowsAsync(db, attempt, rows, cancellation))
            {
                return false;
            }

            await SaveParkedAsync(db, parked, failures, cancellation);
            after = after with { Witness = await ChooseWitnessAsync(db, rows, cancellation) };
            await table.Markers.SaveAsync(db, Progress, after, cancellation);
            return true;
        }
    }

    private Task<bool> InTransactionAsync(Func<DbContext, Task<bool>> write, ProjectionProgress after, CancellationToken cancellation) =>
        Session.RunAsync(db =>
        {
            Func<Task<bool>>? isIntact = writer.UsesSaveChanges ? () => table.IsAtAsync(db, after, cancellation) : null;
            return SingleAttempt.InTransactionAsync(db, "the rows", () => write(db), isIntact, cancellation);
        }, cancellation);

    private async Task<bool> WriteRowsAsync(DbContext db, Attempt attempt, List<StreamRow> rows, CancellationToken cancellation)
    {
        // A new row for the witness would hide that the table was emptied.
        if (rows.Exists(row => row.Hash == Progress.Witness)
            && !await new AggregateRows<T>(db).WithHash(Progress.Witness).AnyAsync(cancellation))
        {
            return false;
        }

        if (!attempt.TriesEachRow)
        {
            await writer.WriteAsync(db, rows.FindAll(row => !attempt.Unchanged.Contains(row.Key)), cancellation);
            return true;
        }

        var refusals = await writer.WriteEachAsync(db, rows, cancellation);
        foreach (var (key, refusal) in refusals)
        {
            attempt.Refused[key] = refusal;
        }

        return refusals.Count == 0;
    }

    private async Task SaveParkedAsync(DbContext db, ParkedSet parked, List<RowFailure> failures, CancellationToken cancellation)
    {
        if (ReferenceEquals(parked, Parked))
        {
            return;
        }

        await table.ParkedRows.RemoveAsync(db, Parked.Except(parked).Select(each => each.Key), cancellation);
        foreach (var stream in parked.Except(Parked))
        {
            await table.ParkedRows.AddAsync(db, stream, cancellation);
        }

        if (failures.Count > 0)
        {
            await new AggregateRows<T>(db).MarkParkedAsync(failures.Select(each => each.Stream.Key), cancellation);
        }
    }

    private async Task<string?> ChooseWitnessAsync(DbContext db, List<StreamRow> written, CancellationToken cancellation)
    {
        if (Progress.Witness is { } witness && !written.Exists(row => row.State is null && row.Hash == witness))
        {
            return witness;
        }

        var first = await new AggregateRows<T>(db).ListAsync(fromHash: null, limit: 1, cancellation);
        return first is [var key] ? ErasureList.HashOf(key) : null;
    }

    private void LogNewlyParked(ParkedSet parked)
    {
        foreach (var stream in ReferenceEquals(parked, Parked) ? [] : parked.Decided().Except(Parked.Decided()))
        {
            table.Log.LogError("{Table} has parked a stream, and will retry it: {Reason}", table.Name, stream.Describe(table.Topic));
        }
    }

    /// <param name="Refresh">The work.</param>
    /// <param name="Load">Its streams.</param>
    /// <param name="Refused">Collects the rows that the database has refused.</param>
    /// <param name="TriesEachRow">Whether the batch has failed as a whole.</param>
    private sealed record Attempt(Refresh Refresh, TableLoad<T> Load, Dictionary<string, Exception> Refused, bool TriesEachRow)
    {
        /// <summary>The streams whose rows need no write.</summary>
        public HashSet<string> Unchanged { get; init; } = [];

        public bool HasWrongRow { get; init; }
    }
}
