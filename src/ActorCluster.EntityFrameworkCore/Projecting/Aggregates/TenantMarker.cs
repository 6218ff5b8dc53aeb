using ActorCluster.Client;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>
/// Records which tenant of a space's name has filled a table. It is a row among the projections, whose position is the tenant's
/// <see cref="Incarnation.TenantSinceUnixMs"/>. The default space has no tenants, and no such row.
/// </summary>
internal sealed class TenantMarker(ProjectionSite site)
{
    private readonly string _name = $"{site.Name}#tenant";

    /// <summary>Call it before the table gets its first row.</summary>
    public async Task AddIfMissingAsync(CancellationToken cancellation)
    {
        if (await ReadPresentAsync(cancellation) is { } present)
        {
            await site.Database.GetOrAddAsync(Own, new ProjectionRow { Name = _name, Position = present }, cancellation);
        }
    }

    /// <summary>The space's present tenant, if another one is recorded.</summary>
    public async Task<long?> FindSuccessorAsync(CancellationToken cancellation)
    {
        if (await ReadPresentAsync(cancellation).ConfigureAwait(false) is not { } present)
        {
            return null;
        }

        var hasOther = await site.Database
            .UseAsync(db => Own(db.Rows<ProjectionRow>()).AnyAsync(row => row.Position != present, cancellation)).ConfigureAwait(false);
        return hasOther ? present : null;
    }

    public Task SetAsync(DbContext db, long tenant, CancellationToken cancellation) =>
        Own(db.Rows<ProjectionRow>()).ExecuteUpdateAsync(set => set.SetProperty(row => row.Position, tenant), cancellation);

    private async Task<long?> ReadPresentAsync(CancellationToken cancellation)
    {
        var calls = ((ActorClusterClient)site.Cluster).Calls.Bound();
        if (calls.Binding is not { } binding)
        {
            return null;
        }

        // The response names the tenant. The node refuses the request if the caller is bound to an earlier one.
        await calls.FindAsync(ErasureList.PathOf(site.Topic, from: "", max: 1), cancellation).ConfigureAwait(false);
        return binding.Incarnation?.TenantSinceUnixMs;
    }

    private IQueryable<ProjectionRow> Own(IQueryable<ProjectionRow> rows) => rows.Where(row => row.Name == _name);
}
