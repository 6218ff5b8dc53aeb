using ActorCluster.Client;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>The methods of an application's projection, bound to a context.</summary>
internal sealed record ProjectionCalls(Func<Event, CancellationToken, Task> ApplyAsync, Func<CancellationToken, Task> ResetAsync);

/// <summary>Passes each event to the application's class.</summary>
/// <param name="site">The source and the database.</param>
/// <param name="bind">Resolves the class in a scope, for the context of that scope.</param>
internal sealed class ClassProjection(ProjectionSite site, Func<DbContext, IServiceProvider, ProjectionCalls> bind) : ProjectionTable(site)
{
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

    private async Task<Event?> ReplayAsync(DbContext db, ProjectionCalls calls, long from, CancellationToken cancellation)
    {
        await calls.ResetAsync(cancellation);
        await db.SaveChangesAsync(cancellation);
        db.ChangeTracker.Clear();

        Event? last = null;
        await foreach (var each in Cluster.Topics.ReadAsync(Topic, TopicStart.Offset(from), cancellationToken: cancellation))
        {
            await ApplyOneAsync(db, calls, each, cancellation);
            last = each;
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
