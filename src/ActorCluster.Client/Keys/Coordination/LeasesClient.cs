using System.Diagnostics;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Keys;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Client;

/// <inheritdoc cref="ILeasesClient" />
internal sealed class LeasesClient : ILeasesClient
{
    private readonly ClusterCalls _calls;

    internal LeasesClient(ClusterCalls calls) => _calls = calls;

    /// <inheritdoc cref="ILeasesClient.GrantAsync" />
    public Task<KeyLease> GrantAsync(TimeSpan timeToLive, bool keepAlive = true, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeToLive, TimeSpan.Zero);
        var request = new GrantRequest { Ttl = (long)Math.Ceiling(timeToLive.TotalSeconds) };

        // A lease whose answer was lost has no keys and runs out, so the call can be repeated like a read.
        return BeginAsync("LeaseGrant", request, keepAlive, cancellationToken);
    }

    /// <inheritdoc cref="ILeasesClient.KeepAliveAsync" />
    public Task<KeyLease> KeepAliveAsync(long id, CancellationToken cancellationToken = default) =>
        BeginAsync("LeaseKeepAlive", new LeaseRequest { Id = id }, keepAlive: true, cancellationToken);

    /// <inheritdoc />
    public async Task<LeaseSummary?> GetAsync(long id, CancellationToken cancellationToken = default)
    {
        var request = new LeaseRequest { Id = id, WithKeys = true };
        var lease = await _calls
            .CallAsync("/etcdserverpb.Lease/LeaseTimeToLive", request, LeaseDescription.Parser, Repetition.Read, cancellationToken)
            .ConfigureAwait(false);
        Bytes[] keys = [.. lease.Keys.Select(key => new Bytes(key.Memory))];
        return lease.Ttl < 0 ? null : new LeaseSummary(id, TimeSpan.FromSeconds(lease.GrantedTtl), TimeSpan.FromSeconds(lease.Ttl), keys);
    }

    /// <inheritdoc />
    public async Task<IReadOnlyList<long>> ListAsync(CancellationToken cancellationToken = default)
    {
        var all = await _calls
            .CallAsync("/etcdserverpb.Lease/LeaseLeases", new Empty(), LeaseList.Parser, Repetition.Read, cancellationToken)
            .ConfigureAwait(false);
        return [.. all.Leases.Select(lease => lease.Id)];
    }

    /// <inheritdoc />
    public async Task RevokeAsync(long id, CancellationToken cancellationToken = default)
    {
        try
        {
            var request = new LeaseRequest { Id = id };
            await _calls
                .CallAsync("/etcdserverpb.Lease/LeaseRevoke", request, LeaseResponse.Parser, Repetition.Idempotent, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (ActorClusterException gone) when (gone.Code == ErrorCodes.NotFound)
        {
            // That is what the caller wants.
        }
    }

    async Task<IKeyLease> ILeasesClient.GrantAsync(TimeSpan timeToLive, bool keepAlive, CancellationToken cancellationToken) =>
        await GrantAsync(timeToLive, keepAlive, cancellationToken).ConfigureAwait(false);

    async Task<IKeyLease> ILeasesClient.KeepAliveAsync(long id, CancellationToken cancellationToken) =>
        await KeepAliveAsync(id, cancellationToken).ConfigureAwait(false);

    private async Task<KeyLease> BeginAsync(string method, IMessage request, bool keepAlive, CancellationToken cancellation)
    {
        var calls = _calls.Bound();
        var (lease, asked) = await AskAsync(calls, method, request, cancellation).ConfigureAwait(false);
        if (keepAlive && Stopwatch.GetElapsedTime(asked).TotalSeconds > lease.Ttl / 2.0)
        {
            try
            {
                // The time counts from the request, which may have waited for an election.
                var renewal = new LeaseRequest { Id = lease.Id };
                (lease, asked) = await AskAsync(calls, "LeaseKeepAlive", renewal, cancellation).ConfigureAwait(false);
            }
            catch (ActorClusterException gone) when (gone.Code == ErrorCodes.NotFound && request is GrantRequest)
            {
                // It ran out before its answer came.
                (lease, asked) = await AskAsync(calls, method, request, cancellation).ConfigureAwait(false);
            }
        }

        return new KeyLease(calls, lease.Id, TimeSpan.FromSeconds(lease.Ttl), asked, keepAlive);
    }

    private static Task<(LeaseResponse Lease, long AskedAt)> AskAsync(
        ClusterCalls calls, string method, IMessage request, CancellationToken cancellation) =>
        new Attempts(calls, Repetition.Read).RunAsync(
            async node =>
            {
                var asked = Stopwatch.GetTimestamp();
                var lease = await node.CallAsync($"/etcdserverpb.Lease/{method}", request, LeaseResponse.Parser, level: null, cancellation)
                    .ConfigureAwait(false);
                return lease.Ttl > 0
                    ? (lease, asked)
                    : throw new ActorClusterException(ErrorCodes.NotFound, $"lease {lease.Id:x16} has ended, or never existed");
            },
            cancellation);
}
