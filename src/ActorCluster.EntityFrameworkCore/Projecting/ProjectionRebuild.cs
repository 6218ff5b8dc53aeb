using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>What the transaction of a rebuild does.</summary>
internal enum RebuildExtent
{
    /// <summary>The projection has applied no event yet, so it has no rows.</summary>
    Positions,

    /// <summary>Also deletes the application's rows.</summary>
    Rows,

    /// <summary>Also applies the events again.</summary>
    Replay,
}

/// <summary>Rebuilds the rows of a projection's class, from all of its topics.</summary>
/// <param name="projection">The part of any one topic.</param>
internal sealed class ProjectionRebuild(ClassProjection projection)
{
    private const int LongReplayEvents = 1000;

    private readonly SharedRow? _shared = projection.Shared;
    private readonly List<ClassProjection> _parts = projection.Shared?.OpenParts() ?? [projection];

    /// <exception cref="ActorClusterException">A rebuild from this offset would lack events.</exception>
    public async Task RequireEventsAsync(long from, CancellationToken cancellation)
    {
        foreach (var (part, position) in await StartsAsync(from, cancellation).ConfigureAwait(false))
        {
            await part.Source.RequireAsync(ProjectionProgress.Start with { Position = position }, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>For a rebuild that nobody has asked for. It must not empty the rows of a deleted topic either.</summary>
    /// <exception cref="ActorClusterException">A topic has lost its first events.</exception>
    public async Task RequireFirstEventsAsync(CancellationToken cancellation)
    {
        foreach (var part in _parts)
        {
            await part.Source.RequireFirstEventsAsync(from: 1, cancellation);
        }
    }

    /// <summary>Whether only erasures have taken events from its topics.</summary>
    public async Task<bool> HasAllEventsAsync(CancellationToken cancellation)
    {
        foreach (var part in _parts)
        {
            if (await part.Source.IsCompactedAsync(cancellation) || await part.Source.FirstOffsetAsync(cancellation) > 1)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Empties a local projection, which then fills as in its last rebuild. So an accepted loss stays accepted.</summary>
    /// <exception cref="ActorClusterException">Further events are gone. Nothing was changed.</exception>
    public async Task RepeatAsync(CancellationToken cancellation)
    {
        var from = 1L;
        foreach (var part in _parts)
        {
            var start = await part.Marks.ReadStartAsync(cancellation);
            await part.Source.RequireEveryEventAsync(start + 1, cancellation);
            from = Math.Max(from, start + 1);
        }

        await RunAsync(from, RebuildExtent.Rows, seen: null, cancellation);
    }

    /// <summary>Fences the running instances and moves the positions of all topics back, in one transaction.</summary>
    /// <param name="from">The first offset to apply again.</param>
    /// <param name="extent">What else the transaction does.</param>
    /// <param name="seen">It does nothing if the shared row differs from this one, because another part came first. Null for any.</param>
    /// <param name="cancellation">Cancels the transaction.</param>
    public async Task RunAsync(long from, RebuildExtent extent, ProjectionProgress? seen, CancellationToken cancellation)
    {
        var starts = await StartsAsync(from, cancellation).ConfigureAwait(false);
        await (_shared?.GetOrAddAsync(projection.Database, cancellation) ?? Task.CompletedTask).ConfigureAwait(false);
        List<(ProjectionErasures Erasures, long Last, long Start)> needless = [];
        foreach (var (part, position) in starts)
        {
            await part.GetOrAddAsync(cancellation).ConfigureAwait(false);
            needless.Add((part.Marks, await part.Marks.PrepareAsync(hasRows: true, cancellation).ConfigureAwait(false), position));
        }

        var owner = projection.NewOwner();
        await projection.Database.UseAsync((db, services) =>
        {
            return projection.InTransactionAsync(db, "the rebuild", TakeAsync, ChangeAsync, projection.Taken(db, owner), cancellation);

            async Task<bool> TakeAsync()
            {
                var isTaken = _shared is null || await _shared.MarkAsync(db, owner, seen, cancellation).ConfigureAwait(false);
                foreach (var (part, position) in starts)
                {
                    isTaken = isTaken && await TakeRowAsync(part, db, owner, position, cancellation).ConfigureAwait(false);
                }

                return isTaken;
            }

            async Task ChangeAsync()
            {
                foreach (var (erasures, last, start) in needless)
                {
                    await erasures.SaveRebuildAsync(db, last, start > 0 ? start : null, cancellation).ConfigureAwait(false);
                }

                if (extent != RebuildExtent.Positions)
                {
                    await ResetGuard.RunAsync(db, projection.Bind(db, services).ResetAsync, cancellation).ConfigureAwait(false);
                    db.ChangeTracker.Clear();
                }

                foreach (var together in extent == RebuildExtent.Replay ? starts.Chunk(projection.MergesTopics ? starts.Count : 1) : [])
                {
                    await ReplayAsync(db, services, owner, together, cancellation).ConfigureAwait(false);
                }
            }
        }).ConfigureAwait(false);
        _parts.ForEach(part => part.Local.WakeOwner());
    }

    private static async Task<bool> TakeRowAsync(
        ClassProjection part, DbContext db, Guid owner, long position, CancellationToken cancellation) =>
        await part.Own(db.Rows<ProjectionRow>()).ExecuteUpdateAsync(
            set => set.SetProperty(row => row.Owner, owner).SetProperty(row => row.Position, position)
                .SetProperty(row => row.PublishedAtUnixMs, (long?)null),
            cancellation).ConfigureAwait(false) > 0;

    /// <summary>An offset means nothing across topics. With several, it only accepts the loss of removed events before it.</summary>
    private async Task<List<(ClassProjection Part, long Position)>> StartsAsync(long from, CancellationToken cancellation)
    {
        List<(ClassProjection Part, long Position)> starts = [];
        foreach (var part in _parts)
        {
            var first = _shared is null || from == 1 ? from : await part.Source.FirstOffsetAsync(cancellation).ConfigureAwait(false);
            starts.Add((part, Math.Min(from, first) - 1));
        }

        return starts;
    }

    /// <summary>Applies the topics' events after their positions, and moves the rows that the transaction has taken behind them.</summary>
    private async Task ReplayAsync(
        DbContext db, IServiceProvider services, Guid owner, (ClassProjection Part, long Position)[] starts, CancellationToken cancellation)
    {
        var calls = starts.ToDictionary(start => start.Part, start => start.Part.Bind(db, services));
        var count = 0L;
        Dictionary<ClassProjection, Event> lasts = [];
        await foreach (var (part, each) in TopicMerge.ReadAsync(starts, cancellation))
        {
            await part.ApplyOneAsync(db, calls[part], each, cancellation);
            lasts[part] = each;
            if (++count == LongReplayEvents)
            {
                projection.Log.LogWarning(
                    "The rebuild of {Name} has applied {Count} events in one transaction so far, for which other writers may be waiting. "
                    + "StartRebuildAsync replays in the background instead", projection.Name, count);
            }
        }

        foreach (var (part, position) in starts.Where(start => lasts.ContainsKey(start.Part)))
        {
            var start = ProjectionProgress.Start with { Owner = owner, Position = position };
            var taken = part.Taken(db, owner).Where(row => row.Position == position);
            await SingleAttempt.RequireIntactAsync("the rebuild", () => taken.AnyAsync(cancellation));
            await part.MoveAsync(db, start, start.After(lasts[part]), cancellation);
        }
    }
}
