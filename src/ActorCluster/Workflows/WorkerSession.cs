using System.Security.Cryptography;
using System.Threading.Channels;
using ActorCluster.Core.Workflows;

namespace ActorCluster.Workflows;

/// <summary>
/// One worker's stream at this node. It registers the worker in the log, and then reads the worker's leases from this node's own state.
/// So it does not depend on which node leads.
/// </summary>
/// <param name="service">The node's workflows.</param>
/// <param name="worker">The worker, without its ID.</param>
/// <param name="streamsHistory">Whether the worker can fetch a long history by itself.</param>
internal sealed class WorkerSession(WorkflowService service, Worker worker, bool streamsHistory)
{
    private readonly Channel<bool> _wakes =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private long _lastSentLease;

    /// <summary>The first ping tells the worker that it is registered.</summary>
    private int _isPingDue = 1;

    /// <summary>Sends items to the worker. An empty list asks for a ping.</summary>
    public delegate ValueTask Sender(IReadOnlyList<LeasedItem> items, CancellationToken cancellation);

    public void Wake() => _wakes.Writer.TryWrite(true);

    /// <summary>Runs until it is canceled or fails.</summary>
    /// <exception cref="CommandFailedException">The worker cannot be registered now.</exception>
    public async Task RunAsync(Sender send, CancellationToken cancellation)
    {
        using var pings = service.Time.CreateTimer(_ => AskForPing(), null, service.Settings.PingInterval, service.Settings.PingInterval);

        // The leader expires the workers of a node that it cannot hear. When the node is back, the stream goes on as a new worker.
        while (true)
        {
            var id = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) & long.MaxValue;
            (service.Sessions[id], _lastSentLease) = (this, 0);
            try
            {
                await service.ExecuteAsync(new ConnectWorker(worker with { Id = id }), cancellation);
                await SendLeasesAsync(id, send, cancellation);
            }
            finally
            {
                // If this command fails, WorkerUpkeep finds the worker without a session.
                _ = service.SubmitAsync([new DisconnectWorker(id, _lastSentLease)], CancellationToken.None);
                service.Sessions.TryRemove(id, out _);
                service.Breakers.KeepOnly(id, leases: []);
            }
        }
    }

    private void AskForPing()
    {
        Volatile.Write(ref _isPingDue, 1);
        Wake();
    }

    private async Task SendLeasesAsync(long id, Sender send, CancellationToken cancellation)
    {
        while (await service.AskAsync<LeasedWork>(new LeasedWorkQuery(id, _lastSentLease, streamsHistory), Consistency.Local, cancellation)
            is { IsGone: false } leased)
        {
            if (Interlocked.Exchange(ref _isPingDue, 0) == 1)
            {
                await send([], cancellation);
                await EndLostCallsAsync(id, cancellation);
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
            if (service.Breakers.Admit(item) is { } refused)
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
}
