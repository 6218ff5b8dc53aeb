using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>Calls the application's method for an erasure, with the projection of a scope.</summary>
internal delegate Task EraseCall(DbContext db, IServiceProvider services, StreamErasure erasure, CancellationToken cancellation);

/// <summary>
/// Passes erasures to a projection's class. A further row among the projections has the last one that it has followed. For a class that
/// cannot erase, that is the last one before its rows were built. In place of a time, the row has the last rebuild's start.
/// </summary>
internal sealed class ProjectionErasures(ClassProjection projection, EraseCall? erase)
{
    public const string Suffix = "#erasures";

    /// <summary>Each batch of events reads a page, and may use little of it.</summary>
    private const int PageSize = 100;

    private readonly string _name = projection.Name + Suffix;

    public Task<ErasuresReply> ReadAfterAsync(long erasure, CancellationToken cancellation) =>
        new ErasureList(projection.Client!.Calls, projection.Topic).ReadAfterAsync(erasure, PageSize, cancellation);

    /// <summary>The last erasure that the rows have followed.</summary>
    public async Task<long> ReadAsync(CancellationToken cancellation)
    {
        var row = await projection.Database.UseAsync(db => Own(db.Rows<ProjectionRow>()).SingleOrDefaultAsync(cancellation))
            .ConfigureAwait(false);
        return row?.Position ?? 0;
    }

    /// <summary>Adds the row if it is missing. A projection that has applied no event needs no earlier erasure.</summary>
    /// <returns>The topic's last erasure.</returns>
    /// <exception cref="ActorClusterException">The client is a mock or a wrapper.</exception>
    public async Task<long> PrepareAsync(bool hasRows, CancellationToken cancellation)
    {
        var end = await projection.Source.ReadEndAsync(cancellation).ConfigureAwait(false);
        var last = end.LastErasure ?? 0;
        if (erase is not null && !end.HasFeed)
        {
            throw new ActorClusterException(
                ErrorCodes.Unavailable, "an IErasureProjection needs the log's feed of erasures, and a client that is no wrapper");
        }

        var added = new ProjectionRow { Name = _name, Position = hasRows ? 0 : last };
        await projection.Database.GetOrAddAsync(Own, added, cancellation).ConfigureAwait(false);
        return last;
    }

    /// <summary>Call it in a transaction that has locked the projection's own row.</summary>
    public Task SaveAsync(DbContext db, long erasure, CancellationToken cancellation) =>
        Own(db.Rows<ProjectionRow>()).ExecuteUpdateAsync(set => set.SetProperty(row => row.Position, erasure), cancellation);

    /// <inheritdoc cref="SaveAsync"/>
    public Task SaveRebuildAsync(DbContext db, long erasure, long? start, CancellationToken cancellation) =>
        Own(db.Rows<ProjectionRow>()).ExecuteUpdateAsync(
            set => set.SetProperty(row => row.Position, erasure).SetProperty(row => row.PublishedAtUnixMs, start), cancellation);

    /// <summary>The offset before the first event of the last rebuild; 0 without one.</summary>
    public async Task<long> ReadStartAsync(CancellationToken cancellation) => await projection.Database.UseAsync(db =>
        Own(db.Rows<ProjectionRow>()).Select(row => row.PublishedAtUnixMs).SingleOrDefaultAsync(cancellation)) ?? 0;

    /// <summary>Applies some erasures in one transaction.</summary>
    /// <returns>False if the owner is fenced.</returns>
    public Task<bool> ApplyAsync(Guid owner, IEnumerable<ErasedStream> streams, long through, CancellationToken cancellation) =>
        projection.Database.UseAsync((db, services) =>
        {
            var name = projection.Name;
            var owned = db.Rows<ProjectionRow>().Where(row => row.Name == name && row.Owner == owner);
            var written = Own(db.Rows<ProjectionRow>()).Where(row => row.Position == through);
            return projection.InTransactionAsync(db, "an erasure", FenceAsync, EraseAllAsync, written, cancellation);

            async Task<bool> FenceAsync() => (projection.Shared is null || await projection.Shared.LockAsync(db, cancellation))
                && await owned.ExecuteUpdateAsync(set => set.SetProperty(row => row.Position, row => row.Position), cancellation) > 0;

            async Task EraseAllAsync()
            {
                await SaveAsync(db, through, cancellation);
                foreach (var stream in streams)
                {
                    await EraseOneAsync(db, services, new(projection.Topic, stream.KeyHash, stream.LastOffset!.Value), cancellation);
                }
            }
        });

    private async Task EraseOneAsync(DbContext db, IServiceProvider services, StreamErasure erasure, CancellationToken cancellation)
    {
        try
        {
            await erase!(db, services, erasure, cancellation);
            await db.SaveChangesAsync(cancellation);
            db.ChangeTracker.Clear();
        }
        catch (Exception cause) when (!cancellation.IsCancellationRequested)
        {
            var subject = $"the erasure after offset {erasure.LastOffset} of topic '{erasure.Topic}'";
            throw new InvalidOperationException($"{subject} cannot be applied: {cause.Message}", cause);
        }
    }

    private IQueryable<ProjectionRow> Own(IQueryable<ProjectionRow> rows) => rows.Where(row => row.Name == _name);
}
