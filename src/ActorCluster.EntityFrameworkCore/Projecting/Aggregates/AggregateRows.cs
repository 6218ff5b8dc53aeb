using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>Where a row comes from.</summary>
internal sealed record RowSource(string Key, long Version, long Offset);

/// <summary>
/// The statements on an aggregate's table, for the rows of the current space. Only a check reads a member's column, which an earlier
/// version of the class may have written. They find a row by its key's hash, because a database may refuse a key or take two for equal.
/// </summary>
internal sealed class AggregateRows<T>(DbContext db)
    where T : class
{
    private const long Stale = 0;
    private const long Parked = -1;

    private IQueryable<T> All
    {
        get
        {
            RowWrites.Allow(db);
            var space = SpaceScope.Current;
            var column = SpaceColumn.NameIn(db.TypeOf<T>());
            return column is null ? db.Rows<T>() : db.Rows<T>().Where(row => EF.Property<string>(row, column) == space);
        }
    }

    public IQueryable<T> WithHash(string? hash) => All.Where(row => EF.Property<string>(row, AggregateModel.KeyHash) == hash);

    public async Task<Dictionary<string, RowSource>> FindAsync(IEnumerable<string> keys, CancellationToken cancellation)
    {
        var rows = await SourcesOf(keys.Select(ErasureList.HashOf)).ToListAsync(cancellation).ConfigureAwait(false);
        return rows.ToDictionary(row => row.Key);
    }

    /// <summary>The stored objects with their owned members, by key and version.</summary>
    public Task<Dictionary<(string Key, long Version), T>> LoadAsync(IEnumerable<string> keys, CancellationToken cancellation) =>
        WithHashes(keys.Select(ErasureList.HashOf)).AsSingleQuery()
            .Select(row => new
            {
                Key = EF.Property<string>(row, AggregateModel.Key),
                Version = EF.Property<long>(row, AggregateModel.Version),
                State = row,
            })
            .ToDictionaryAsync(each => (each.Key, each.Version), each => each.State, cancellation);

    /// <summary>The keys whose rows are from before their erasure.</summary>
    public async Task<List<string>> FindErasedAsync(IReadOnlyList<ErasedStream> erased, CancellationToken cancellation)
    {
        var versions = erased.ToDictionary(each => each.KeyHash, each => each.Version);
        var rows = await SourcesOf(versions.Keys).ToListAsync(cancellation);
        return [.. rows.Where(row => row.Version < versions[ErasureList.HashOf(row.Key)]).Select(row => row.Key)];
    }

    /// <summary>The keys whose rows were written before the topic's first event, and so before the topic was deleted.</summary>
    public Task<List<string>> FindBeforeAsync(long firstOffset, int limit, CancellationToken cancellation) => All
        .Where(row => EF.Property<long>(row, AggregateModel.Offset) > Stale && EF.Property<long>(row, AggregateModel.Offset) < firstOffset)
        .OrderBy(row => EF.Property<long>(row, AggregateModel.Offset))
        .Select(row => EF.Property<string>(row, AggregateModel.Key))
        .Take(limit).ToListAsync(cancellation);

    public Task<List<string>> FindStaleAsync(int limit, CancellationToken cancellation) => All
        .Where(row => EF.Property<long>(row, AggregateModel.Offset) == Stale)
        .OrderBy(row => EF.Property<long>(row, AggregateModel.Offset))
        .Select(row => EF.Property<string>(row, AggregateModel.Key))
        .Take(limit).ToListAsync(cancellation);

    /// <summary>Keys in the order of their hashes.</summary>
    /// <param name="fromHash">The first hash; null for the lowest.</param>
    /// <param name="limit">The size of the page.</param>
    /// <param name="cancellation">Gives up.</param>
    public Task<List<string>> ListAsync(string? fromHash, int limit, CancellationToken cancellation)
    {
        var rows = fromHash is null ? All : All.Where(row => EF.Property<string>(row, AggregateModel.KeyHash).CompareTo(fromHash) >= 0);
        return rows.OrderBy(row => EF.Property<string>(row, AggregateModel.KeyHash))
            .Select(row => EF.Property<string>(row, AggregateModel.Key)).Take(limit).ToListAsync(cancellation);
    }

    /// <summary>Returns no row, but fails if the table lacks a column.</summary>
    public Task RequireColumnsAsync(CancellationToken cancellation) => WithHash("").ToListAsync(cancellation);

    public Task<int> MarkStaleAsync(long afterOffset, CancellationToken cancellation) =>
        MarkAsync(All.Where(row => EF.Property<long>(row, AggregateModel.Offset) > afterOffset), Stale, cancellation);

    public Task<int> CountAfterAsync(long offset, CancellationToken cancellation) =>
        All.CountAsync(row => EF.Property<long>(row, AggregateModel.Offset) > offset, cancellation);

    /// <summary>The next successful load then replaces the row, whatever it holds.</summary>
    public Task MarkParkedAsync(IEnumerable<string> keys, CancellationToken cancellation) =>
        MarkAsync(WithHashes(keys.Select(ErasureList.HashOf)), Parked, cancellation);

    public Task DeleteAllAsync(CancellationToken cancellation) => All.ExecuteDeleteAsync(cancellation);

    public Task DeleteAsync(List<string> keys, CancellationToken cancellation) => keys.Count == 0
        ? Task.CompletedTask
        : WhereIn(WithHashes(keys.Select(ErasureList.HashOf)), AggregateModel.Key, keys).ExecuteDeleteAsync(cancellation);

    /// <summary>EF Core and the application's interceptors may write into the states, so no other caller may have them.</summary>
    public async Task InsertBySaveAsync(List<StreamRow> rows, CancellationToken cancellation)
    {
        RowWrites.Allow(db);
        db.ChangeTracker.Clear();
        foreach (var row in rows)
        {
            var entry = db.Entry(row.State!);
            if (entry.State != EntityState.Detached)
            {
                // Immutable aggregates can share an object, such as a static Empty.
                await db.SaveChangesAsync(cancellation);
                db.ChangeTracker.Clear();
                entry = db.Entry(row.State!);
            }

            entry.Property(AggregateModel.Key).CurrentValue = row.Key;
            entry.Property(AggregateModel.KeyHash).CurrentValue = row.Hash;
            entry.Property(AggregateModel.Version).CurrentValue = row.Version;
            entry.Property(AggregateModel.Offset).CurrentValue = row.Offset;
            foreach (var (instant, read) in TimeColumns.ReadersOf(entry.Metadata))
            {
                entry.Property(instant).CurrentValue = read(row.State);
            }

            db.Add(row.State!);
        }

        await db.SaveChangesAsync(cancellation);
    }

    private static Task<int> MarkAsync(IQueryable<T> rows, long mark, CancellationToken cancellation) =>
        rows.ExecuteUpdateAsync(set => set.SetProperty(row => EF.Property<long>(row, AggregateModel.Offset), mark), cancellation);

    private IQueryable<T> WithHashes(IEnumerable<string> hashes) => WhereIn(All, AggregateModel.KeyHash, [.. hashes.Distinct()]);

    /// <summary>SQLite gets the list as one parameter, because the time to bind a parameter grows with their number.</summary>
    private IQueryable<T> WhereIn(IQueryable<T> rows, string column, List<string> values) => Providers.IsSqlite(db)
        ? rows.Where(row => EF.Parameter(values).Contains(EF.Property<string>(row, column)))
        : rows.Where(row => values.Contains(EF.Property<string>(row, column)));

    private IQueryable<RowSource> SourcesOf(IEnumerable<string> hashes) => WithHashes(hashes).Select(row => new RowSource(
        EF.Property<string>(row, AggregateModel.Key),
        EF.Property<long>(row, AggregateModel.Version),
        EF.Property<long>(row, AggregateModel.Offset)));
}
