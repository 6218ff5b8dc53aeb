using System.Security.Cryptography;
using System.Threading.Channels;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Circuits;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Services;

namespace ActorCluster.Workflows;

/// <summary>
/// One worker's stream at this node. It registers the worker in the log, and then reads the worker's leases from this node's own state.
/// So it does not depend on which node leads.
/// </summary>
/// <param name="service">The node's workflows.</param>
/// <param name="worker">The worker, without an ID.</param>
/// <param name="limits">The limits that it declares.</param>
/// <param name="streamsHistory">Whether the worker can fetch a long history by itself.</param>
internal sealed class WorkerSession(WorkflowService service, Worker worker, IReadOnlyList<ChangeLimit> limits, bool streamsHistory)
{
    private static readonly TimeSpan DisconnectWithin = TimeSpan.FromMilliseconds(750);

    private readonly Channel<bool> _wakes =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private long _lastSentLease;
    private int _isPingDue;

    /// <summary>Sends items to the worker. An empty list asks for a ping.</summary>
    public delegate ValueTask Sender(IReadOnlyList<LeasedItem> items, CancellationToken cancellation);

    /// <summary>The worker's current ID.</summary>
    public long Id { get; private set; }

    /// <inheritdoc cref="LeasedWorkQuery.Kept"/>
    public KeptHistories? Kept { get; init; }

    /// <summary>Whether the worker reports the activities that it runs.</summary>
    public bool SendsReports { get; init; }

    /// <summary>That of the worker's instance; null unless it belongs to a named service.</summary>
    public Silence? Silence { get; init; }

    /// <summary>The breakers that the worker declares.</summary>
    public IReadOnlyList<DeclaredBreaker> Breakers { get; init; } = [];

    public void Wake() => _wakes.Writer.TryWrite(true);

    /// <summary>Runs until it is canceled or fails.</summary>
    /// <param name="send">Writes to the stream.</param>
    /// <param name="judgeEnd">Tells how the stream has ended.</param>
    /// <param name="cancellation">Ends the stream.</param>
    /// <exception cref="CommandFailedException">The worker cannot be registered now.</exception>
    public async Task RunAsync(Sender send, Func<Ending> judgeEnd, CancellationToken cancellation)
    {
        using var pings = service.Time.CreateTimer(_ => AskForPing(), null, service.Settings.PingInterval, service.Settings.PingInterval);

        // The leader expires the workers of a node that it cannot hear. When the node is back, the stream goes on as a new worker.
        while (true)
        {
            var id = Id = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) & long.MaxValue;
            service.Sessions[id] = this;
            _lastSentLease = 0;
            try
            {
                await WaitWhilePausedAsync(send, cancellation);
                _isPingDue = 1; // The first ping tells the worker that it is registered.
                await RegisterAsync(worker with { Id = id }, cancellation);
                await SendLeasesAsync(id, send, cancellation);
            }
            finally
            {
                await DisconnectAsync(id, judgeEnd());
            }
        }
    }

    private Task RegisterAsync(Worker named, CancellationToken cancellation)
    {
        if (Breakers.Count == 0)
        {
            return service.ExecuteAsync(limits.Count > 0 ? new ConnectWithLimits(limits, named) : new ConnectWorker(named), cancellation);
        }

        var breakers = Breakers.Select(each => each with { StartsOpen = !service.IsBreakerClosed(each.Name) });
        return service.ExecuteAsync(new ConnectWithBreakers([.. breakers], new(limits, named)), cancellation);
    }

    /// <summary>The log leases nothing to a worker that is not registered. Pings keep the worker from trying other nodes.</summary>
    private async Task WaitWhilePausedAsync(Sender send, CancellationToken cancellation)
    {
        while (service.IsPaused())
        {
            await send([], cancellation);
            await _wakes.Reader.ReadAsync(cancellation);
        }
    }

    /// <summary>If the command fails, <see cref="WorkerUpkeep"/> finds the worker without a session.</summary>
    private async Task DisconnectAsync(long id, Ending ending)
    {
        var disconnect = new DisconnectWorker(id, _lastSentLease) { IsOrderly = ending.IsOrderly };
        Task closing = service.SubmitAsync([disconnect], CancellationToken.None);
        if (ending.IsByNode)
        {
            // A node that stops waits for its calls, but not for its commands.
            await closing.WaitAsync(DisconnectWithin).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        service.Sessions.TryRemove(id, out _);
        service.Breakers.KeepOnly(id, leases: []);
        if (ending.IsOrderly && ending.Gone.CanBeCanceled)
        {
            ReleaseWhenGoneAsync(id, closing, ending.Gone).Observe("the release of a worker's activities");
        }
    }

    /// <summary>If the command fails, the worker's activities wait for the end of their grace.</summary>
    private async Task ReleaseWhenGoneAsync(long id, Task closing, CancellationToken gone)
    {
        await Task.WhenAll(closing, Task.Delay(TimeSpan.FromMilliseconds(Redelivery.OrderlyGraceMs), gone))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (gone.IsCancellationRequested && !service.Changes.IsClosed)
        {
            await service.SubmitAsync([new StopWorker(id, HasStopped: true)], CancellationToken.None);
        }
    }

    private void AskForPing()
    {
        Volatile.Write(ref _isPingDue, 1);
        Wake();
    }

    private async Task SendLeasesAsync(long id, Sender send, CancellationToken cancellation)
    {
        var query = new LeasedWorkQuery(id, AfterLease: 0, streamsHistory) { Kept = Kept };
        while (await service.AskAsync<LeasedWork>(query with { AfterLease = _lastSentLease }, Consistency.Local, cancellation)
            is { IsGone: false } leased && !service.IsPaused())
        {
            if (Interlocked.Exchange(ref _isPingDue, 0) == 1)
            {
                await send([], cancellation);
                await EndLostCallsAsync(id, cancellation);
            }

            if (leased.Unsent.Count > 0)
            {
                await Task.WhenAll(leased.Unsent.Select(token => PostponeAsync(new(token, DueUnixMs: 0)))).WaitAsync(cancellation);
            }

            if (leased.Items is [.., var last])
            {
                _lastSentLease = last.Token.Lease;
                await SendAdmittedAsync(leased.Items, send, cancellation);
            }

            if (!leased.HasMore)
            {
                await _wakes.Reader.ReadAsync(cancellation);
            }
        }
    }

    private async Task SendAdmittedAsync(IReadOnlyList<LeasedItem> items, Sender send, CancellationToken cancellation)
    {
        List<LeasedItem> admitted = [];
        List<Task> postponed = [];
        foreach (var item in items)
        {
            if (await service.Breakers.AdmitAsync(item) is { } refused)
            {
                postponed.Add(PostponeAsync(refused));
            }
            else
            {
                admitted.Add(item);
            }
        }

        if (admitted.Count > 0)
        {
            await send(admitted, cancellation);
        }

        await Task.WhenAll(postponed).WaitAsync(cancellation);
    }

    private async Task PostponeAsync(PostponeWork operation)
    {
        try
        {
            await new WorkResponses(service).SubmitAsync(operation);
        }
        catch (CommandFailedException stale) when (stale.Code == Machine.Wire.Failure.Types.Code.NotFound)
        {
            // The lease has ended meanwhile, for example because its instance was terminated.
        }
    }

    /// <summary>A breaker must not wait for the result of a lease that has timed out, was canceled, or ended at another node.</summary>
    private async Task EndLostCallsAsync(long id, CancellationToken cancellation)
    {
        if (service.Breakers.HasCallsOf(id))
        {
            var query = new WorkflowDutiesQuery(KeepEndedMs: 0) { WithLeases = true };
            var duties = await service.AskAsync<WorkflowDuties>(query, Consistency.Local, cancellation);
            service.Breakers.KeepOnly(id, [.. duties.Leases.Select(lease => lease.Number)]);
        }
    }

    /// <param name="IsOrderly">Whether the node or the worker has ended the stream on purpose.</param>
    /// <param name="IsByNode">Whether the node has.</param>
    public readonly record struct Ending(bool IsOrderly, bool IsByNode = false)
    {
        /// <summary>Canceled when a worker that stops can send no more results.</summary>
        public CancellationToken Gone { get; init; }
    }
}
