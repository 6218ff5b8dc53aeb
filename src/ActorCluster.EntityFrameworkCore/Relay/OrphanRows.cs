using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>
/// The messages of tenants whose space's name has passed to another tenant. They are parked under the target <c>#!SPACE</c> and without a
/// lane, so that the new tenant neither sees them nor waits for them.
/// </summary>
internal sealed class OrphanRows(Database database)
{
    private const int PageRows = 100;

    /// <summary>Parks those of the rows that the tenant does not own, and returns how many they are.</summary>
    public async Task<int> SetAsideAsync(string space, Tenancy tenant, List<OutboxRow> stored, CancellationToken cancellation)
    {
        var ids = stored.Where(row => row.State != MessageState.Discarded && !tenant.Owns(row)).Select(row => row.Id).ToList();
        var target = PackedRows.OrphanPrefix + space;
        if (ids.Count > 0)
        {
            await database.UseAsync(db =>
            {
                var error = TextColumn.Of<OutboxRow>(db, nameof(OutboxRow.Error))
                    .Shorten($"it is for an earlier tenant of space '{space}'");
                return db.Rows<OutboxRow>().Where(row => ids.Contains(row.Id)).ExecuteUpdateAsync(
                    set => set.SetProperty(row => row.State, MessageState.Parked).SetProperty(row => row.Target, target)
                        .SetProperty(row => row.Lane, (long?)null).SetProperty(row => row.Error, error),
                    cancellation);
            }).ConfigureAwait(false);
        }

        return ids.Count;
    }

    /// <summary>Does the same for the rows that were parked before, which no batch includes.</summary>
    public async Task SetAsideParkedAsync(string space, Tenancy tenant, CancellationToken cancellation)
    {
        var table = new OutboxTable(database) { Space = space };
        var afterId = 0L;
        while (!tenant.IsFirst && await table.ReadParkedAsync(afterId, PageRows, cancellation).ConfigureAwait(false) is [_, ..] page)
        {
            await SetAsideAsync(space, tenant, page, cancellation).ConfigureAwait(false);
            afterId = page[^1].Id;
        }
    }

    public Task<OutboxRow?> FindAsync(long id, CancellationToken cancellation) =>
        database.UseAsync(db => WithId(db, id).SingleOrDefaultAsync(cancellation));

    /// <summary>Gives a message to the tenant that has its space's name now.</summary>
    public Task<int> AdoptAsync(OutboxRow stored, Tenancy tenant, CancellationToken cancellation)
    {
        var space = PackedRows.SpaceOf(stored.Target);
        var target = PackedRows.SpacePrefix + space;
        var data = PackedRows.DataWithTenant(stored, tenant.SinceUnixMs);
        var message = PackedRows.Unpack(stored);
        var isStart = message.Kind is MessageKind.Saga or MessageKind.Workflow;
        var lane = isStart ? null : OutboxMessages.LaneOf(space, message.Target, message.Key);
        return database.UseAsync(db => WithId(db, stored.Id).ExecuteUpdateAsync(
            set => set.SetProperty(row => row.State, MessageState.Pending).SetProperty(row => row.Target, target)
                .SetProperty(row => row.Lane, lane).SetProperty(row => row.Data, data),
            cancellation));
    }

    public Task<int> DeleteAsync(long id, CancellationToken cancellation) =>
        database.UseAsync(db => WithId(db, id).ExecuteDeleteAsync(cancellation));

    public Task<int> DeleteAllAsync(string space, CancellationToken cancellation)
    {
        var target = PackedRows.OrphanPrefix + space;
        return database.UseAsync(db => db.Rows<OutboxRow>().Where(row => row.Target == target).ExecuteDeleteAsync(cancellation));
    }

    private static IQueryable<OutboxRow> WithId(DbContext db, long id) =>
        db.Rows<OutboxRow>().Where(row => row.Id == id && row.Target.StartsWith(PackedRows.OrphanPrefix));
}
