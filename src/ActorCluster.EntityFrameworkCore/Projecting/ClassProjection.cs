using ActorCluster.Client;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>The methods of an application's projection, bound to a context.</summary>
internal sealed record ProjectionCalls(Func<Event, CancellationToken, Task> ApplyAsync, Func<CancellationToken, Task> ResetAsync);

/// <summary>Passes each event to the application's class.</summary>
/// <param name="site">The source and the database.</param>
/// <param name="bind">Resolves the class in a scope, for the context of that scope.</param>
internal sealed class ClassProjection(ProjectionSite site, Func<DbContext, IServiceProvider, ProjectionCalls> bind) : ProjectionTable(site)
{
    private const int LongReplayEvents = 1000;

    public override Task<bool> ApplyAsync(Guid owner, long position, IReadOnlyList<Event> events, CancellationToken cancellation) =>
        Database.UseAsync((db, services) =>
        {
            var calls = bind(db, services);
            return AdvanceAsync(db, owner, position, events, ApplyAllAsync, cancellation);

            async Task ApplyAllAsync()
            {
                foreach (var each in events)
                {
                    await ApplyOneAsync(db, calls, each, cancellation);
                }
            }
        });

    /// <summary>Only the application knows the tables, so one transaction hides the whole replay from their readers.</summary>
    public override Task RebuildAsync(long from, CancellationToken cancellation) =>
        Task.Run(() => ResetAsync(from - 1, (db, services) => ReplayAsync(db, bind(db, services), from, cancellation), cancellation));

    public override Task StartRebuildAsync(long from, CancellationToken cancellation) => ResetAsync(from - 1, async (db, services) =>
    {
        await ClearAsync(db, bind(db, services), cancellation).ConfigureAwait(false);
        return null;
    }, cancellation);

    private static async Task ClearAsync(DbContext db, ProjectionCalls calls, CancellationToken cancellation)
    {
        await calls.ResetAsync(cancellation).ConfigureAwait(false);
        await db.SaveChangesAsync(cancellation).ConfigureAwait(false);
        db.ChangeTracker.Clear();
    }

    private async Task<Event?> ReplayAsync(DbContext db, ProjectionCalls calls, long from, CancellationToken cancellation)
    {
        await ClearAsync(db, calls, cancellation);

        var count = 0L;
        Event? last = null;
        await foreach (var each in Cluster.Topics.ReadAsync(Topic, TopicStart.Offset(from), cancellationToken: cancellation))
        {
            await ApplyOneAsync(db, calls, each, cancellation);
            last = each;
            if (++count == LongReplayEvents)
            {
                Log.LogWarning(
                    "The rebuild of {Name} has applied {Count} events in one transaction so far, for which other writers may be waiting. "
                    + "StartRebuildAsync replays in the background instead", Name, count);
            }
        }

        return last;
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
}
