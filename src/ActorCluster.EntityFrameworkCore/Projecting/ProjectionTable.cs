using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// The transactions of one projection. Each begins by updating the projection's row, so they run one at a time, and an instance that has
/// lost the row changes nothing.
/// </summary>
internal sealed class ProjectionTable(Database database, ProjectionDefinition definition)
{
    public string Topic => definition.Topic;

    /// <summary>A projection that has never run is at position 0.</summary>
    public Task<ProjectionRow> ReadAsync(CancellationToken cancellation) => database.UseAsync(async db =>
        await Own(db.Set<ProjectionRow>().AsNoTracking()).SingleOrDefaultAsync(cancellation).ConfigureAwait(false) ?? new ProjectionRow());

    public Task<ProjectionRow> GetOrAddAsync(CancellationToken cancellation) =>
        database.GetOrAddAsync(Own, new ProjectionRow { Name = definition.Name, Identity = Guid.NewGuid() }, cancellation);

    /// <summary>Fences all earlier owners. Read the position after this call.</summary>
    public Task TakeOverAsync(Guid owner, CancellationToken cancellation) => database.UseAsync(db =>
        Own(db.Set<ProjectionRow>()).ExecuteUpdateAsync(set => set.SetProperty(row => row.Owner, owner), cancellation));

    /// <returns>False if another owner or a rebuild has taken the row.</returns>
    public Task<bool> ApplyAsync(Guid owner, long position, IReadOnlyList<Event> events, CancellationToken cancellation) =>
        InTransactionAsync(async (db, calls) =>
        {
            var (last, publishedAt) = (events[^1].Offset, events[^1].At.ToUnixTimeMilliseconds());
            var owned = Own(db.Set<ProjectionRow>()).Where(row => row.Owner == owner && row.Position == position);
            var advanced = await owned.ExecuteUpdateAsync(
                set => set.SetProperty(row => row.Position, last).SetProperty(row => row.PublishedAtUnixMs, publishedAt), cancellation);
            if (advanced == 0)
            {
                return false;
            }

            foreach (var each in events)
            {
                await ApplyOneAsync(db, calls, each, cancellation);
            }

            return true;
        }, cancellation);

    public async Task ResetAsync(long position, CancellationToken cancellation)
    {
        await GetOrAddAsync(cancellation).ConfigureAwait(false);
        await InTransactionAsync(async (db, calls) =>
        {
            await Own(db.Set<ProjectionRow>()).ExecuteUpdateAsync(
                set => set.SetProperty(row => row.Owner, Guid.Empty).SetProperty(row => row.Position, position)
                    .SetProperty(row => row.PublishedAtUnixMs, (long?)null),
                cancellation).ConfigureAwait(false);
            await calls.ResetAsync(cancellation).ConfigureAwait(false);
            await db.SaveChangesAsync(cancellation).ConfigureAwait(false);
            return true;
        }, cancellation).ConfigureAwait(false);
    }

    /// <summary>Saves after each event, so that the next event's queries see its rows.</summary>
    private async Task ApplyOneAsync(DbContext db, ProjectionCalls calls, Event received, CancellationToken cancellation)
    {
        try
        {
            await calls.ApplyAsync(received, cancellation);
            await db.SaveChangesAsync(cancellation);
            db.ChangeTracker.Clear();
        }
        catch (Exception cause) when (!cancellation.IsCancellationRequested)
        {
            throw new InvalidOperationException($"offset {received.Offset} of topic '{Topic}' cannot be applied: {cause.Message}", cause);
        }
    }

    private Task<bool> InTransactionAsync(Func<DbContext, ProjectionCalls, Task<bool>> work, CancellationToken cancellation) =>
        database.UseAsync((db, services) =>
        {
            // Any failure rolls back the whole transaction, so a savepoint for each event would only cost round trips.
            db.Database.AutoSavepointsEnabled = false;

            // An application's defaults for queries would make a projection's changes vanish without an error.
            (db.ChangeTracker.QueryTrackingBehavior, db.ChangeTracker.AutoDetectChangesEnabled) = (QueryTrackingBehavior.TrackAll, true);
            var calls = definition.Bind(db, services);
            return SingleAttempt.InTransactionAsync(db, () => work(db, calls), cancellation);
        });

    private IQueryable<ProjectionRow> Own(IQueryable<ProjectionRow> rows)
    {
        var name = definition.Name;
        return rows.Where(row => row.Name == name);
    }
}
