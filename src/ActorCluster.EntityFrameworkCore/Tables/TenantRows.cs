using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>
/// Tells whether a space's rows in the application's own tables belong to a tenant. A name's first tenant needs no record. Each later one
/// gets a row among the projections once those tables are empty. All commands use the caller's context, and so its transaction.
/// </summary>
internal sealed class TenantRows(DbContext db, string space, long tenant)
{
    private readonly string _marker = $"#rows@{space}/{tenant}";

    private interface ITable
    {
        Task<bool> HasRowsAsync(DbContext db, string space, CancellationToken cancellation);
    }

    private IQueryable<ProjectionRow> Claim => db.Rows<ProjectionRow>().Where(row => row.Name == _marker);

    /// <returns>The entities that still have an earlier tenant's rows. If there are none, the tables are this tenant's.</returns>
    public async Task<List<string>> TryClaimAsync(CancellationToken cancellation)
    {
        if (await IsClaimedAsync(cancellation).ConfigureAwait(false))
        {
            return [];
        }

        List<string> occupied = [];
        foreach (var entity in db.Model.GetEntityTypes().Where(SpaceColumn.IsGuarded))
        {
            var table = (ITable)Activator.CreateInstance(typeof(Table<>).MakeGenericType(entity.ClrType), entity)!;
            if (await table.HasRowsAsync(db, space, cancellation).ConfigureAwait(false))
            {
                occupied.Add(entity.ShortName());
            }
        }

        if (occupied.Count == 0)
        {
            await ClaimAsync(cancellation).ConfigureAwait(false);
        }

        // Another request of this tenant may have claimed the tables and written those rows meanwhile.
        return await IsClaimedAsync(cancellation).ConfigureAwait(false) ? [] : occupied;
    }

    public Task ClaimAsync(CancellationToken cancellation) =>
        db.InsertIfMissingAsync(new ProjectionRow { Name = _marker }, Claim, cancellation);

    private async Task<bool> IsClaimedAsync(CancellationToken cancellation) =>
        tenant == 0 || await Claim.AnyAsync(cancellation).ConfigureAwait(false);

    private sealed class Table<T>(IEntityType entity) : ITable
        where T : class
    {
        public Task<bool> HasRowsAsync(DbContext db, string space, CancellationToken cancellation)
        {
            var column = SpaceColumn.NameIn(entity)!;
            var rows = entity.HasSharedClrType ? db.Set<T>(entity.Name) : db.Set<T>();
            return rows.IgnoreQueryFilters().AnyAsync(row => EF.Property<string>(row, column) == space, cancellation);
        }
    }
}
