using ActorCluster.Client;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Topics;
using ActorCluster.EntityFrameworkCore.Projecting.Rules;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>The methods of an application's projection, bound to a context.</summary>
internal sealed record ProjectionCalls(Func<Event, CancellationToken, Task> ApplyAsync, Func<CancellationToken, Task> ResetAsync);

/// <summary>Passes each event of one topic to the application's class. A rebuild covers all topics of that class.</summary>
/// <param name="site">The source and the database.</param>
/// <param name="code">Names the class's code.</param>
/// <param name="bind">Resolves the class in a scope, for the context of that scope.</param>
internal sealed class ClassProjection(ProjectionSite site, ProjectionCode code, Func<DbContext, IServiceProvider, ProjectionCalls> bind)
    : ProjectionTable(site)
{
    private const string Caveat = "the projection's code was not compared with its rows. If it gives other rows now, raise its Version";

    public bool RebuildsAfterRestore { get; init; }

    /// <summary>Null unless the class reacts to erasures.</summary>
    public EraseCall? Erase { get; init; }

    public bool MergesTopics { get; init; }

    /// <summary>Throws if the class cannot take an event's data; null if it takes raw events.</summary>
    public Action<Event>? Read { get; init; }

    public override bool RepairsItself => RebuildsAfterRestore;

    /// <summary>A rebuild in one transaction shows no progress.</summary>
    public override TimeSpan StuckTimeout => TimeSpan.FromMinutes(2);

    public ProjectionErasures Marks => new(this, Erase);

    public ProjectionRebuild Rebuild => new(this);

    /// <summary>Null if erasures leave the rows as they are. In a local file, a class that cannot erase is rebuilt instead.</summary>
    private ProjectionErasures? Erasures => Erase is not null || Database.IsLocal ? Marks : null;

    public override bool IsOfOtherBuild(ProjectionProgress progress) =>
        Judge(progress) is not (CodeVerdict.Continue or CodeVerdict.LeaveToHigher);

    public override async Task<bool> IsLeftToOthersAsync(CancellationToken cancellation)
    {
        var whole = await ReadWholeAsync(cancellation);
        return IsOfOthers(Judge(IsOfOtherTopics(whole) ? whole : await ReadProgressAsync(cancellation)));
    }

    /// <summary>A position means nothing while the rows are those of other topics.</summary>
    public override async Task<ProjectionProgress> ReadProgressAsync(CancellationToken cancellation)
    {
        var counts = Shared is null || await Shared.IsMarkedAsync(Database, cancellation).ConfigureAwait(false);

        // In this order, because a rebuild in between must not pair its new mark with the position of the rows that it has emptied.
        var followed = Erasures is { } erasures ? await erasures.ReadAsync(cancellation).ConfigureAwait(false) : (long?)null;
        var progress = await base.ReadProgressAsync(cancellation).ConfigureAwait(false) with { Erasure = followed };
        return counts && !SharedRow.IsMark(progress.Position) ? progress : progress with { Position = 0, PublishedAtUnixMs = null };
    }

    public override async Task<bool> HasRemainsAsync(ProjectionProgress progress, CancellationToken cancellation)
    {
        if (Erasures is not null || progress.Position == 0
            || (await Source.ReadEndAsync(cancellation)).LastErasure is not (> 0 and var last))
        {
            return false;
        }

        // The last erasure also changes for other reasons, such as a deleted topic, so the feed decides.
        var mark = await Marks.ReadAsync(cancellation);
        return mark < last && (await Marks.ReadAfterAsync(mark, cancellation)).Streams.Count > 0;
    }

    public override async Task<ProjectionRun?> TryTakeOverAsync(CancellationToken cancellation)
    {
        var whole = await (Shared?.GetOrAddAsync(Database, cancellation) ?? base.ReadProgressAsync(cancellation));
        var hasOtherTopics = IsOfOtherTopics(whole);
        var stored = hasOtherTopics ? whole : await ReadProgressAsync(cancellation);
        if (IsOfOthers(Judge(stored)))
        {
            return null;
        }

        if (hasOtherTopics && whole.Position == 0)
        {
            await Rebuild.RunAsync(from: 1, RebuildExtent.Positions, whole, cancellation);
            return null;
        }

        if (await NeedsRebuildAsync(stored, hasOtherTopics, cancellation))
        {
            Log.LogInformation("The projection {Name} is being rebuilt for other code, or after a restore", Name);

            // A replay in one transaction would hold up a local file's other tables.
            await Rebuild.RunAsync(from: 1, Database.IsLocal ? RebuildExtent.Rows : RebuildExtent.Replay, whole, cancellation);
            return null;
        }

        if (Judge(stored) == CodeVerdict.RebuildIfPossible)
        {
            Log.LogWarning("The projection {Name} keeps the rows of an earlier build, because its topics lack events for a rebuild", Name);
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

        if (!await ContinuesAsync(progress, cancellation))
        {
            throw Source.Discontinued(progress);
        }

        ProjectionRun run = MergesTopics ? new MergedRun(this, progress) : new Run(this, progress);
        if (Erase is not null)
        {
            return new ErasingRun(this, Marks, run);
        }

        return Database.IsLocal ? new RebuildingRun(this, run) : run;
    }

    /// <summary>A new local file would otherwise take a deleted topic for an empty one, and replace the last copy of its rows.</summary>
    public override async Task<bool> ContinuesAsync(ProjectionProgress progress, CancellationToken cancellation)
    {
        if (Database.IsLocal && progress.Position == 0)
        {
            await Source.RequireEveryEventAsync(from: 1, cancellation).ConfigureAwait(false);
        }

        return await base.ContinuesAsync(progress, cancellation).ConfigureAwait(false);
    }

    public override async Task CheckDeploymentAsync(CheckRun run, string subject)
    {
        try
        {
            await Database.InspectAsync((db, services) => Bind(db, services));
        }
        catch (InvalidOperationException missing)
        {
            run.Add(subject, CheckOutcome.Break, $"the projection cannot be made: {missing.Message}");
            return;
        }

        try
        {
            // A local file belongs to its running instance, and any start may have to fill a new one.
            var stored = Database.IsLocal ? null : await Database.ReadIfMigratedAsync(FindStartAsync, run.Cancellation);
            var start = stored ?? ProjectionProgress.Start;
            await Source.RequireAsync(start, run.Cancellation);
            await EventCheck.RunAsync(run, subject, Topic, start.Position, each => Read?.Invoke(each), isFiltered: false, Caveat);
        }
        catch (ActorClusterException stop) when (stop.Code is ErrorCodes.Conflict or ErrorCodes.Compacted)
        {
            run.Add(subject, CheckOutcome.Break, $"the projection would stop: {stop.Message}");
        }
    }

    public override Task RequireEventsAsync(long from, CancellationToken cancellation) => Rebuild.RequireEventsAsync(from, cancellation);

    /// <summary>Only the application knows the tables, so one transaction hides the whole replay from their readers.</summary>
    public override Task RebuildAsync(long from, CancellationToken cancellation) =>
        Task.Run(() => Rebuild.RunAsync(from, RebuildExtent.Replay, seen: null, cancellation));

    public override Task StartRebuildAsync(long from, CancellationToken cancellation) =>
        Rebuild.RunAsync(from, RebuildExtent.Rows, seen: null, cancellation);

    /// <inheritdoc cref="CommitAsync"/>
    /// <exception cref="ActorClusterException">An import has brought back an event that the rows may have counted.</exception>
    public async Task<bool> ApplyAsync(
        List<(ClassProjection Part, ProjectionProgress Progress)> before, List<(ClassProjection Part, Event Event)> batch,
        CancellationToken cancellation)
    {
        var imports = batch.DistinctBy(each => (each.Part, ReturnedEvents.LostThrough(each.Event.Headers)));
        foreach (var (part, first) in imports)
        {
            await part.RequireUncountedAsync(first, cancellation);
        }

        return await CommitAsync(before, batch, cancellation);
    }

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

            await (Erasures is null ? Task.CompletedTask : SqliteBytes.OverwriteDeletedAsync(db, cancellation)).ConfigureAwait(false);
            await change().ConfigureAwait(false);
            return true;
        }
    }

    public ProjectionCalls Bind(DbContext db, IServiceProvider services) => bind(db, services);

    public Guid NewOwner() => code.NewOwner(IsDevelopment);

    public IQueryable<ProjectionRow> Taken(DbContext db, Guid owner) => Own(db.Rows<ProjectionRow>()).Where(row => row.Owner == owner);

    /// <summary>Saves after each event, so that the next event's queries see its rows.</summary>
    public async Task ApplyOneAsync(DbContext db, ProjectionCalls calls, Event received, CancellationToken cancellation)
    {
        try
        {
            await calls.ApplyAsync(received, cancellation);
            await db.SaveChangesAsync(cancellation);
            db.ChangeTracker.Clear();
        }
        catch (Exception cause) when (!cancellation.IsCancellationRequested)
        {
            // The message of a failed save only refers to its inner exception.
            var reason = cause is DbUpdateException { InnerException: { } inner } ? inner.Message : cause.Message;
            throw new InvalidOperationException($"offset {received.Offset} of topic '{Topic}' cannot be applied: {reason}", cause);
        }
    }

    private static bool IsOfOthers(CodeVerdict verdict) => verdict is CodeVerdict.LeaveToHigher or CodeVerdict.AwaitVersions;

    /// <summary>Applies a batch in one transaction, if the rows of all these parts are as they were.</summary>
    private Task<bool> CommitAsync(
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

    private async Task RequireUncountedAsync(Event received, CancellationToken cancellation)
    {
        var lostThrough = ReturnedEvents.LostThrough(received.Headers);
        if (lostThrough == 0)
        {
            return;
        }

        var first = await Source.FirstOffsetAsync(cancellation);
        if (ReturnedEvents.MayBeCounted(lostThrough, first - 1, await Marks.ReadStartAsync(cancellation)))
        {
            var remedy = $"rebuild the projection from offset {first}";
            throw new ActorClusterException(ErrorCodes.Conflict, ReturnedEvents.Describe(Topic, received.Offset, remedy));
        }
    }

    private CodeVerdict Judge(ProjectionProgress rows) => code.Judge(rows, Instance, IsDevelopment);

    private Task<ProjectionProgress> ReadWholeAsync(CancellationToken cancellation) =>
        Shared?.ReadAsync(Database, cancellation) ?? base.ReadProgressAsync(cancellation);

    private bool IsOfOtherTopics(ProjectionProgress whole) =>
        Shared is null ? SharedRow.IsMark(whole.Position) : whole.Position != Shared.Mark;

    /// <param name="stored">The progress of this topic; with other topics, that of the whole projection.</param>
    /// <param name="hasOtherTopics">Whether the rows were built from other topics.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="ActorClusterException">The projection can neither go on nor rebuild itself.</exception>
    private async Task<bool> NeedsRebuildAsync(ProjectionProgress stored, bool hasOtherTopics, CancellationToken cancellation)
    {
        var verdict = Judge(stored);
        if (verdict == CodeVerdict.RebuildIfPossible && await Rebuild.HasAllEventsAsync(cancellation))
        {
            return true;
        }

        var hasSameVersion = verdict is CodeVerdict.Continue or CodeVerdict.RebuildIfPossible;
        if (hasSameVersion && hasOtherTopics)
        {
            // Otherwise an old and a new build would rebuild in turn for as long as both run.
            var name = Shared?.Name ?? Name;
            throw new ActorClusterException(
                ErrorCodes.Conflict, $"the rows of '{name}' were built from other topics: raise its Version, or rebuild it");
        }

        if (hasSameVersion && !(RebuildsAfterRestore && await Source.IsRestoredAsync(stored, cancellation)))
        {
            return false;
        }

        await Rebuild.RequireFirstEventsAsync(cancellation);
        return true;
    }

    /// <summary>The progress from which a takeover would go on.</summary>
    private async Task<ProjectionProgress> FindStartAsync(CancellationToken cancellation)
    {
        var whole = await ReadWholeAsync(cancellation);
        var hasOtherTopics = IsOfOtherTopics(whole);
        var stored = hasOtherTopics ? whole : await ReadProgressAsync(cancellation);
        var beginsAnew = stored.Position == 0 || await NeedsRebuildAsync(stored, hasOtherTopics, cancellation);
        return beginsAnew ? ProjectionProgress.Start : stored;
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
