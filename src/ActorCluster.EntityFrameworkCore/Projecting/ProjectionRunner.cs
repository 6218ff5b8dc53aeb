using System.Diagnostics;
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
internal sealed class ProjectionRunner(
    Database database, ProjectionTable table, IActorCluster cluster, TimeProvider time, ILoggerFactory loggers)
    : Worker($"projection '{table.Name}' of {database.Name}", database, time, loggers)
{
    private static readonly TimeSpan IdleCheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>A slower batch is halved, so that the position of a slow projection still shows its progress.</summary>
    private static readonly TimeSpan SlowBatch = StallTimeout / 8;

    private volatile string _state = "has not started";
    private long _batches;
    private long _refreshedAt;
    private bool _isRefreshDue;

    public ProjectionTable Table => table;

    public bool IsOwner { get; private set; }

    /// <summary>How many batches this instance has applied.</summary>
    public long Batches => Interlocked.Read(ref _batches);

    /// <summary>What this instance does, as the cause of a stall.</summary>
    public string State => _state;

    protected override async Task WorkAsync(CancellationToken stop)
    {
        _state = "waits for the projection's row in the database";
        var identity = (await table.GetOrAddAsync(stop)).Identity;
        _state = "waits for the projection's lock, which another instance may hold";
        await using var held = await cluster.Locks.AcquireAsync($"actorcluster/projections/{identity:N}", cancellationToken: stop);
        using var run = CancellationTokenSource.CreateLinkedTokenSource(stop, held.Lost);
        try
        {
            IsOwner = true;
            await FollowAsync(run);
        }
        catch (OperationCanceledException) when (held.Lost.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            Log.LogWarning("The {Worker} has lost its lock, and waits for it again", Name);
        }
        finally
        {
            IsOwner = false;
        }
    }

    private async Task FollowAsync(CancellationTokenSource run)
    {
        var owner = Guid.NewGuid();
        _state = "waits for the projection's row, which another instance's transaction may have locked";
        await table.TakeOverAsync(owner, run.Token);
        var row = await table.ReadAsync(run.Token);
        await ProjectionSource.RequireAsync(cluster.Topics, table.Topic, row, run.Token);

        _isRefreshDue = true;
        var events = Channel.CreateBounded<Event>(table.MaxBatchEvents);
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
        for (var limit = 1; await WaitAsOwnerAsync(owner, events, cancellation);)
        {
            List<Event> batch = [];
            while (batch.Count < limit && events.TryRead(out var next))
            {
                batch.Add(next);
            }

            _state = $"is still applying {table.Describe(batch)}";
            var startedAt = Time.GetTimestamp();
            if (!await table.ApplyAsync(owner, position, batch, cancellation))
            {
                return;
            }

            Interlocked.Increment(ref _batches);
            position = batch[^1].Offset;
            limit = Time.GetElapsedTime(startedAt) > SlowBatch ? Math.Max(batch.Count / 2, 1) : Math.Min(2 * limit, table.MaxBatchEvents);
            Succeeded();
            table.Waiters.Committed(table.Name, position);
        }
    }

    /// <summary>Waits for an event. False if a rebuild or another instance takes the row meanwhile.</summary>
    private async Task<bool> WaitAsOwnerAsync(Guid owner, ChannelReader<Event> events, CancellationToken cancellation)
    {
        var ready = events.WaitToReadAsync(cancellation).AsTask();
        while (true)
        {
            await RefreshIfDueAsync(owner, cancellation);
            _state = "waits for events from the cluster";
            if (await Task.WhenAny(ready, Task.Delay(_isRefreshDue ? TimeSpan.Zero : IdleCheckInterval, cancellation)) == ready)
            {
                return await ready;
            }

            if ((await table.ReadAsync(cancellation)).Owner != owner)
            {
                return false;
            }

            _isRefreshDue = true;
            Succeeded();
        }
    }

    /// <summary>Steps of a refresh alternate with batches of events, so neither holds up the other.</summary>
    private async Task RefreshIfDueAsync(Guid owner, CancellationToken cancellation)
    {
        if (_isRefreshDue || Stopwatch.GetElapsedTime(_refreshedAt) >= IdleCheckInterval)
        {
            _state = "refreshes rows after an erasure or a rebuild";
            _isRefreshDue = await table.RefreshAsync(owner, cancellation);
            _refreshedAt = Stopwatch.GetTimestamp();
        }
    }

    /// <summary>The reader gets a failure after the events that came before it.</summary>
    private async Task SubscribeAsync(long from, ChannelWriter<Event> events, CancellationToken cancellation)
    {
        try
        {
            await foreach (var each in table.SubscribeAsync(from, cancellation))
            {
                await events.WriteAsync(table.Reduce(each), cancellation);
            }

            events.Complete();
        }
        catch (Exception failure)
        {
            events.Complete(failure);
        }
    }
}
