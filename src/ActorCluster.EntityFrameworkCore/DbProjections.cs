using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Projecting;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore;

/// <summary>
/// Awaits and rebuilds a context's projections, in whichever instance they run. <c>AddDbProjection</c> registers one instance for all
/// threads. An unknown name throws an <see cref="ArgumentException"/>.
/// </summary>
/// <typeparam name="TContext">The application's context.</typeparam>
public sealed class DbProjections<TContext>
    where TContext : DbContext
{
    private static readonly TimeSpan SourceCheckInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, ProjectionTable> _tables;
    private readonly ITopicsClient _topics;

    internal DbProjections(Database database, IEnumerable<ProjectionDefinition> definitions, ITopicsClient topics)
    {
        _tables = definitions.Where(each => each.Context == typeof(TContext))
            .ToDictionary(each => each.Name, each => new ProjectionTable(database, each, definitions));
        _topics = topics;
    }

    /// <summary>The offset of the last event whose rows are committed; 0 before the first.</summary>
    public async Task<long> GetPositionAsync(string name, CancellationToken cancellationToken = default) =>
        (await TableOf(name).ReadAsync(cancellationToken).ConfigureAwait(false)).Position;

    /// <summary>
    /// Waits until the rows include every event that was published before this call. For events in an outbox, first await
    /// <see cref="Outbox{TContext}.FlushAsync"/>.
    /// </summary>
    /// <param name="name">The projection.</param>
    /// <param name="cancellationToken">Ends the wait, which otherwise lasts as long as the projection fails.</param>
    /// <exception cref="ActorClusterException">The cluster is unreachable, or the projection needs a rebuild.</exception>
    public async Task WaitAsync(string name, CancellationToken cancellationToken = default)
    {
        var table = TableOf(name);
        var position = await GetPositionAsync(name, cancellationToken).ConfigureAwait(false);
        var target = (await _topics.GetAsync(table.Topic, cancellationToken).ConfigureAwait(false))?.LastOffset ?? 0;
        if (position == target)
        {
            return;
        }

        // A position beyond the topic's end is checked at once: it must not pass for progress.
        var checkedAt = position > target ? 0 : Stopwatch.GetTimestamp();
        await Polling.UntilAsync(HasArrivedAsync, cancellationToken).ConfigureAwait(false);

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

    /// <summary>
    /// Calls <see cref="IDbProjection{TContext}.ResetAsync"/> and moves the position back, in one transaction. Queries then see incomplete
    /// tables until the projection has caught up.
    /// </summary>
    /// <param name="name">The projection.</param>
    /// <param name="from">The first offset to apply. Give a later one to accept the loss of events that retention has removed.</param>
    /// <param name="cancellationToken">Cancels the transaction.</param>
    /// <exception cref="ActorClusterException">The topic cannot be read from that offset. Nothing was changed.</exception>
    public async Task RebuildAsync(string name, long from = 1, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(from, 1);
        var table = TableOf(name);
        await ProjectionSource.RequireAsync(_topics, table.Topic, new() { Position = from - 1 }, cancellationToken).ConfigureAwait(false);
        await table.ResetAsync(from - 1, cancellationToken).ConfigureAwait(false);
    }

    private ProjectionTable TableOf(string name) => _tables.GetValueOrDefault(name)
        ?? throw new ArgumentException($"{typeof(TContext).Name} has no projection '{name}': call AddDbProjection", nameof(name));
}
