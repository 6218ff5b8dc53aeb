using ActorCluster.Client;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore.Legacy.Projecting;
using ActorCluster.EntityFrameworkCore.Projecting.Rules;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>
/// Keeps a row for each stream of an aggregate. A deployment, a restore, an emptied table and a rebuild all end in a takeover, which
/// starts a <see cref="RowCheck"/>. The position keeps following new events meanwhile, and the old rows stay until they are replaced.
/// </summary>
internal sealed class AggregateTable<T>(ProjectionSite site, TableBuild build, Func<T, bool>? deletesRowWhen) : ProjectionTable(site)
    where T : class
{
    public ClusterCalls Calls { get; } = site.Cluster.Client?.Calls
        ?? throw new InvalidOperationException("an aggregate's table needs the host's own cluster, and no mock");

    public TableMarkers Markers => field ??= new(Name);

    public ParkedRows ParkedRows => field ??= new(Name);

    public ErasureList Erasures => field ??= new(Calls, Topic);

    public override int MaxBatchEvents => 1024;

    public override bool RepairsItself => true;

    /// <summary>A takeover from a dead instance needs about half of this.</summary>
    public override TimeSpan StuckTimeout => TimeSpan.FromSeconds(20);

    public override TableVersion? CodeVersion =>
        build.Version is { } version && !Database.IsLocal ? new(Guid.Empty, version, Tag, CanWrite: false) : null;

    private long Tag => build.TagOf<T>(Calls.Values);

    public override IAsyncEnumerable<Event> SubscribeAsync(long from, CancellationToken cancellation) =>
        Client!.OwnTopics.FollowAsync(Topic, from, cancellation, takesVersions: true);

    /// <summary>A waiting event needs no memory for its data if its stream is loaded anew.</summary>
    public override Event Reduce(Event received) => TableLoads<T>.MayFold(received) ? received : new(new Client.Wire.Topics.Event
    {
        Offset = received.Offset,
        AtUnixMs = received.At.ToUnixTimeMilliseconds(),
        Key = received.Key,
    });

    public override bool IsOfOtherBuild(ProjectionProgress progress) => progress.Position > 0 && OwnerTag.Of(progress.Owner) != Tag;

    /// <summary>The query also looks for the row of the last known witness. It is repeated if the table has chosen another one.</summary>
    public override Task<ProjectionProgress> ReadProgressAsync(CancellationToken cancellation) => Database.UseAsync(async db =>
    {
        for (var witness = Local.LastWitness; ;)
        {
            var found = await ProgressQuery<T>.RunAsync(db, Markers, witness ?? "", cancellation).ConfigureAwait(false);
            var rows = found.ConvertAll(each => each.Row);
            var progress = TableMarkers.AddTo(ProgressOf(Markers.OwnRowIn(rows)), rows);
            if (progress.Witness is null || progress.Witness == witness)
            {
                return progress with { IsEmptied = progress.Witness is not null && !found[0].HasWitness };
            }

            witness = progress.Witness;
            Local.LastWitness = witness;
        }
    });

    public override async Task<bool> ContinuesAsync(ProjectionProgress progress, CancellationToken cancellation) =>
        !await Source.IsRestoredAsync(progress, cancellation).ConfigureAwait(false)
        && progress.Position + 1 >= await Source.FirstOffsetAsync(cancellation).ConfigureAwait(false);

    public override Task<List<ParkedStream>> ReadParkedAsync(CancellationToken cancellation) =>
        Database.UseAsync(db => ParkedRows.ReadAsync(db, cancellation));

    public override async Task RetryParkedAsync(CancellationToken cancellation)
    {
        await Database.UseAsync(db => Markers.RequestRetryAsync(db, cancellation));
        Local.WakeOwner();
    }

    /// <summary>Whether a restore may have brought back a stream whose row is deleted, although the position is still right.</summary>
    public async Task<bool> IsErasureUndoneAsync(ProjectionProgress progress, CancellationToken cancellation) =>
        progress.ListedErasure is { } listed && !await Erasures.HasAsync(listed, cancellation);

    public bool HasRow(T? state) => state is not null && deletesRowWhen?.Invoke(state) != true;

    public override Task CheckDeploymentAsync(CheckRun run, string subject) =>
        new TableCheck<T>(this, run, subject).RunAsync(declaresVersion: build.Version is not null);

    public override Task RequireColumnsAsync(CancellationToken cancellation) =>
        Database.UseAsync(async db =>
        {
            await new AggregateRows<T>(db).RequireColumnsAsync(cancellation);
            return true;
        });

    public async Task<bool> HasRowAsync(LoadedStream<T?> written, CancellationToken cancellation)
    {
        if (CodeVersion is not null)
        {
            // A lower version may have written the row before the takeover, so the stream's version does not tell.
            var load = await new StreamLoads<T>(this, mayShareStates: false).LoadAsync([written.Key], events: null, cancellation);
            var compared = await Database.UseAsync(db => new RowComparison<T>().CompareAsync(db, StreamRow.AllIn(load), cancellation));
            return compared is [{ Match: RowMatch.Same }];
        }

        var found = await UseRowsAsync(rows => rows.FindAsync([written.Key], cancellation)).ConfigureAwait(false);
        return found.TryGetValue(written.Key, out var row) ? row.Offset > 0 && row.Version >= written.Version : !HasRow(written.State);
    }

    public override async Task<ProjectionRun?> TryTakeOverAsync(CancellationToken cancellation)
    {
        Calls.State.Get<AggregateWarnings>().Announce<T>();
        if (!build.HasOwnColumns && await FindEarlierColumnsAsync(cancellation) is { } refusal)
        {
            throw new InvalidOperationException(refusal);
        }

        build.HasOwnColumns = true;
        var end = await Source.ReadEndAsync(cancellation);
        await Markers.AddMissingAsync(Database, end.Tenant, cancellation);
        var before = await ReadProgressAsync(cancellation);
        var after = await PlanAsync(before, end, cancellation) with { Owner = OwnerTag.NewOwner(Tag) };
        var progress = await ChangeAsync(before, after, cancellation) ? await ReadProgressAsync(cancellation) : null;
        if (progress?.Owner != after.Owner)
        {
            return null;
        }

        var parked = ParkedSet.Of(progress.Parked > 0 ? await ReadParkedAsync(cancellation) : [], progress.UndecidedThrough);
        var writer = await Database.UseAsync(db => Task.FromResult(RowWriter<T>.For(db)));
        return new AggregateRun<T>(this, new(this, writer, progress, parked));
    }

    protected override async Task<string> DescribeLostAsync(long lastKept, long position, CancellationToken cancellation) =>
        $"the log lacks changes of {await UseRowsAsync(rows => rows.CountAfterAsync(lastKept, cancellation))} of its rows";

    /// <summary>A row needs only what its stream still has.</summary>
    public override Task RequireEventsAsync(long from, CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Fences the running instance, whose next takeover finds the check. That covers every stream, whatever the offset.</summary>
    public override async Task RebuildAsync(long from, CancellationToken cancellation)
    {
        await GetOrAddAsync(cancellation).ConfigureAwait(false);
        var end = await Source.ReadEndAsync(cancellation).ConfigureAwait(false);
        await Markers.AddMissingAsync(Database, end.Tenant, cancellation).ConfigureAwait(false);
        var owner = Guid.NewGuid();
        await Database.UseAsync(db => SingleAttempt.InTransactionAsync(db, "the rebuild", () => StartAsync(db), null, cancellation))
            .ConfigureAwait(false);
        Local.WakeOwner();

        async Task<bool> StartAsync(DbContext db)
        {
            await Own(db.Rows<ProjectionRow>()).ExecuteUpdateAsync(set => set.SetProperty(row => row.Owner, owner), cancellation)
                .ConfigureAwait(false);
            var started = ProjectionProgress.Start with { Check = new(CheckPhase.Rows, Cursor: 0, IsUrgent: true) { Step = owner } };
            await Markers.SaveAsync(db, ProjectionProgress.Start, started, cancellation).ConfigureAwait(false);
            return true;
        }
    }

    public override Task DropAsync(CancellationToken cancellation) =>
        Database.UseAsync(db => SingleAttempt.InTransactionAsync(db, "the removal", async () =>
        {
            var names = Markers.Names;
            await SqliteBytes.OverwriteDeletedAsync(db, cancellation);
            await db.Rows<ProjectionRow>().Where(row => names.Contains(row.Name)).ExecuteDeleteAsync(cancellation);
            await ParkedRows.ClearAsync(db, cancellation);
            await new AggregateRows<T>(db).DeleteAllAsync(cancellation);
            return true;
        }, hasFirstWrite: null, cancellation));

    public Task<bool> IsAtAsync(DbContext db, ProjectionProgress progress, CancellationToken cancellation) =>
        Own(db.Rows<ProjectionRow>()).AnyAsync(row => row.Owner == progress.Owner && row.Position == progress.Position, cancellation);

    /// <inheritdoc cref="EarlierColumns.FindAsync"/>
    public Task<string?> FindEarlierColumnsAsync(CancellationToken cancellation) =>
        Database.UseAsync(db => EarlierColumns.FindAsync(db, db.TypeOf<T>(), cancellation));

    public Task<TResult> UseRowsAsync<TResult>(Func<AggregateRows<T>, Task<TResult>> use) => Database.UseAsync(db => use(new(db)));

    private async Task<ProjectionProgress> PlanAsync(ProjectionProgress stored, TopicEnd end, CancellationToken cancellation)
    {
        var isRestored = !end.IsOfOtherTenant(stored) && await Source.IsRestoredAsync(stored, cancellation);

        // A table under a new name has rows, but no position.
        var hasOthersRows = OwnerTag.Of(stored.Owner) != Tag
            && (stored.Position > 0 || await UseRowsAsync(rows => rows.ListAsync(fromHash: null, limit: 1, cancellation)) is not []);
        var rewound = isRestored ? await RewindAsync(stored, cancellation) : null;
        var firstOffset = await Source.FirstOffsetAsync(cancellation);
        var isErasureUndone = await IsErasureUndoneAsync(stored, cancellation);
        var next = TableMachine.TakeOver(stored, new(end, firstOffset, hasOthersRows, rewound) { IsErasureUndone = isErasureUndone });
        if (isRestored)
        {
            Log.LogWarning("Topic '{Topic}' has gone back, as after a restore, so {Table} drops the events that it has lost", Topic, Name);
        }
        else if (next.Check is not null && stored.IsEmptied)
        {
            Log.LogWarning("Rows of {Table} were deleted, so it fills itself again", Name);
        }
        else if (next.Check is not null && hasOthersRows)
        {
            Log.LogInformation("{Table} checks its rows in the background, after a deployment or for a rebuild", Name);
        }

        return next;
    }

    /// <summary>
    /// Moves the position before the events that are newer than the last applied one. Writes since the restore then get their rows without
    /// waiting for the check. Any position would be right, because the check covers all events up to it.
    /// </summary>
    private async Task<ProjectionProgress> RewindAsync(ProjectionProgress stored, CancellationToken cancellation)
    {
        var position = await Source.FindLastKeptAsync(stored, cancellation);
        var applied = position > 0 ? await Source.FindAsync(TopicStart.Offset(position), cancellation) : null;
        var rewound = stored with { Position = position, PublishedAtUnixMs = null, UndecidedThrough = null };
        return applied?.Offset == position ? rewound.After(applied) : rewound;
    }

    /// <summary>The transaction of a takeover.</summary>
    private Task<bool> ChangeAsync(ProjectionProgress before, ProjectionProgress after, CancellationToken cancellation) =>
        Database.UseAsync(db => SingleAttempt.InTransactionAsync(db, "the takeover", async () =>
        {
            if (!await MoveAsync(db, before, after, cancellation))
            {
                return false;
            }

            var rows = new AggregateRows<T>(db);
            if (before.Tenant != after.Tenant)
            {
                await rows.DeleteAllAsync(cancellation);
                await ParkedRows.ClearAsync(db, cancellation);
            }

            var hasRowsAhead = await rows.MarkStaleAsync(after.Position, cancellation) > 0;
            var check = TableMachine.CheckAfterTakeover(before, after, hasRowsAhead);
            var saved = after with { Check = check is null ? null : check with { Step = Guid.NewGuid() }, DeletedThrough = 0 };
            await Markers.SaveAsync(db, before, saved, cancellation);
            return true;
        }, hasFirstWrite: null, cancellation));
}
