using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Hosting.Spaces;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>The projections of one context, and the background work that runs them.</summary>
internal sealed class ProjectionSet(
    List<ProjectionDefinition> all, Database database, HostCluster cluster, TimeProvider time, ILoggerFactory loggers)
{
    private readonly ILogger _log = loggers.CreateLogger(Worker.TelemetryName);
    private readonly ConcurrentDictionary<string, LocalProjection> _locals = [];

    public required InstanceReporter Instance { get; init; }

    public bool IsDevelopment { get; init; }

    public IReadOnlyList<ProjectionDefinition> All => all;

    /// <summary>Those of the projections that run in this instance or wait for their lock.</summary>
    public IEnumerable<ProjectionStatus> Statuses => _locals.Values.Select(local => local.Watch?.Status).OfType<ProjectionStatus>();

    /// <summary>The projection of one space, which has a row of its own. Use it in that space's scope.</summary>
    public ProjectionTable Open(ProjectionDefinition definition, string? space)
    {
        var isOwn = space is null || space == new SpaceRule(cluster, definition.Spaces).Own;
        var suffix = isOwn ? "" : $"@{space}";
        var name = definition.Name + suffix;
        var whole = definition.WholeName;
        var local = _locals.GetOrAdd(name, _ => new(SkippingTime.ForPollingIn(time)));
        return definition.Open(new(name, definition.Topic, cluster, database, all, local, _log)
        {
            Instance = Instance,
            IsDevelopment = IsDevelopment,
            Shared = whole == definition.Name ? null : new(whole + suffix, PartsOf(whole), part => Open(part, space)),
        });
    }

    /// <summary>A projection's definition for each of its topics; only one if the name includes a topic.</summary>
    public List<ProjectionDefinition> PartsOf(string name) => all.FindAll(each => each.WholeName == name || each.Name == name);

    public List<string> NamesOf(Type type) => [.. all.Where(each => each.Class == type).Select(each => each.WholeName).Distinct()];

    /// <summary>Whether the cluster has the event at which any projection stands. It is true if none has applied an event.</summary>
    public async Task<bool> HasKnownPositionAsync(CancellationToken cancellation)
    {
        var rows = await database.UseAsync(db => db.Rows<ProjectionRow>()
            .Where(row => row.Position > 0 && row.PublishedAtUnixMs != null).ToListAsync(cancellation)).ConfigureAwait(false);
        var positions = (
            from row in rows
            from definition in all
            where row.Name == definition.Name || row.Name.StartsWith($"{definition.Name}@", StringComparison.Ordinal)
            let space = row.Name == definition.Name ? null : row.Name[(definition.Name.Length + 1)..]
            let progress = new ProjectionProgress(row.Identity, row.Owner, row.Position, row.PublishedAtUnixMs)
            select (definition.Topic, space, progress)).ToList();
        foreach (var (topic, space, progress) in positions)
        {
            using var scope = SpaceScope.Replace(space);
            try
            {
                if (!await new ProjectionSource(cluster, topic).IsRestoredAsync(progress, cancellation).ConfigureAwait(false))
                {
                    return true;
                }
            }
            catch (ActorClusterException missing) when (space is not null && missing.Code is ErrorCodes.Invalid or ErrorCodes.NotFound)
            {
                _log.LogDebug(missing, "The cluster has no space {Space}", space);
            }
        }

        return positions is [];
    }

    /// <summary>The spaces of a pattern that exist, and that the host's user may use.</summary>
    /// <exception cref="ActorClusterException">The node cannot tell, because it has no leader.</exception>
    public async Task<UsableSpaces> ListSpacesAsync(SpacePattern pattern, CancellationToken cancellation)
    {
        var calls = cluster.Client!.Calls.InSpace(null);
        var list = (await calls.GetAsync($"{UsableSpaces.Path}?match={pattern}&known=", cancellation)).Read<UsableSpaces>();
        return list.HasLeader
            ? list
            : throw new ActorClusterException(ErrorCodes.Unavailable, "the spaces cannot be listed, because the node has no leader");
    }

    /// <summary>Decides when the database lets a new instance become ready.</summary>
    public Worker ReadinessWorker() => database.File is { } file
        ? new LocalFill(database, file, this, time, loggers)
        : new MigrationCheck(database, hasProjections: all.Exists(each => each.Code is not null), time, loggers);

    public Worker[] WorkersOf(ProjectionDefinition definition)
    {
        var runner = new ProjectionRunner(database, Open(definition, space: null), definition.ShownName, cluster.Api, time, loggers);
        var watch = new ProjectionWatch(runner, time, loggers);
        return [runner, watch, new TableReporter(watch, definition.ShownName, database, cluster, time, loggers) { Instance = Instance }];
    }

    public CheckedPart CheckOf(ProjectionDefinition definition)
    {
        database.Validate();
        var subject = definition.ShownName;
        return new(CheckStage.Tables, subject, definition.Spaces, run => Open(definition, run.Space).CheckDeploymentAsync(run, subject));
    }

    public SpaceJobDefinition JobOf(ProjectionDefinition definition)
    {
        database.Validate();
        return new($"projection '{definition.Name}'", definition.Spaces!, space =>
        {
            var runner = new ProjectionRunner(database, Open(definition, space.Name), definition.ShownName, space.Cluster, time, loggers);
            var watch = new ProjectionWatch(runner, time, loggers);
            var reporter = new TableReporter(watch, definition.ShownName, database, HostCluster.Of(space.Cluster), time, loggers);
            return new ProjectionJob(runner, watch, reporter);
        })
        {
            Part = (PartKind.Table, definition.ShownName),
        };
    }
}
