using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>The queries of an outbox. It keeps no cursor, so it also finds a row that commits after one with a higher ID.</summary>
internal sealed class OutboxTable(Database database)
{
    public async Task<Guid> GetIdentityAsync(CancellationToken cancellation)
    {
        var added = new OutboxIdentityRow { Id = 1, Identity = Guid.NewGuid() };
        return (await database.GetOrAddAsync(rows => rows, added, cancellation).ConfigureAwait(false)).Identity;
    }

    public Task<List<OutboxRow>> ReadSendableAsync(int limit, CancellationToken cancellation) =>
        database.UseAsync(db => Sendable(db).OrderBy(row => row.Id).Take(limit).ToListAsync(cancellation));

    public Task<long?> GetLastSendableIdAsync(CancellationToken cancellation) =>
        database.UseAsync(db => Sendable(db).MaxAsync(row => (long?)row.Id, cancellation));

    public Task<bool> HasSendableAsync(long upToId, CancellationToken cancellation) =>
        database.UseAsync(db => Sendable(db).AnyAsync(row => row.Id <= upToId, cancellation));

    public Task DeleteAsync(BatchMarker sent, CancellationToken cancellation) =>
        database.UseAsync(db => RowsOf(db, sent).ExecuteDeleteAsync(cancellation));

    /// <summary>Whether the batch's own rows still exist, and not other rows with the same IDs.</summary>
    public Task<bool> ContainsAsync(BatchMarker sent, CancellationToken cancellation) => database.UseAsync(async db =>
        await RowsOf(db, sent).Select(row => row.Nonce).ToListAsync(cancellation).ConfigureAwait(false) is { Count: > 0 } nonces
        && BatchMarker.ChecksumOf(nonces) == sent.Checksum);

    public Task ParkAsync(long id, string error, CancellationToken cancellation) => database.UseAsync(db => db.Set<OutboxRow>()
        .Where(row => row.Id == id && row.State == MessageState.Pending)
        .ExecuteUpdateAsync(
            set => set.SetProperty(row => row.State, MessageState.Parked).SetProperty(row => row.Error, error), cancellation));

    public Task<int> UnparkAsync(long id, MessageState state, CancellationToken cancellation) => database.UseAsync(db =>
        Parked(db).Where(row => row.Id == id).ExecuteUpdateAsync(set => set.SetProperty(row => row.State, state), cancellation));

    public Task<int> CountParkedAsync(CancellationToken cancellation) => database.UseAsync(db => Parked(db).CountAsync(cancellation));

    public Task<List<OutboxRow>> ReadParkedAsync(long afterId, int limit, CancellationToken cancellation) =>
        database.UseAsync(db => Parked(db).Where(row => row.Id > afterId).OrderBy(row => row.Id).Take(limit).ToListAsync(cancellation));

    private static IQueryable<OutboxRow> Parked(DbContext db) =>
        db.Set<OutboxRow>().AsNoTracking().Where(row => row.State == MessageState.Parked);

    private static IQueryable<OutboxRow> Sendable(DbContext db)
    {
        var parked = Parked(db);
        return db.Set<OutboxRow>().AsNoTracking().Where(row =>
            row.State != MessageState.Parked && !parked.Any(other => other.Lane != null && other.Lane == row.Lane && other.Id < row.Id));
    }

    private static IQueryable<OutboxRow> RowsOf(DbContext db, BatchMarker marker)
    {
        if (marker.Runs is [var only])
        {
            var (first, end) = (only.First, only.First + only.Count);
            return db.Set<OutboxRow>().Where(row => row.Id >= first && row.Id < end);
        }

        var ids = marker.Runs.SelectMany(run => Enumerable.Range(0, run.Count).Select(index => run.First + index)).ToList();
        return db.Set<OutboxRow>().Where(row => ids.Contains(row.Id));
    }
}
