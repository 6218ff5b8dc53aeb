using ActorCluster.Client;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>The methods of an application's projection, bound to a context.</summary>
internal sealed record ProjectionCalls(Func<Event, CancellationToken, Task> ApplyAsync, Func<CancellationToken, Task> ResetAsync);

/// <summary>Passes each event of one topic to the application's class. A rebuild covers all topics of that class.</summary>
/// <param name="site">The source and the database.</param>
/// <param name="bind">Resolves the class in a scope, for the context of that scope.</param>
internal sealed class ClassProjection(ProjectionSite site, Func<DbContext, IServiceProvider, ProjectionCalls> bind) : ProjectionTable(site)
{
    private const int LongReplayEvents = 1000;

    /// <summary>The upper half of an owner's tag, which has the version in its lower half. Release 0.8 has written random owners.</summary>
    private const long VersionTag = 0x76657273L << 32;

    private enum Reset
    {
        /// <summary>The projection has applied no event yet, so it has no rows.</summary>
        Positions,

        /// <summary>Also deletes the application's rows.</summary>
        Rows,

        /// <summary>Also applies the events again.</summary>
        Replay,
    }

    public int Version { get; init; }

    public bool RebuildsAfterRestore { get; init; }

    /// <summary>Null unless the class reacts to erasures.</summary>
    public EraseCall? Erase { get; init; }

    public bool MergesTopics { get; init; }

    /// <summary>Throws if the class cannot take an event's data; null if it takes raw events.</summary>
    public Action<Event>? Read { get; init; }

    public override bool RepairsItself => RebuildsAfterRestore;

    /// <summary>A rebuild in one transaction shows no progress.</summary>
    public override TimeSpan StuckTimeout => TimeSpan.FromMinutes(2);

    private ProjectionErasures? Erasures => Erase is null ? null : Marks;

    private ProjectionErasures Marks => new(this, Erase);

    public override bool IsOfOtherBuild(ProjectionProgress progress) => progress.Position > 0 && Version > VersionOf(progress.Owner);

    /// <summary>A position means nothing while the rows are those of other topics.</summary>
    public override async Task<ProjectionProgress> ReadProgressAsync(CancellationToken cancellation)
    {
        var counts = Shared is null || await Shared.IsMarkedAsync(Database, cancellation).ConfigureAwait(false);
        var progress = await base.ReadProgressAsync(cancellation).ConfigureAwait(false);
        progress = Erasures is { } erasures ? await erasures.AddToAsync(progress, cancellation).ConfigureAwait(false) : progress;
        return counts && !SharedRow.IsMark(progress.Position) ? progress : progress with { Position = 0, PublishedAtUnixMs = null };
    }

    public override async Task<bool> HasRemainsAsync(ProjectionProgress progress, CancellationToken cancellation)
    {
        if (Erase is not null || progress.Position == 0 || (await Source.ReadEndAsync(cancellation)).LastErasure is not (> 0 and var last))
        {
            return false;
        }

        // The last erasure also changes for other reasons, such as a deleted topic, so the feed decides.
        var mark = (await Marks.AddToAsync(progress, cancellation)).Erasure ?? 0;
        return mark < last && (await Marks.ReadAfterAsync(mark, cancellation)).Streams.Count > 0;
    }

    public override async Task<ProjectionRun?> TryTakeOverAsync(CancellationToken cancellation)
    {
        var whole = await (Shared?.GetOrAddAsync(Database, cancellation) ?? base.ReadProgressAsync(cancellation));
        if (IsOfOtherTopics(whole))
        {
            await ChangeTopicsAsync(whole, cancellation);
            return null;
        }

        var stored = await ReadProgressAsync(cancellation);
        if (await NeedsRebuildAsync(stored, cancellation))
        {
            await RebuildItselfAsync(whole, cancellation);
            return null;
        }

        await Marks.PrepareAsync(hasRows: stored.Position > 0, cancellation);
        var owner = NewOwner();
        var taken = await Database.UseAsync(db => Own(db.Rows<ProjectionRow>()).Where(row => row.Owner == stored.Owner)
            .ExecuteUpdateAsync(set => set.SetProperty(row => row.Owner, owner), cancellation));
        var progress = await ReadProgressAsync(cancellation);
        if (taken == 0 || progress.Owner != owner)
        {
            return null;
        }

        await Source.RequireAsync(progress, cancellation);
        ProjectionRun run = MergesTopics ? new MergedRun(this, progress) : new Run(this, progress);
        return Erasures is { } erasures ? new ErasingRun(this, erasures, run) : run;
    }

    public override async Task CheckDeploymentAsync(CheckRun run, string subject)
    {
        try
        {
            await Database.UseAsync((db, services) => Task.FromResult(Bind(db, services)));
        }
        catch (InvalidOperationException missing)
        {
            run.Add(subject, CheckOutcome.Break, $"the projection cannot be made: {missing.Message}");
            return;
        }

        try
        {
            var start = await Database.ReadIfMigratedAsync(FindStartAsync, run.Cancellation) ?? ProjectionProgress.Start;
            await Source.RequireAsync(start, run.Cancellation);
            await EventCheck.RunAsync(run, subject, Topic, start.Position, each => Read?.Invoke(each), isFiltered: false);
        }
        catch (ActorClusterException stop) when (stop.Code is ErrorCodes.Conflict or ErrorCodes.Compacted)
        {
            run.Add(subject, CheckOutcome.Break, $"the projection would stop: {stop.Message}");
        }
    }

    public override async Task RequireEventsAsync(long from, CancellationToken cancellation)
    {
        foreach (var (part, position) in await StartsAsync(from, cancellation).ConfigureAwait(false))
        {
            await part.Source.RequireAsync(ProjectionProgress.Start with { Position = position }, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Only the application knows the tables, so one transaction hides the whole replay from their readers.</summary>
    public override Task RebuildAsync(long from, CancellationToken cancellation) =>
        Task.Run(() => ResetAsync(from, Reset.Replay, seen: null, cancellation));

    public override Task StartRebuildAsync(long from, CancellationToken cancellation) =>
        ResetAsync(from, Reset.Rows, seen: null, cancellation);

    /// <summary>Applies a batch in one transaction, if the rows of all these parts are as they were.</summary>
    public Task<bool> ApplyAsync(
        List<(ClassProjection Part, ProjectionProgress Progress)> before, List<(ClassProjection Part, Event Event)> batch,
        CancellationToken cancellation) => Database.UseAsync((db, services) =>
    {
        var calls = before.ToDictionary(each => each.Part, each => each.Part.Bind(db, services));
        var (part, last) = batch[^1];
        var written = part.Taken(db, before.Find(each => each.Part == part).Progress.Owner).Where(row => row.Position == last.Offset);
        var subject = part.Describe([.. batch.Where(each => each.Part == part).Select(each => each.Event)]);
        return InTransactionAsync(db, subject, FenceAsync, ApplyAllAsync, written, cancellation);

        async Task<bool> FenceAsync()
        {
            var isMoved = Shared is null || await Shared.LockAsync(db, cancellation);
            foreach (var (each, progress) in before)
            {
                var after = batch.FindLast(applied => applied.Part == each).Event is { } newest ? progress.After(newest) : progress;
                isMoved = isMoved && await each.MoveAsync(db, progress, after, cancellation);
            }

            return isMoved;
        }

        async Task ApplyAllAsync()
        {
            foreach (var (each, received) in batch)
            {
                await each.ApplyOneAsync(db, calls[each], received, cancellation);
            }
        }
    });

    private static int VersionOf(Guid owner) => OwnerTag.Of(owner) is var tag && tag >> 32 == VersionTag >> 32 ? (int)tag : 0;

    /// <summary>Runs a change if the fence updates the projection's row, which <paramref name="written"/> then finds.</summary>
    public Task<bool> InTransactionAsync(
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

            await (Erase is null ? Task.CompletedTask : SqliteBytes.OverwriteDeletedAsync(db, cancellation)).ConfigureAwait(false);
            await change().ConfigureAwait(false);
            return true;
        }
    }

    private ProjectionCalls Bind(DbContext db, IServiceProvider services) => bind(db, services);

    private Guid NewOwner() => OwnerTag.NewOwner(VersionTag + Version);

    private bool IsOfOtherTopics(ProjectionProgress whole) =>
        Shared is null ? SharedRow.IsMark(whole.Position) : whole.Position != Shared.Mark;

    private async Task<bool> NeedsRebuildAsync(ProjectionProgress stored, CancellationToken cancellation) =>
        IsOfOtherBuild(stored) || (RebuildsAfterRestore && await Source.IsRestoredAsync(stored, cancellation));

    /// <summary>The progress from which a takeover would go on.</summary>
    private async Task<ProjectionProgress> FindStartAsync(CancellationToken cancellation)
    {
        var whole = await (Shared?.ReadAsync(Database, cancellation) ?? base.ReadProgressAsync(cancellation));
        if (IsOfOtherTopics(whole))
        {
            RequireVersionForTopics(whole);
            return ProjectionProgress.Start;
        }

        var stored = await ReadProgressAsync(cancellation);
        return await NeedsRebuildAsync(stored, cancellation) ? ProjectionProgress.Start : stored;
    }

    /// <summary>Without this rule, an old and a new build would rebuild in turn for as long as both run.</summary>
    private void RequireVersionForTopics(ProjectionProgress whole)
    {
        if (whole.Position > 0 && Version <= VersionOf(whole.Owner))
        {
            var name = Shared?.Name ?? Name;
            throw new ActorClusterException(
                ErrorCodes.Conflict, $"the rows of '{name}' were built from other topics: raise its Version, or rebuild it");
        }
    }

    private Task ChangeTopicsAsync(ProjectionProgress whole, CancellationToken cancellation)
    {
        RequireVersionForTopics(whole);
        return whole.Position == 0 ? ResetAsync(from: 1, Reset.Positions, whole, cancellation) : RebuildItselfAsync(whole, cancellation);
    }

    private async Task RebuildItselfAsync(ProjectionProgress whole, CancellationToken cancellation)
    {
        Log.LogInformation("The projection {Name} is being rebuilt for version {Version} or after a restore", Name, Version);
        await RequireEventsAsync(from: 1, cancellation);
        await ResetAsync(from: 1, Reset.Replay, whole, cancellation);
    }

    /// <summary>An offset means nothing across topics. With several, it only accepts the loss of removed events before it.</summary>
    private async Task<List<(ClassProjection Part, long Position)>> StartsAsync(long from, CancellationToken cancellation)
    {
        List<(ClassProjection Part, long Position)> starts = [];
        foreach (var part in Shared?.OpenParts() ?? [this])
        {
            var first = Shared is null || from == 1 ? from : await part.FirstOffsetAsync(cancellation).ConfigureAwait(false);
            starts.Add((part, Math.Min(from, first) - 1));
        }

        return starts;
    }

    private async Task<long> FirstOffsetAsync(CancellationToken cancellation) =>
        await Source.FirstOffsetAsync(await Source.ReadEndAsync(cancellation).ConfigureAwait(false), cancellation).ConfigureAwait(false);

    /// <summary>Fences the running instances and moves the positions of all topics back, in one transaction.</summary>
    /// <param name="from">The first offset to apply again.</param>
    /// <param name="reset">What else the transaction does.</param>
    /// <param name="seen">It does nothing if the shared row differs from this one, because another part came first. Null for any.</param>
    /// <param name="cancellation">Cancels the transaction.</param>
    private async Task ResetAsync(long from, Reset reset, ProjectionProgress? seen, CancellationToken cancellation)
    {
        var starts = await StartsAsync(from, cancellation).ConfigureAwait(false);
        await (Shared?.GetOrAddAsync(Database, cancellation) ?? Task.CompletedTask).ConfigureAwait(false);
        List<(ProjectionErasures Erasures, long Last)> needless = [];
        foreach (var (part, _) in starts)
        {
            await part.GetOrAddAsync(cancellation).ConfigureAwait(false);
            needless.Add((part.Marks, await part.Marks.PrepareAsync(hasRows: true, cancellation).ConfigureAwait(false)));
        }

        var owner = NewOwner();
        await Database.UseAsync((db, services) =>
        {
            return InTransactionAsync(db, "the rebuild", TakeAsync, ChangeAsync, Taken(db, owner), cancellation);

            async Task<bool> TakeAsync()
            {
                var isTaken = Shared is null || await Shared.MarkAsync(db, owner, seen, cancellation).ConfigureAwait(false);
                foreach (var (part, position) in starts)
                {
                    isTaken = isTaken && await part.TakeRowAsync(db, owner, position, cancellation).ConfigureAwait(false);
                }

                return isTaken;
            }

            async Task ChangeAsync()
            {
                foreach (var (erasures, last) in needless)
                {
                    await erasures.SaveAsync(db, last, cancellation).ConfigureAwait(false);
                }

                await (reset == Reset.Positions ? Task.CompletedTask : ClearAsync(db, services, cancellation)).ConfigureAwait(false);
                foreach (var together in reset == Reset.Replay ? starts.Chunk(MergesTopics ? starts.Count : 1) : [])
                {
                    await ReplayAsync(db, services, owner, together, cancellation).ConfigureAwait(false);
                }
            }
        }).ConfigureAwait(false);
        starts.ForEach(start => start.Part.Local.WakeOwner());
    }

    private IQueryable<ProjectionRow> Taken(DbContext db, Guid owner) => Own(db.Rows<ProjectionRow>()).Where(row => row.Owner == owner);

    private async Task<bool> TakeRowAsync(DbContext db, Guid owner, long position, CancellationToken cancellation) =>
        await Own(db.Rows<ProjectionRow>()).ExecuteUpdateAsync(
            set => set.SetProperty(row => row.Owner, owner).SetProperty(row => row.Position, position)
                .SetProperty(row => row.PublishedAtUnixMs, (long?)null),
            cancellation).ConfigureAwait(false) > 0;

    private async Task ClearAsync(DbContext db, IServiceProvider services, CancellationToken cancellation)
    {
        await ResetGuard.RunAsync(db, bind(db, services).ResetAsync, cancellation).ConfigureAwait(false);
        db.ChangeTracker.Clear();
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
                Log.LogWarning(
                    "The rebuild of {Name} has applied {Count} events in one transaction so far, for which other writers may be waiting. "
                    + "StartRebuildAsync replays in the background instead", Name, count);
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
            if (!await projection.ApplyAsync([(projection, Progress)], [.. events.Select(each => (projection, each))], cancellation))
            {
                return false;
            }

            Progress = Progress.After(events[^1]);
            return true;
        }
    }
}
