using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// The transactions of one projection. Each begins by updating the projection's row, so they run one at a time, and an instance that has
/// lost the row changes nothing.
/// </summary>
internal abstract class ProjectionTable(ProjectionSite site)
{
    public string Name => site.Name;

    public string Topic => site.Topic;

    public PositionWaiters Waiters => site.Waiters;

    public virtual int MaxBatchEvents => 128;

    protected Database Database => site.Database;

    protected ILogger Log => site.Log;

    protected IActorCluster Cluster => site.Cluster;

    public virtual IAsyncEnumerable<Event> SubscribeAsync(long from, CancellationToken cancellation) =>
        Cluster.Topics.SubscribeAsync(Topic, from, cancellation);

    /// <summary>The part of an event that <see cref="ApplyAsync"/> needs.</summary>
    public virtual Event Reduce(Event received) => received;

    /// <summary>A projection that has never run is at position 0.</summary>
    public Task<ProjectionRow> ReadAsync(CancellationToken cancellation) => Database.UseAsync(async db =>
        RequireOwn(await Own(db.Rows<ProjectionRow>()).SingleOrDefaultAsync(cancellation).ConfigureAwait(false) ?? new ProjectionRow()));

    public async Task<ProjectionRow> GetOrAddAsync(CancellationToken cancellation)
    {
        var added = new ProjectionRow { Name = Name, Identity = Guid.NewGuid() };
        return RequireOwn(await Database.GetOrAddAsync(Own, added, cancellation).ConfigureAwait(false));
    }

    /// <summary>Fences all earlier owners. Read the position after this call.</summary>
    public virtual Task TakeOverAsync(Guid owner, CancellationToken cancellation) => Database.UseAsync(db =>
        Own(db.Rows<ProjectionRow>()).ExecuteUpdateAsync(set => set.SetProperty(row => row.Owner, owner), cancellation));

    /// <returns>False if another owner or a rebuild has taken the row.</returns>
    public abstract Task<bool> ApplyAsync(Guid owner, long position, IReadOnlyList<Event> events, CancellationToken cancellation);

    /// <summary>Builds the rows again from an offset. Queries see the old rows meanwhile.</summary>
    public abstract Task RebuildAsync(long from, CancellationToken cancellation);

    /// <summary>Leaves the replay to the running instance. A table whose rebuild does that anyway needs no override.</summary>
    public virtual Task StartRebuildAsync(long from, CancellationToken cancellation) => RebuildAsync(from, cancellation);

    /// <summary>Whether the rows and the position are an earlier tenant's, and the next <see cref="TakeOverAsync"/> drops them.</summary>
    public virtual Task<bool> NeedsClearingAsync(CancellationToken cancellation) => Task.FromResult(false);

    /// <summary>Whether rows are out of date for another cause than a new event.</summary>
    public virtual Task<bool> NeedsRefreshAsync(CancellationToken cancellation) => Task.FromResult(false);

    /// <summary>Waits for the running instance to refresh the rows that need it now.</summary>
    public virtual Task WaitForRefreshAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Refreshes some rows.</summary>
    /// <returns>Whether to call it again at once.</returns>
    public virtual Task<bool> RefreshAsync(Guid owner, CancellationToken cancellation) => Task.FromResult(false);

    public string Describe(IReadOnlyList<Event> events) => events is [var only]
        ? $"offset {only.Offset} of topic '{Topic}'"
        : $"offsets {events[0].Offset} to {events[^1].Offset} of topic '{Topic}'";

    /// <summary>Commits a change together with the position of the last event.</summary>
    protected Task<bool> AdvanceAsync(
        DbContext db, Guid owner, long position, IReadOnlyList<Event> events, Func<Task> change, CancellationToken cancellation)
    {
        var owned = Own(db.Rows<ProjectionRow>()).Where(row => row.Owner == owner);
        var last = events[^1].Offset;
        return InTransactionAsync(
            db, Describe(events), () => MoveAsync(owned.Where(row => row.Position == position), events[^1], cancellation), change,
            owned.Where(row => row.Position == last), cancellation);
    }

    /// <summary>Commits a change that applies no event.</summary>
    protected Task<bool> ChangeAsOwnerAsync(Guid owner, Func<DbContext, Task> change, CancellationToken cancellation) =>
        Database.UseAsync(db =>
        {
            var owned = Own(db.Rows<ProjectionRow>()).Where(row => row.Owner == owner);
            return InTransactionAsync(db, "a refresh", LockAsync, () => change(db), owned, cancellation);

            Task<int> LockAsync() => owned.ExecuteUpdateAsync(set => set.SetProperty(row => row.Owner, owner), cancellation);
        });

    /// <summary>Moves the position before the first event. Call it in the owner's transaction.</summary>
    protected Task RewindAsync(DbContext db, CancellationToken cancellation) => Own(db.Rows<ProjectionRow>()).ExecuteUpdateAsync(
        set => set.SetProperty(row => row.Position, 0L).SetProperty(row => row.PublishedAtUnixMs, (long?)null), cancellation);

    /// <summary>Fences the running instance and moves the position back, in one transaction with a change.</summary>
    /// <param name="position">The new position.</param>
    /// <param name="change">Returns the last event that it has applied again; null for none.</param>
    /// <param name="cancellation">Cancels the transaction.</param>
    protected async Task ResetAsync(long position, Func<DbContext, IServiceProvider, Task<Event?>> change, CancellationToken cancellation)
    {
        await GetOrAddAsync(cancellation).ConfigureAwait(false);
        var owner = Guid.NewGuid();
        await Database.UseAsync((db, services) =>
        {
            var own = Own(db.Rows<ProjectionRow>());
            var taken = own.Where(row => row.Owner == owner && row.Position == position);
            return InTransactionAsync(db, "the rebuild", TakeAsync, ChangeAsync, taken, cancellation);

            Task<int> TakeAsync() => own.ExecuteUpdateAsync(
                set => set.SetProperty(row => row.Owner, owner).SetProperty(row => row.Position, position)
                    .SetProperty(row => row.PublishedAtUnixMs, (long?)null),
                cancellation);

            async Task ChangeAsync()
            {
                if (await change(db, services).ConfigureAwait(false) is { } last)
                {
                    await SingleAttempt.RequireIntactAsync("the rebuild", () => taken.AnyAsync(cancellation)).ConfigureAwait(false);
                    await MoveAsync(taken, last, cancellation).ConfigureAwait(false);

                    // The query reads this variable again when the transaction is checked.
                    position = last.Offset;
                }
            }
        }).ConfigureAwait(false);
    }

    private static Task<int> MoveAsync(IQueryable<ProjectionRow> rows, Event last, CancellationToken cancellation)
    {
        var publishedAt = last.At.ToUnixTimeMilliseconds();
        return rows.ExecuteUpdateAsync(
            set => set.SetProperty(row => row.Position, last.Offset).SetProperty(row => row.PublishedAtUnixMs, publishedAt), cancellation);
    }

    /// <summary>Runs a change if the fence updates the projection's row, which <paramref name="written"/> then finds.</summary>
    private static Task<bool> InTransactionAsync(
        DbContext db, string subject, Func<Task<int>> fence, Func<Task> change, IQueryable<ProjectionRow> written,
        CancellationToken cancellation)
    {
        // Any failure rolls back the whole transaction, so a savepoint for each event would only cost round trips.
        db.Database.AutoSavepointsEnabled = false;

        // An application's defaults for queries would make a projection's changes vanish without an error.
        db.ChangeTracker.QueryTrackingBehavior = QueryTrackingBehavior.TrackAll;
        db.ChangeTracker.AutoDetectChangesEnabled = true;
        return SingleAttempt.InTransactionAsync(db, subject, WorkAsync, () => written.AnyAsync(cancellation), cancellation);

        async Task<bool> WorkAsync()
        {
            if (await fence().ConfigureAwait(false) == 0)
            {
                return false;
            }

            await change().ConfigureAwait(false);
            return true;
        }
    }

    /// <summary>A collation that ignores case finds the row of another projection, whose position would skip events.</summary>
    private ProjectionRow RequireOwn(ProjectionRow row)
    {
        if (row.Name != Name && site.All.Any(other => other.Name == row.Name))
        {
            throw new InvalidOperationException($"the database cannot tell the projections '{Name}' and '{row.Name}' apart: rename one");
        }

        return row;
    }

    private IQueryable<ProjectionRow> Own(IQueryable<ProjectionRow> rows)
    {
        var name = Name;
        return rows.Where(row => row.Name == name);
    }
}
