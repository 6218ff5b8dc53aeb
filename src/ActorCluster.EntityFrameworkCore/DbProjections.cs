using System.Runtime.CompilerServices;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Projecting;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates;
using ActorCluster.EntityFrameworkCore.Projecting.Rules;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.EntityFrameworkCore;

/// <summary>
/// Awaits and rebuilds a context's projections and aggregate tables, in whichever instance they run. One object serves all threads. An
/// unknown name or class throws an <see cref="ArgumentException"/>. Each call concerns the caller's <see cref="SpaceScope"/>.
/// </summary>
/// <typeparam name="TContext">The application's context.</typeparam>
public sealed class DbProjections<TContext>
    where TContext : DbContext
{
    private readonly ProjectionSet _projections;
    private readonly HostCluster _cluster;
    private readonly IHostApplicationLifetime? _host;

    internal DbProjections(ProjectionSet projections, HostCluster cluster, IHostApplicationLifetime? host)
    {
        _projections = projections;
        _cluster = cluster;
        _host = host;
    }

    /// <summary>The offset of the last event whose rows are committed; 0 before the first.</summary>
    /// <param name="name">The projection. If it follows several topics, add one of them, as in <c>sales:orders</c>.</param>
    /// <param name="cancellationToken">Cancels the query.</param>
    public async Task<long> GetPositionAsync(string name, CancellationToken cancellationToken = default)
    {
        if (PartsOf(name) is [var first, _, ..])
        {
            throw new ArgumentException($"'{name}' has a position in each of its topics: pass a name such as '{first.Name}'", nameof(name));
        }

        using var scope = Enter(name, out var table);
        return (await table.ReadProgressAsync(cancellationToken).ConfigureAwait(false)).Position;
    }

    /// <summary>
    /// Waits until the rows include every event that was published before this call, and until outdated rows of an aggregate are repaired.
    /// After a deployment, it takes the rows for right once a sample of the rows and streams was, unless the check finds a wrong one.
    /// Pass <see cref="AcceptedRows.None"/> to wait for the whole check. For events in an outbox, first await
    /// <see cref="Outbox{TContext}.FlushAsync"/>.
    /// </summary>
    /// <param name="name">The projection.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="ActorClusterException">
    /// With <see cref="ErrorCodes.Conflict"/>: a stream is parked, or the projection needs a rebuild. With
    /// <see cref="ErrorCodes.Unavailable"/>: the projection makes no progress, or the cluster is unreachable.
    /// </exception>
    public Task WaitAsync(string name, CancellationToken cancellationToken = default) =>
        WaitForRowsAsync(name, accepted: null, cancellationToken);

    /// <summary>Waits until the rows include every write that was acknowledged before this call.</summary>
    /// <typeparam name="T">An aggregate that has a table, or a projection's class.</typeparam>
    /// <inheritdoc cref="WaitAsync(string, CancellationToken)"/>
    public Task WaitAsync<T>(CancellationToken cancellationToken = default) => WaitAsync(NameOf<T>(), cancellationToken);

    /// <summary>Waits until the rows include every write that was acknowledged before this call, apart from the accepted rows.</summary>
    /// <typeparam name="T">An aggregate that has a table, or a projection's class.</typeparam>
    /// <param name="accepted">The rows that may be wrong or missing.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <inheritdoc cref="WaitAsync(string, CancellationToken)" path="/exception"/>
    [OverloadResolutionPriority(-1)]
    public Task WaitAsync<T>(AcceptedRows accepted, CancellationToken cancellationToken = default) =>
        WaitForRowsAsync(NameOf<T>(), accepted, cancellationToken);

    /// <summary>As <c>WaitAsync</c>, for all of the context's tables and projections that serve the caller's space.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="InvalidOperationException">None of them serves the caller's space.</exception>
    /// <inheritdoc cref="WaitAsync(string, CancellationToken)" path="/exception"/>
    public Task WaitAllAsync(CancellationToken cancellationToken = default) => WaitForAllAsync(accepted: null, cancellationToken);

    /// <inheritdoc cref="WaitAllAsync(CancellationToken)"/>
    /// <param name="accepted">The rows that may be wrong or missing.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    [OverloadResolutionPriority(-1)]
    public Task WaitAllAsync(AcceptedRows accepted, CancellationToken cancellationToken = default) =>
        WaitForAllAsync(accepted, cancellationToken);

    /// <summary>
    /// Waits until the row of one stream includes a write. Other streams' rows may be parked or outdated. The instance that keeps the table
    /// usually needs no call and no query for this.
    /// </summary>
    /// <typeparam name="T">An aggregate that has a table.</typeparam>
    /// <param name="written">The result of an update.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <inheritdoc cref="WaitAsync(string, CancellationToken)" path="/exception"/>
    [OverloadResolutionPriority(-1)]
    public async Task WaitAsync<T>(LoadedStream<T?> written, CancellationToken cancellationToken = default)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(written);
        var name = NameOf<T>();
        using var scope = Enter(name, out var table);
        if (table is not AggregateTable<T> rows || written.Topic != table.Topic)
        {
            throw new ArgumentException($"'{name}' is no aggregate's table of topic '{written.Topic}'", nameof(written));
        }

        var isKnown = written.Update.Value?.StartedAt is { } since
            && await table.Local.Rows.WaitAsync(written.Key, new(written.Version, since), cancellationToken).ConfigureAwait(false);
        if (!isKnown)
        {
            var own = new OwnRow(written.Key, cancellation => rows.HasRowAsync(written, cancellation));
            await WaitFor(Find(name), table, AcceptedRows.None).RunAsync(own, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Builds the rows again, while queries see the old ones. An aggregate's rows are replaced in the background, and
    /// <see cref="WaitAsync{T}(CancellationToken)"/> waits for that. For a projection, see
    /// <see cref="RebuildAsync(string, long, CancellationToken)"/>.
    /// </summary>
    /// <typeparam name="T">An aggregate that has a table, or a projection's class.</typeparam>
    /// <inheritdoc cref="RebuildAsync(string, long, CancellationToken)"/>
    public Task RebuildAsync<T>(long from = 1, CancellationToken cancellationToken = default) =>
        RebuildAsync(NameOf<T>(), from, cancellationToken);

    /// <summary>
    /// Calls <see cref="IDbProjection{TContext}.ResetAsync"/> and applies the topic's events again, in one transaction. Queries see the
    /// old rows until it commits, and a failure leaves them as they were. In SQLite, other writers wait meanwhile.
    /// </summary>
    /// <param name="name">The projection.</param>
    /// <param name="from">
    /// The first offset to apply. A later one accepts the loss of removed events. With several topics, it skips only removed events. An
    /// aggregate ignores it.
    /// </param>
    /// <param name="cancellationToken">Cancels the transaction.</param>
    /// <exception cref="ActorClusterException">The topic cannot be read from that offset. Nothing was changed.</exception>
    public Task RebuildAsync(string name, long from = 1, CancellationToken cancellationToken = default) =>
        MoveBackAsync(name, from, table => table.RebuildAsync(from, cancellationToken), cancellationToken);

    /// <summary>
    /// Calls <see cref="IDbProjection{TContext}.ResetAsync"/> and moves the position back, in one short transaction. Queries then see
    /// incomplete tables until the projection has caught up in the background.
    /// </summary>
    /// <inheritdoc cref="RebuildAsync(string, long, CancellationToken)"/>
    public Task StartRebuildAsync(string name, long from = 1, CancellationToken cancellationToken = default) =>
        MoveBackAsync(name, from, table => table.StartRebuildAsync(from, cancellationToken), cancellationToken);

    /// <summary>For the test clock, which waits for every context of the host, also for those of other spaces.</summary>
    internal Task WaitIfServedAsync(CancellationToken cancellation) =>
        ServedNames() is [] ? Task.CompletedTask : WaitAllAsync(cancellation);

    private async Task WaitForAllAsync(AcceptedRows? accepted, CancellationToken cancellation)
    {
        var names = ServedNames();
        if (names is [])
        {
            throw new InvalidOperationException(
                $"no table or projection of {typeof(TContext).Name} serves the caller's space: "
                + "enter the right SpaceScope, or name the spaces in the registration");
        }

        await Task.WhenAll(names.Select(name => WaitForRowsAsync(name, accepted, cancellation))).ConfigureAwait(false);
    }

    private List<string> ServedNames() =>
        [.. _projections.All.Where(each => new SpaceRule(_cluster, each.Spaces).ServesCaller).Select(each => each.WholeName).Distinct()];

    private async Task WaitForRowsAsync(string name, AcceptedRows? accepted, CancellationToken cancellation)
    {
        foreach (var part in PartsOf(name))
        {
            using var scope = Enter(part.Name, out var table);
            await WaitFor(part, table, accepted).RunAsync(own: null, cancellation).ConfigureAwait(false);
        }
    }

    private async Task MoveBackAsync(string name, long from, Func<ProjectionTable, Task> move, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(from, 1);
        using var scope = Enter(name, out var table);
        await table.Database.RequireOwnClusterAsync(cancellationToken).ConfigureAwait(false);
        await table.RequireEventsAsync(from, cancellationToken).ConfigureAwait(false);
        await move(table).ConfigureAwait(false);
        await WakeSpaceAsync(Find(name), cancellationToken).ConfigureAwait(false);
    }

    private ProjectionWait WaitFor(ProjectionDefinition definition, ProjectionTable table, AcceptedRows? accepted)
    {
        var isRunning = _host is { ApplicationStarted.IsCancellationRequested: true, ApplicationStopping.IsCancellationRequested: false };
        var state = new WaitState(MayTakeOver: isRunning, table.StuckTimeout)
        {
            AcceptsParked = accepted?.HasFlag(AcceptedRows.Parked) == true,
            AcceptsOutdated = accepted?.HasFlag(AcceptedRows.Outdated) == true,
            AcceptsSample = accepted is null,
        };
        return new(table, state, cancellation => WakeSpaceAsync(definition, cancellation));
    }

    /// <summary>The instances look for work in an idle space only after a write there.</summary>
    private Task WakeSpaceAsync(ProjectionDefinition definition, CancellationToken cancellation) => definition.Spaces is null
        ? Task.CompletedTask
        : _cluster.Api.Leases.GrantAsync(TimeSpan.FromSeconds(1), keepAlive: false, cancellation);

    private string NameOf<T>() => _projections.NamesOf(typeof(T)) switch
    {
        [var only] => only,
        [] => throw new ArgumentException(
            $"{typeof(TContext).Name} keeps no rows for {typeof(T).Name}: "
            + "call AddDbProjection, or AggregateTable with AddLocalTables or AddAggregateTables"),
        _ => throw new ArgumentException($"{typeof(T).Name} is registered under several names: pass the name"),
    };

    /// <summary>Any part of a projection has its spaces, and rebuilds all of it.</summary>
    private ProjectionDefinition Find(string name) => PartsOf(name)[0];

    private List<ProjectionDefinition> PartsOf(string name) => _projections.PartsOf(name) is [_, ..] parts
        ? parts
        : throw new ArgumentException($"{typeof(TContext).Name} has no projection '{name}': call AddDbProjection", nameof(name));

    /// <summary>Enters the space whose projection the caller means.</summary>
    private IDisposable Enter(string name, out ProjectionTable table)
    {
        var definition = Find(name);
        var rule = new SpaceRule(_cluster, definition.Spaces);
        var space = rule.Choose($"the projection '{name}'");
        table = _projections.Open(definition, space);
        return SpaceScope.Replace(space);
    }
}
