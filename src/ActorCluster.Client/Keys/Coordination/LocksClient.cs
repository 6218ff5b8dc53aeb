using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Keys;

namespace ActorCluster.Client;

/// <inheritdoc cref="ILocksClient" />
internal sealed class LocksClient : ILocksClient
{
    private static readonly TimeSpan DefaultTimeToLive = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LeaveWithin = TimeSpan.FromSeconds(2);

    private readonly ClusterCalls _calls;

    internal LocksClient(ClusterCalls calls) => _calls = calls;

    /// <inheritdoc cref="ILocksClient.AcquireAsync" />
    public async Task<HeldLock> AcquireAsync(
        Bytes name, TimeSpan? timeToLive = null, Bytes value = default, CancellationToken cancellationToken = default)
    {
        var calls = _calls.Bound();
        var lease = await new LeasesClient(calls).GrantAsync(timeToLive ?? DefaultTimeToLive, keepAlive: true, cancellationToken)
            .ConfigureAwait(false);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lease.Ended);
        try
        {
            var request = new CampaignRequest { Name = KeysClient.Wire(name), Value = KeysClient.Wire(value), Lease = lease.Id };
            var own = await WaitAsync(calls, request, waiting.Token).ConfigureAwait(false);
            return new HeldLock(new KeysClient(calls), lease, own.Key.Memory, own.Revision);
        }
        catch (Exception cause) when (cause is OperationCanceledException or CallFailedException)
        {
            // If no node answers, the revocation goes on in the background.
            await Task.WhenAny(lease.DisposeAsync().AsTask(), Task.Delay(LeaveWithin, CancellationToken.None)).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            throw cause is CallFailedException failure
                ? new ActorClusterException(failure.Code, failure.Message)
                : new ActorClusterException(ErrorCodes.Unavailable, $"the lease was lost while waiting for the lock '{name}'");
        }
    }

    async Task<IHeldLock> ILocksClient.AcquireAsync(Bytes name, TimeSpan? timeToLive, Bytes value, CancellationToken cancellationToken) =>
        await AcquireAsync(name, timeToLive, value, cancellationToken).ConfigureAwait(false);

    /// <summary>The same lease keeps its place in the queue at the next node. The loss of the lease ends the attempts.</summary>
    private static async Task<LeaderKey> WaitAsync(ClusterCalls calls, CampaignRequest request, CancellationToken cancellation)
    {
        while (true)
        {
            var cursor = calls.Cursor;
            try
            {
                using var call = await GrpcStream<CampaignResponse>
                    .OpenAsync(calls.NodeAt(cursor), "/v3electionpb.Election/Campaign", request, CampaignResponse.Parser, cancellation)
                    .ConfigureAwait(false);
                return (await call.RequireNextAsync(cancellation).ConfigureAwait(false)).Leader;
            }
            catch (CallFailedException failure) when (failure.IsWorthRepeating)
            {
                calls.MoveOn(cursor);
                await Task.Delay(RetryAfter, cancellation).ConfigureAwait(false);
            }
        }
    }
}
