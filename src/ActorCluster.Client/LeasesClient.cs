using System.Diagnostics;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Keys;
using Google.Protobuf;

namespace ActorCluster.Client;

/// <summary>Leases: keys that disappear when their owner does, or after a time.</summary>
public sealed class LeasesClient
{
    private readonly ClusterCalls _calls;

    internal LeasesClient(ClusterCalls calls) => _calls = calls;

    /// <summary>Creates a lease.</summary>
    /// <param name="timeToLive">How long it lasts without a renewal. Rounded up to whole seconds, and to at least two.</param>
    /// <param name="keepAlive">Whether it is renewed in the background until it is disposed.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">No node can answer.</exception>
    public Task<KeyLease> GrantAsync(TimeSpan timeToLive, bool keepAlive = true, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeToLive, TimeSpan.Zero);
        var request = new GrantRequest { Ttl = (long)Math.Ceiling(timeToLive.TotalSeconds) };

        // A lease whose answer was lost has no keys and runs out, so the call can be repeated like a read.
        return BeginAsync("LeaseGrant", request, keepAlive, cancellationToken);
    }

    /// <summary>Renews a lease that exists, now and in the background until it is disposed.</summary>
    /// <param name="id">The lease's <see cref="KeyLease.Id"/>.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">The lease has ended (<see cref="ErrorCodes.NotFound"/>), or no node can answer.</exception>
    public Task<KeyLease> KeepAliveAsync(long id, CancellationToken cancellationToken = default) =>
        BeginAsync("LeaseKeepAlive", new LeaseRequest { Id = id }, keepAlive: true, cancellationToken);

    private async Task<KeyLease> BeginAsync(string method, IMessage request, bool keepAlive, CancellationToken cancellation)
    {
        var (lease, asked) = await AskAsync(method, request, cancellation).ConfigureAwait(false);
        if (keepAlive && Stopwatch.GetElapsedTime(asked).TotalSeconds > lease.Ttl / 2.0)
        {
            try
            {
                // The time counts from the request, which may have waited for an election.
                (lease, asked) = await AskAsync("LeaseKeepAlive", new LeaseRequest { Id = lease.Id }, cancellation).ConfigureAwait(false);
            }
            catch (ActorClusterException gone) when (gone.Code == ErrorCodes.NotFound && request is GrantRequest)
            {
                // It ran out before its answer came.
                (lease, asked) = await AskAsync(method, request, cancellation).ConfigureAwait(false);
            }
        }

        return new KeyLease(_calls, lease.Id, TimeSpan.FromSeconds(lease.Ttl), asked, keepAlive);
    }

    private Task<(LeaseResponse Lease, long AskedAt)> AskAsync(string method, IMessage request, CancellationToken cancellation) =>
        new Attempts(_calls, Repetition.Read).RunAsync(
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
