using ActorCluster.Client;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.EntityFrameworkCore.Projecting.Rules;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// One projection in the database. Each of its transactions begins by updating the projection's row, so they run one at a time, and an
/// instance that has lost the row changes nothing.
/// </summary>
internal abstract class ProjectionTable(ProjectionSite site)
{
    public string Name => site.Name;

    public string Topic => site.Topic;

    public LocalProjection Local => site.Local;

    public Database Database => site.Database;

    public ILogger Log => site.Log;

    public IActorCluster Cluster => site.Cluster.Api;

    /// <inheritdoc cref="HostCluster.Client"/>
    public ActorClusterClient? Client => site.Cluster.Client;

    public SharedRow? Shared => site.Shared;

    public InstanceReporter Instance => site.Instance;

    public bool IsDevelopment => site.IsDevelopment;

    /// <summary>Null unless the builds of this table are ordered by their declared versions.</summary>
    public virtual TableVersion? CodeVersion => null;

    public ProjectionSource Source { get; } = new(site.Cluster, site.Topic);

    public virtual int MaxBatchEvents => 128;

    /// <summary>Whether a takeover goes on if the topic no longer continues the position.</summary>
    public abstract bool RepairsItself { get; }

    /// <summary>How long a caller waits without progress if this instance knows of no failure.</summary>
    public abstract TimeSpan StuckTimeout { get; }

    public virtual IAsyncEnumerable<Event> SubscribeAsync(long from, CancellationToken cancellation) =>
        Cluster.Topics.SubscribeAsync(Topic, from, cancellation);

    /// <summary>The part of an event that <see cref="ProjectionRun.ApplyAsync"/> needs.</summary>
    public virtual Event Reduce(Event received) => received;

    /// <summary>One query. A projection that has never run is at position 0.</summary>
    public virtual Task<ProjectionProgress> ReadProgressAsync(CancellationToken cancellation) => Database.UseAsync(async db =>
        ProgressOf(await Own(db.Rows<ProjectionRow>()).SingleOrDefaultAsync(cancellation).ConfigureAwait(false)));

    public virtual Task<List<ParkedStream>> ReadParkedAsync(CancellationToken cancellation) => Task.FromResult<List<ParkedStream>>([]);

    public virtual Task RetryParkedAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <returns>The projection's identity.</returns>
    public async Task<Guid> GetOrAddAsync(CancellationToken cancellation)
    {
        var added = new ProjectionRow { Name = Name, Identity = Guid.NewGuid() };
        return ProgressOf(await Database.GetOrAddAsync(Own, added, cancellation).ConfigureAwait(false)).Identity;
    }

    /// <summary>Whether the topic's next event follows the position.</summary>
    /// <exception cref="ActorClusterException">Retention has removed that event, and only a rebuild can go on without it.</exception>
    public virtual Task<bool> ContinuesAsync(ProjectionProgress progress, CancellationToken cancellation) =>
        Source.ContinuesAsync(progress, cancellation);

    /// <summary>Whether other code has written the rows, so that a takeover by this instance would check or rebuild them.</summary>
    public abstract bool IsOfOtherBuild(ProjectionProgress progress);

    /// <summary>Whether this instance must not touch the rows, because a higher version of a projection's class may still run.</summary>
    public virtual Task<bool> IsLeftToOthersAsync(CancellationToken cancellation) => Task.FromResult(false);

    public RowAuthor AuthorOf(ProjectionProgress progress) => CodeVersion switch
    {
        _ when !IsOfOtherBuild(progress) => RowAuthor.Accepted,
        null => RowAuthor.Other,
        var own => TableMachine.AuthorOf(OwnerTag.Of(progress.Owner), own, OtherVersionsOf(progress.Identity)),
    };

    public IEnumerable<TableVersion> OtherVersionsOf(Guid identity) => Instance.OtherVersions.Where(each => each.Table == identity);

    /// <summary>Fails if the database lacks a column of the rows.</summary>
    public virtual Task RequireColumnsAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Tells what a takeover by this build would do. It only reads.</summary>
    public abstract Task CheckDeploymentAsync(CheckRun run, string subject);

    /// <summary>After a restore, the rows may be the last copy of what the log has lost. Their repair waits for the resume.</summary>
    /// <returns>Why no takeover may begin now, or null.</returns>
    public async Task<string?> FindHoldAsync(CancellationToken cancellation)
    {
        if (!RepairsItself || !(await Source.ReadEndAsync(cancellation)).IsPaused)
        {
            return null;
        }

        // A rebuild for any one topic of a projection empties the rows of all.
        IEnumerable<ProjectionTable> parts = Shared is null ? [this] : Shared.OpenParts();
        foreach (var part in parts)
        {
            var progress = await part.ReadProgressAsync(cancellation);
            if (await part.Source.IsRestoredAsync(progress, cancellation))
            {
                var lastKept = await part.Source.FindLastKeptAsync(progress, cancellation);
                return $"{await part.DescribeLostAsync(lastKept, progress.Position, cancellation)}. "
                    + "The rows stay as they are until the restore's pause ends, so copy what you need before you resume";
            }
        }

        return null;
    }

    /// <summary>Whether the rows may hold data of a stream that was erased since, and which only a rebuild removes.</summary>
    public virtual Task<bool> HasRemainsAsync(ProjectionProgress progress, CancellationToken cancellation) => Task.FromResult(false);

    /// <summary>Fences all earlier owners, and begins the repair that a deployment or a restore needs.</summary>
    /// <returns>Null if the projection's row has changed meanwhile. Call it again then.</returns>
    public abstract Task<ProjectionRun?> TryTakeOverAsync(CancellationToken cancellation);

    /// <exception cref="ActorClusterException">A rebuild from this offset would lack events.</exception>
    public virtual Task RequireEventsAsync(long from, CancellationToken cancellation) =>
        Source.RequireAsync(ProjectionProgress.Start with { Position = from - 1 }, cancellation);

    /// <summary>Builds the rows again from an offset. Queries see the old rows meanwhile.</summary>
    public abstract Task RebuildAsync(long from, CancellationToken cancellation);

    /// <summary>Leaves the replay to the running instance. A table whose rebuild does that anyway needs no override.</summary>
    public virtual Task StartRebuildAsync(long from, CancellationToken cancellation) => RebuildAsync(from, cancellation);

    /// <summary>Deletes the rows and the progress of the scope's space. Only the application knows a projection's rows.</summary>
    public virtual Task DropAsync(CancellationToken cancellation) => throw new NotSupportedException($"'{Name}' cannot drop its rows");

    public string Describe(IReadOnlyList<Event> events) => events is [var only]
        ? $"offset {only.Offset} of topic '{Topic}'"
        : $"offsets {events[0].Offset} to {events[^1].Offset} of topic '{Topic}'";

    /// <summary>The first statement of a transaction: it locks and updates the projection's row.</summary>
    /// <returns>False if the row has another owner or position than <paramref name="before"/>.</returns>
    public Task<bool> MoveAsync(DbContext db, ProjectionProgress before, ProjectionProgress after, CancellationToken cancellation) =>
        FenceStatement.RunAsync(db, Name, before, after, cancellation);

    public IQueryable<ProjectionRow> Own(IQueryable<ProjectionRow> rows)
    {
        var name = Name;
        return rows.Where(row => row.Name == name);
    }

    protected virtual Task<string> DescribeLostAsync(long lastKept, long position, CancellationToken cancellation) =>
        Task.FromResult($"the log lacks {position - lastKept} of the events that it has applied");

    protected ProjectionProgress ProgressOf(ProjectionRow? row)
    {
        // A collation that ignores case finds the row of another projection, whose position would skip events.
        if (row is not null && row.Name != Name && site.All.Any(other => other.Name == row.Name))
        {
            throw new InvalidOperationException($"the database cannot tell the projections '{Name}' and '{row.Name}' apart: rename one");
        }

        return row is null ? ProjectionProgress.Start : new(row.Identity, row.Owner, row.Position, row.PublishedAtUnixMs);
    }
}
