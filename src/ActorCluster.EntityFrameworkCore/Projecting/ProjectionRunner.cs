using System.Threading.Channels;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// Follows a topic while this instance holds the projection's lock. The lock only keeps the other instances idle: the fence that protects
/// the rows is in the database, in <see cref="ProjectionTable"/>.
/// </summary>
internal sealed class ProjectionRunner(Database database, ProjectionDefinition definition, IActorCluster cluster, ILoggerFactory loggers)
    : Worker($"projection '{definition.Name}' of {database.Name}", database, loggers)
{
    private const int MaxBatchEvents = 128;

    private static readonly TimeSpan IdleCheckInterval = TimeSpan.FromSeconds(1);

    private readonly ProjectionTable _table = new(database, definition);

    protected override async Task WorkAsync(CancellationToken stop)
    {
        var identity = (await _table.GetOrAddAsync(stop)).Identity;
        await using var held = await cluster.Locks.AcquireAsync($"actorcluster/projections/{identity:N}", cancellationToken: stop);
        using var run = CancellationTokenSource.CreateLinkedTokenSource(stop, held.Lost);
        try
        {
            await FollowAsync(run);
        }
        catch (OperationCanceledException) when (held.Lost.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            Log.LogWarning("The {Worker} has lost its lock, and waits for it again", Name);
        }
    }

    private async Task FollowAsync(CancellationTokenSource run)
    {
        var owner = Guid.NewGuid();
        await _table.TakeOverAsync(owner, run.Token);
        var row = await _table.ReadAsync(run.Token);
        await ProjectionSource.RequireAsync(cluster.Topics, _table.Topic, row, run.Token);

        var events = Channel.CreateBounded<Event>(MaxBatchEvents);
        var subscription = SubscribeAsync(row.Position + 1, events.Writer, run.Token);
        try
        {
            await ApplyAsync(owner, row.Position, events.Reader, run.Token);
        }
        finally
        {
            await run.CancelAsync();
            await subscription;
        }
    }

    /// <summary>Returns when it is fenced. Batches start small, so that retries get as far as the event before one that fails.</summary>
    private async Task ApplyAsync(Guid owner, long position, ChannelReader<Event> events, CancellationToken cancellation)
    {
        for (var limit = 1; await WaitAsOwnerAsync(owner, events, cancellation); limit = Math.Min(2 * limit, MaxBatchEvents))
        {
            List<Event> batch = [];
            while (batch.Count < limit && events.TryRead(out var next))
            {
                batch.Add(next);
            }

            if (!await _table.ApplyAsync(owner, position, batch, cancellation))
            {
                return;
            }

            position = batch[^1].Offset;
            Succeeded();
        }
    }

    /// <summary>Waits for an event. False if a rebuild or another instance takes the row meanwhile.</summary>
    private async Task<bool> WaitAsOwnerAsync(Guid owner, ChannelReader<Event> events, CancellationToken cancellation)
    {
        var ready = events.WaitToReadAsync(cancellation).AsTask();
        while (await Task.WhenAny(ready, Task.Delay(IdleCheckInterval, cancellation)) != ready)
        {
            if ((await _table.ReadAsync(cancellation)).Owner != owner)
            {
                return false;
            }

            Succeeded();
        }

        return await ready;
    }

    /// <summary>The reader gets a failure after the events that came before it.</summary>
    private async Task SubscribeAsync(long from, ChannelWriter<Event> events, CancellationToken cancellation)
    {
        try
        {
            await foreach (var each in cluster.Topics.SubscribeAsync(_table.Topic, from, cancellation))
            {
                await events.WriteAsync(each, cancellation);
            }

            events.Complete();
        }
        catch (Exception failure)
        {
            events.Complete(failure);
        }
    }
}
