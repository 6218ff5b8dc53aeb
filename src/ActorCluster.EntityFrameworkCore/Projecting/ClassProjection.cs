using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Tables;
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

    /// <summary>The upper half of an owner's tag, which has the version in its lower half. Release 0.8 has written random owners.</summary>
    private const long VersionTag = 0x76657273L << 32;

    public int Version { get; init; }

    public bool RebuildsAfterRestore { get; init; }

    public override bool RepairsItself => RebuildsAfterRestore;

    /// <summary>A rebuild in one transaction shows no progress.</summary>
    public override TimeSpan StuckTimeout => TimeSpan.FromMinutes(2);

    public override bool IsOfOtherBuild(ProjectionProgress progress)
    {
        var tag = OwnerTag.Of(progress.Owner);
        return progress.Position > 0 && Version > (tag >> 32 == VersionTag >> 32 ? (int)tag : 0);
    }

    public override async Task<ProjectionRun?> TryTakeOverAsync(CancellationToken cancellation)
    {
        var stored = await ReadProgressAsync(cancellation);
        if (IsOfOtherBuild(stored) || (RebuildsAfterRestore && await Source.IsRestoredAsync(stored, cancellation)))
        {
            Log.LogInformation("The projection {Name} is being rebuilt for version {Version} or after a restore", Name, Version);
            await RequireEventsAsync(from: 1, cancellation);
            await RebuildAsync(from: 1, cancellation);
            return null;
        }

        var owner = NewOwner();
        var taken = await Database.UseAsync(db => Own(db.Rows<ProjectionRow>()).Where(row => row.Owner == stored.Owner)
            .ExecuteUpdateAsync(set => set.SetProperty(row => row.Owner, owner), cancellation));
        var progress = await ReadProgressAsync(cancellation);
        if (taken == 0 || progress.Owner != owner)
        {
            return null;
        }

        await Source.RequireAsync(progress, cancellation);
        return new Run(this, progress);
    }

    /// <summary>Only the application knows the tables, so one transaction hides the whole replay from their readers.</summary>
    public override Task RebuildAsync(long from, CancellationToken cancellation) =>
        Task.Run(() => ResetAsync(from - 1, (db, services) => ReplayAsync(db, bind(db, services), from, cancellation), cancellation));

    public override Task StartRebuildAsync(long from, CancellationToken cancellation) => ResetAsync(from - 1, async (db, services) =>
    {
        await ClearAsync(db, bind(db, services), cancellation).ConfigureAwait(false);
        return null;
    }, cancellation);

    /// <summary>Runs a change if the fence updates the projection's row, which <paramref name="written"/> then finds.</summary>
    private static Task<bool> InTransactionAsync(
        DbContext db, string subject, Func<Task<bool>> fence, Func<Task> change, IQueryable<ProjectionRow> written,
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
            if (!await fence().ConfigureAwait(false))
            {
                return false;
            }

            await change().ConfigureAwait(false);
            return true;
        }
    }

    private static async Task ClearAsync(DbContext db, ProjectionCalls calls, CancellationToken cancellation)
    {
        await calls.ResetAsync(cancellation).ConfigureAwait(false);
        await db.SaveChangesAsync(cancellation).ConfigureAwait(false);
        db.ChangeTracker.Clear();
    }

    private Guid NewOwner() => OwnerTag.NewOwner(VersionTag + Version);

    private Task<bool> ApplyAsync(ProjectionProgress before, IReadOnlyList<Event> events, CancellationToken cancellation) =>
        Database.UseAsync((db, services) =>
        {
            var calls = bind(db, services);
            var after = before.After(events[^1]);
            var written = Own(db.Rows<ProjectionRow>()).Where(row => row.Owner == after.Owner && row.Position == after.Position);
            return InTransactionAsync(
                db, Describe(events), () => MoveAsync(db, before, after, cancellation), ApplyAllAsync, written, cancellation);

            async Task ApplyAllAsync()
            {
                foreach (var each in events)
                {
                    await ApplyOneAsync(db, calls, each, cancellation);
                }
            }
        });

    /// <summary>Fences the running instance and moves the position back, in one transaction with a change.</summary>
    /// <param name="position">The new position.</param>
    /// <param name="change">Returns the last event that it has applied again; null for none.</param>
    /// <param name="cancellation">Cancels the transaction.</param>
    private async Task ResetAsync(long position, Func<DbContext, IServiceProvider, Task<Event?>> change, CancellationToken cancellation)
    {
        await GetOrAddAsync(cancellation).ConfigureAwait(false);
        var owner = NewOwner();
        await Database.UseAsync((db, services) =>
        {
            var own = Own(db.Rows<ProjectionRow>());
            var taken = own.Where(row => row.Owner == owner && row.Position == position);
            return InTransactionAsync(db, "the rebuild", TakeAsync, ChangeAsync, taken, cancellation);

            async Task<bool> TakeAsync() => await own.ExecuteUpdateAsync(
                set => set.SetProperty(row => row.Owner, owner).SetProperty(row => row.Position, position)
                    .SetProperty(row => row.PublishedAtUnixMs, (long?)null),
                cancellation).ConfigureAwait(false) > 0;

            async Task ChangeAsync()
            {
                if (await change(db, services).ConfigureAwait(false) is { } last)
                {
                    await SingleAttempt.RequireIntactAsync("the rebuild", () => taken.AnyAsync(cancellation)).ConfigureAwait(false);
                    var start = ProjectionProgress.Start with { Owner = owner, Position = position };
                    await MoveAsync(db, start, start.After(last), cancellation).ConfigureAwait(false);

                    // The query reads this variable again when the transaction is checked.
                    position = last.Offset;
                }
            }
        }).ConfigureAwait(false);
        Local.WakeOwner();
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

    private sealed class Run(ClassProjection projection, ProjectionProgress progress) : ProjectionRun(progress)
    {
        public override async Task<bool> ApplyAsync(IReadOnlyList<Event> events, CancellationToken cancellation)
        {
            if (!await projection.ApplyAsync(Progress, events, cancellation))
            {
                return false;
            }

            Progress = Progress.After(events[^1]);
            return true;
        }
    }
}
