using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>The queries of an outbox. It keeps no cursor, so it also finds a row that commits after one with a higher ID.</summary>
internal sealed class OutboxTable(Database database)
{
    /// <summary>Limits the queries to the rows of one space.</summary>
    public string? Space { get; init; }

    /// <summary>Leaves out the rows that name a space, because other relays send them.</summary>
    public bool SkipsSpaces { get; init; }

    /// <summary>The spaces that have rows to send, also behind a parked row, which may be an earlier tenant's.</summary>
    public Task<List<string>> ReadSpacesAsync(CancellationToken cancellation) => database.UseAsync(async db =>
    {
        var targets = await Unparked(db).Select(row => row.Target).Distinct().ToListAsync(cancellation);
        return targets.Select(PackedRows.SpaceOf).OfType<string>().ToList();
    });

    public Task<int> DeleteAllAsync(CancellationToken cancellation) => database.UseAsync(db => Own(db).ExecuteDeleteAsync(cancellation));

    public async Task<Guid> GetIdentityAsync(CancellationToken cancellation)
    {
        var added = new OutboxIdentityRow { Id = 1, Identity = Guid.NewGuid() };
        return (await database.GetOrAddAsync(rows => rows, added, cancellation).ConfigureAwait(false)).Identity;
    }

    /// <summary>The next rows as they are stored, in the order in which they are sent.</summary>
    /// <param name="limit">The most rows.</param>
    /// <param name="sent">The previous batch. It spares the search for the beginning of a save that continues from there.</param>
    /// <param name="cancellation">Cancels the queries.</param>
    public Task<List<OutboxRow>> ReadSendableAsync(int limit, IReadOnlyList<OutboxRow> sent, CancellationToken cancellation) =>
        database.UseAsync(async db =>
        {
            var page = await Sendable(db).OrderBy(row => row.Id).Take(limit).ToListAsync(cancellation);
            var rows = page.Count == limit && SaveOrder.TimesOfGaps(page, sent) is [_, ..] times
                ? await CloseGapsAsync(db, page, times, cancellation)
                : SaveOrder.Arrange(page, []);
            if (Space is null && rows.Select(row => PackedRows.SpaceOf(row.Target)).OfType<string>().FirstOrDefault() is { } other)
            {
                throw new InvalidOperationException($"a message is for space '{other}', but this instance's AddOutbox names no spaces");
            }

            return rows;
        });

    public Task<long?> GetLastSendableIdAsync(CancellationToken cancellation) =>
        database.UseAsync(db => Sendable(db).MaxAsync(row => (long?)row.Id, cancellation));

    public Task<bool> HasSendableAsync(long upToId, CancellationToken cancellation) =>
        database.UseAsync(db => Sendable(db).AnyAsync(row => row.Id <= upToId, cancellation));

    public Task<bool> HasUnparkedAsync(CancellationToken cancellation) => database.UseAsync(db => Unparked(db).AnyAsync(cancellation));

    public Task DeleteAsync(BatchMarker sent, CancellationToken cancellation) =>
        database.UseAsync(db => RowsOf(db, sent).ExecuteDeleteAsync(cancellation));

    /// <summary>Whether the batch's own rows still exist, and not other rows with the same IDs.</summary>
    public Task<bool> ContainsAsync(BatchMarker sent, CancellationToken cancellation) => database.UseAsync(async db =>
        await RowsOf(db, sent).Select(row => row.Nonce).ToListAsync(cancellation).ConfigureAwait(false) is { Count: > 0 } nonces
        && BatchMarker.ChecksumOf(nonces) == sent.Checksum);

    public Task ParkAsync(long id, string error, CancellationToken cancellation) => database.UseAsync(db =>
    {
        var stored = TextColumn.Of<OutboxRow>(db, nameof(OutboxRow.Error)).Shorten(error);
        return db.Rows<OutboxRow>().Where(row => row.Id == id && row.State == MessageState.Pending).ExecuteUpdateAsync(
            set => set.SetProperty(row => row.State, MessageState.Parked).SetProperty(row => row.Error, stored), cancellation);
    });

    public Task<int> UnparkAsync(long id, MessageState state, CancellationToken cancellation) => database.UseAsync(db =>
        Parked(db).Where(row => row.Id == id).ExecuteUpdateAsync(set => set.SetProperty(row => row.State, state), cancellation));

    public Task<int> CountParkedAsync(CancellationToken cancellation) => database.UseAsync(db => Parked(db).CountAsync(cancellation));

    /// <summary>The rows as they are stored, which may be packed.</summary>
    public Task<List<OutboxRow>> ReadParkedAsync(long afterId, int limit, CancellationToken cancellation) =>
        database.UseAsync(db => Parked(db).Where(row => row.Id > afterId).OrderBy(row => row.Id).Take(limit).ToListAsync(cancellation));

    /// <summary>Exchanges rows of the page for the earlier messages of their saves. It reads the data only of those.</summary>
    private async Task<List<OutboxRow>> CloseGapsAsync(
        DbContext db, List<OutboxRow> page, List<long> times, CancellationToken cancellation)
    {
        var lastId = page[^1].Id;
        var later = await Sendable(db).Where(row => row.Id > lastId && times.Contains(row.CreatedAtUnixMs))
            .Select(row => new OutboxRow { Id = row.Id, Nonce = row.Nonce, CreatedAtUnixMs = row.CreatedAtUnixMs })
            .ToListAsync(cancellation);
        var arranged = SaveOrder.Arrange(page, later);
        var ids = arranged.Select(row => row.Id).Where(id => id > lastId).ToList();
        var moved = await Sendable(db).Where(row => ids.Contains(row.Id)).ToListAsync(cancellation);
        var whole = page.Concat(moved).ToDictionary(row => row.Id);

        // A row is missing if another relay has sent or parked it meanwhile. Rows behind it must not overtake it.
        return [.. arranged.TakeWhile(row => whole.ContainsKey(row.Id)).Select(row => whole[row.Id])];
    }

    private IQueryable<OutboxRow> Own(DbContext db)
    {
        var rows = db.Rows<OutboxRow>();
        var target = PackedRows.SpacePrefix + Space;
        return Space is not null ? rows.Where(row => row.Target == target)
            : SkipsSpaces ? rows.Where(row => !row.Target.StartsWith(target))
            : rows;
    }

    private IQueryable<OutboxRow> Unparked(DbContext db) => Own(db).Where(row => row.State != MessageState.Parked);

    private IQueryable<OutboxRow> Parked(DbContext db) => Own(db).Where(row => row.State == MessageState.Parked);

    /// <summary>Rows are sent in order, so every row that shares its lane with a parked one is behind it, whatever their IDs are.</summary>
    private IQueryable<OutboxRow> Sendable(DbContext db)
    {
        var parked = Parked(db);
        return Own(db).Where(row =>
            row.State != MessageState.Parked && !parked.Any(other => other.Lane != null && other.Lane == row.Lane));
    }

    private static IQueryable<OutboxRow> RowsOf(DbContext db, BatchMarker marker)
    {
        if (marker.Runs is [var only])
        {
            var (first, end) = (only.First, only.First + only.Count);
            return db.Rows<OutboxRow>().Where(row => row.Id >= first && row.Id < end);
        }

        var ids = marker.Runs.SelectMany(run => Enumerable.Range(0, run.Count).Select(index => run.First + index)).ToList();
        return db.Rows<OutboxRow>().Where(row => ids.Contains(row.Id));
    }
}
