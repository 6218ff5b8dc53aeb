using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// The transactions of one projection. Each begins by updating the projection's row, so they run one at a time, and an instance that has
/// lost the row changes nothing.
/// </summary>
internal sealed class ProjectionTable(Database database, ProjectionDefinition definition, IEnumerable<ProjectionDefinition> all)
{
    public string Name => definition.Name;

    public string Topic => definition.Topic;

    /// <summary>A projection that has never run is at position 0.</summary>
    public Task<ProjectionRow> ReadAsync(CancellationToken cancellation) => database.UseAsync(async db =>
        RequireOwn(await Own(db.Rows<ProjectionRow>()).SingleOrDefaultAsync(cancellation).ConfigureAwait(false) ?? new ProjectionRow()));

    public async Task<ProjectionRow> GetOrAddAsync(CancellationToken cancellation)
    {
        var added = new ProjectionRow { Name = definition.Name, Identity = Guid.NewGuid() };
        return RequireOwn(await database.GetOrAddAsync(Own, added, cancellation).ConfigureAwait(false));
    }

    /// <summary>Fences all earlier owners. Read the position after this call.</summary>
    public Task TakeOverAsync(Guid owner, CancellationToken cancellation) => database.UseAsync(db =>
        Own(db.Rows<ProjectionRow>()).ExecuteUpdateAsync(set => set.SetProperty(row => row.Owner, owner), cancellation));

    /// <returns>False if another owner or a rebuild has taken the row.</returns>
    public Task<bool> ApplyAsync(Guid owner, long position, IReadOnlyList<Event> events, CancellationToken cancellation) =>
        InTransactionAsync(Describe(events), owner, events[^1].Offset, async (db, calls) =>
        {
            var (last, publishedAt) = (events[^1].Offset, events[^1].At.ToUnixTimeMilliseconds());
            var owned = Own(db.Rows<ProjectionRow>()).Where(row => row.Owner == owner && row.Position == position);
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
        var owner = Guid.NewGuid();
        await InTransactionAsync("the rebuild", owner, position, async (db, calls) =>
        {
            await Own(db.Rows<ProjectionRow>()).ExecuteUpdateAsync(
                set => set.SetProperty(row => row.Owner, owner).SetProperty(row => row.Position, position)
                    .SetProperty(row => row.PublishedAtUnixMs, (long?)null),
                cancellation).ConfigureAwait(false);
            await calls.ResetAsync(cancellation).ConfigureAwait(false);
            await db.SaveChangesAsync(cancellation).ConfigureAwait(false);
            return true;
        }, cancellation).ConfigureAwait(false);
    }

    public string Describe(IReadOnlyList<Event> events) => events is [var only]
        ? $"offset {only.Offset} of topic '{Topic}'"
        : $"offsets {events[0].Offset} to {events[^1].Offset} of topic '{Topic}'";

    /// <summary>A collation that ignores case finds the row of another projection, whose position would skip events.</summary>
    private ProjectionRow RequireOwn(ProjectionRow row)
    {
        if (row.Name != Name && all.Any(other => other.Context == definition.Context && other.Name == row.Name))
        {
            throw new InvalidOperationException($"the database cannot tell the projections '{Name}' and '{row.Name}' apart: rename one");
        }

        return row;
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

    /// <summary>The work leaves the projection's row with this owner and position.</summary>
    private Task<bool> InTransactionAsync(
        string subject, Guid owner, long position, Func<DbContext, ProjectionCalls, Task<bool>> work, CancellationToken cancellation) =>
        database.UseAsync((db, services) =>
        {
            // Any failure rolls back the whole transaction, so a savepoint for each event would only cost round trips.
            db.Database.AutoSavepointsEnabled = false;

            // An application's defaults for queries would make a projection's changes vanish without an error.
            (db.ChangeTracker.QueryTrackingBehavior, db.ChangeTracker.AutoDetectChangesEnabled) = (QueryTrackingBehavior.TrackAll, true);
            var calls = definition.Bind(db, services);
            var written = Own(db.Rows<ProjectionRow>()).Where(row => row.Owner == owner && row.Position == position);
            return SingleAttempt.InTransactionAsync(db, subject, () => work(db, calls), () => written.AnyAsync(cancellation), cancellation);
        });

    private IQueryable<ProjectionRow> Own(IQueryable<ProjectionRow> rows)
    {
        var name = definition.Name;
        return rows.Where(row => row.Name == name);
    }
}
