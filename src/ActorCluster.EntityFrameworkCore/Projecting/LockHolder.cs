using System.Globalization;
using ActorCluster.Client;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>Tells an idle holder of a projection's lock from a dead one: only the first renews its lease, every few seconds.</summary>
internal sealed class LockHolder(IActorCluster cluster)
{
    private LeaseSummary? _lease;

    public static string NameOfLock(Guid identity) => $"actorcluster/projections/{identity:N}";

    /// <summary>Whether the holder has renewed its lease since the previous call.</summary>
    public async Task<bool> HasRenewedAsync(ProjectionProgress progress, CancellationToken cancellation)
    {
        var earlier = _lease;
        var id = earlier?.Id ?? await FindLeaseAsync(progress.Identity, cancellation).ConfigureAwait(false);
        _lease = id is null ? null : await cluster.Leases.GetAsync(id.Value, cancellation).ConfigureAwait(false);
        return _lease?.Remaining > earlier?.Remaining;
    }

    /// <summary>A lock's key ends with its lease.</summary>
    private async Task<long?> FindLeaseAsync(Guid identity, CancellationToken cancellation)
    {
        var holder = await cluster.Elections.GetLeaderAsync(NameOfLock(identity), cancellation).ConfigureAwait(false);
        var digits = holder?.Key.ToString().Split('/')[^1];
        return long.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id) ? id : null;
    }
}
