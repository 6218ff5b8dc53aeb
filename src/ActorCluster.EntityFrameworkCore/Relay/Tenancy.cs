using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore.Tables;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>
/// The tenant that has a space's name now. A message from a handler, step or activity names its tenant. Any other is added without a call
/// to the cluster, and belongs to the tenant that had the name at that time.
/// </summary>
/// <param name="Cluster">A client that can reach only this incarnation of the space.</param>
/// <param name="SinceUnixMs">See <see cref="Incarnation.TenantSinceUnixMs"/>.</param>
/// <param name="LocalSinceUnixMs">The same moment by this host's clock.</param>
internal sealed record Tenancy(IActorCluster Cluster, long SinceUnixMs, long LocalSinceUnixMs)
{
    public bool IsFirst => SinceUnixMs == 0;

    /// <summary>Null if the space does not serve this user now. The question does not wake the space.</summary>
    private static async Task<Tenancy?> FindAsync(HostCluster cluster, string space, TimeProvider time, CancellationToken cancellation)
    {
        var client = cluster.Api.InSpace(space) as ActorClusterClient ?? (ActorClusterClient?)cluster.Client?.InSpace(space)
            ?? throw new InvalidOperationException("an outbox for spaces needs the host's own cluster, and no mock");
        var askedAt = time.GetUtcNow().ToUnixTimeMilliseconds();
        var response = await client.Calls.GetAsync($"{UsableSpaces.Path}?match={space}", cancellation).ConfigureAwait(false);
        var answeredAt = Math.Max(askedAt, time.GetUtcNow().ToUnixTimeMilliseconds());
        if (response.Read<UsableSpaces>() is not { Spaces: [var found], NowUnixMs: var nodeTime })
        {
            return null;
        }

        // The node read its clock during the call, so a time outside the call shows by how much the two clocks differ.
        var aheadMs = Math.Clamp(nodeTime, askedAt, answeredAt) - nodeTime;
        var present = Incarnation.Parse(found.Incarnation);
        return new(client.BoundTo(new(space, present)), present.TenantSinceUnixMs, present.TenantSinceUnixMs + aheadMs);
    }

    /// <exception cref="ActorClusterException">The space does not serve this user now.</exception>
    public static async Task<Tenancy> RequireAsync(HostCluster cluster, string space, TimeProvider time, CancellationToken cancellation)
    {
        if (await FindAsync(cluster, space, time, cancellation).ConfigureAwait(false) is { } found)
        {
            return found;
        }

        // A request to the space fails with the cause, or makes its node catch up.
        await cluster.Api.InSpace(space).Leases.GetAsync(1, cancellation).ConfigureAwait(false);
        return await FindAsync(cluster, space, time, cancellation).ConfigureAwait(false)
            ?? throw new ActorClusterException(ErrorCodes.Unavailable, $"space '{space}' does not serve yet");
    }

    /// <param name="stored">A row that is still packed.</param>
    public bool Owns(OutboxRow stored) =>
        IsFirst || (PackedRows.TenantOf(stored) is { } since ? since >= SinceUnixMs : stored.CreatedAtUnixMs >= LocalSinceUnixMs);
}
