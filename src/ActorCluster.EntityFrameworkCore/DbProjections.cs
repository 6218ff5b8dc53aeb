using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Projecting;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore;

/// <summary>
/// Awaits and rebuilds a context's projections and aggregate tables, in whichever instance they run. One object serves all threads. An
/// unknown name or class throws an <see cref="ArgumentException"/>. Each call concerns the caller's <see cref="SpaceScope"/>.
/// </summary>
/// <typeparam name="TContext">The application's context.</typeparam>
public sealed class DbProjections<TContext>
    where TContext : DbContext
{
    private static readonly TimeSpan SourceCheckInterval = TimeSpan.FromSeconds(1);

    private readonly ProjectionSet _projections;
    private readonly IActorCluster _cluster;
    private readonly ITopicsClient _topics;

    internal DbProjections(ProjectionSet projections, IActorCluster cluster)
    {
        _projections = projections;
        _cluster = cluster;
        _topics = cluster.Topics;
    }

    /// <summary>The offset of the last event whose rows are committed; 0 before the first.</summary>
    public async Task<long> GetPositionAsync(string name, CancellationToken cancellationToken = default)
    {
        using var scope = Enter(name, out var table);
        return (await table.ReadAsync(cancellationToken).ConfigureAwait(false)).Position;
    }

    /// <summary>
    /// Waits until the rows include every event that was published before this call. For events in an outbox, first await
    /// <see cref="Outbox{TContext}.FlushAsync"/>.
    /// </summary>
    /// <param name="name">The projection.</param>
    /// <param name="cancellationToken">Ends the wait, which otherwise lasts as long as the projection fails.</param>
    /// <exception cref="ActorClusterException">The cluster is unreachable, or the projection needs a rebuild.</exception>
    public async Task WaitAsync(string name, CancellationToken cancellationToken = default)
    {
        using var scope = Enter(name, out var table);
        await Polling.UntilAsync(async () => !await table.NeedsClearingAsync(cancellationToken).ConfigureAwait(false), cancellationToken)
            .ConfigureAwait(false);
        await WaitForEventsAsync(table, cancellationToken).ConfigureAwait(false);
        await table.WaitForRefreshAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits until the rows include every write that was acknowledged before this call.</summary>
    /// <typeparam name="T">An aggregate that has a table, or a projection's class.</typeparam>
    /// <inheritdoc cref="WaitAsync(string, CancellationToken)"/>
    public Task WaitAsync<T>(CancellationToken cancellationToken = default) => WaitAsync(NameOf<T>(), cancellationToken);

    /// <summary>
    /// Builds the rows again, while queries see the old ones. An aggregate's rows are replaced in the background, and
    /// <see cref="WaitAsync{T}"/> waits for that. For a projection, see <see cref="RebuildAsync(string, long, CancellationToken)"/>.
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
    /// <param name="from">The first offset to apply. Give a later one to accept the loss of events that retention has removed.</param>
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

    private async Task MoveBackAsync(string name, long from, Func<ProjectionTable, Task> move, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(from, 1);
        using var scope = Enter(name, out var table);
        await ProjectionSource.RequireAsync(_topics, table.Topic, new() { Position = from - 1 }, cancellationToken).ConfigureAwait(false);
        await move(table).ConfigureAwait(false);
        if (Find(name).Spaces is not null)
        {
            // The instances look for work in an idle space only after a write there.
            await _cluster.Leases.GrantAsync(TimeSpan.FromSeconds(1), keepAlive: false, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task WaitForEventsAsync(ProjectionTable table, CancellationToken cancellationToken)
    {
        var start = await table.ReadAsync(cancellationToken).ConfigureAwait(false);
        var target = (await _topics.GetAsync(table.Topic, cancellationToken).ConfigureAwait(false))?.LastOffset ?? 0;
        if (start.Position >= target)
        {
            // The position of an earlier tenant, or from before a restore, must not pass for progress.
            await ProjectionSource.RequireAsync(_topics, table.Topic, start, cancellationToken).ConfigureAwait(false);
            return;
        }

        var checkedAt = Stopwatch.GetTimestamp();
        using var waiter = table.Waiters.Add(table.Name, target);
        await Polling.UntilAsync(HasArrivedAsync, waiter.Task, cancellationToken).ConfigureAwait(false);

        async Task<bool> HasArrivedAsync()
        {
            var row = await table.ReadAsync(cancellationToken).ConfigureAwait(false);
            if (Stopwatch.GetElapsedTime(checkedAt) < SourceCheckInterval)
            {
                return row.Position >= target;
            }

            // The position never reaches the target if the last events were erased.
            await ProjectionSource.RequireAsync(_topics, table.Topic, row, cancellationToken).ConfigureAwait(false);
            var next = await ProjectionSource.FindAsync(_topics, table.Topic, row.Position + 1, cancellationToken).ConfigureAwait(false);
            checkedAt = Stopwatch.GetTimestamp();
            return next is null || next.Offset > target;
        }
    }

    private string NameOf<T>() => _projections.All.Where(each => each.Class == typeof(T)).ToList() switch
    {
        [var only] => only.Name,
        [] => throw new ArgumentException(
            $"{typeof(TContext).Name} keeps no rows for {typeof(T).Name}: call AddDbProjection, or AggregateTable and AddAggregateTables"),
        _ => throw new ArgumentException($"{typeof(T).Name} is registered under several names: pass the name"),
    };

    private ProjectionDefinition Find(string name) => _projections.All.FirstOrDefault(each => each.Name == name)
        ?? throw new ArgumentException($"{typeof(TContext).Name} has no projection '{name}': call AddDbProjection", nameof(name));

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
