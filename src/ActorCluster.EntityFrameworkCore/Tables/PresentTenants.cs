using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>Asks which tenant has a space's name now, as its <see cref="Incarnation.TenantSinceUnixMs"/>. Thread-safe.</summary>
internal sealed class PresentTenants(Func<ActorClusterClient?> cluster, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, long> _lastKnown = [];
    private long _pausedUntilUnixMs;

    /// <summary>Returns 0 for a name's first tenant, and for a space that does not exist. The question does not wake the space.</summary>
    public static async Task<long> AskAsync(ActorClusterClient client, string space, CancellationToken cancellation)
    {
        var response = await client.Calls.InSpace(null).GetAsync($"{UsableSpaces.Path}?match={space}", cancellation).ConfigureAwait(false);
        return response.Read<UsableSpaces>().Spaces is [var found] ? Incarnation.Parse(found.Incarnation).TenantSinceUnixMs : 0;
    }

    /// <summary>The application's database must stay usable without the cluster, so the last response stands in then.</summary>
    public async Task<long> FindAsync(string space, CancellationToken cancellation)
    {
        if (SpaceScope.WorkIn(space)?.Incarnation is { } bound)
        {
            return bound.TenantSinceUnixMs;
        }

        var isPaused = time.GetUtcNow().ToUnixTimeMilliseconds() < Volatile.Read(ref _pausedUntilUnixMs);
        if (!isPaused && space != SpaceScope.Default && cluster() is { } client)
        {
            await RefreshAsync(client, space, cancellation).ConfigureAwait(false);
        }

        return _lastKnown.GetValueOrDefault(space);
    }

    private async Task RefreshAsync(ActorClusterClient client, string space, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            if (await AskAsync(client, space, either.Token).ConfigureAwait(false) is > 0 and var tenant)
            {
                _lastKnown[space] = tenant;
            }
        }
        catch (Exception cause) when (cause is ActorClusterException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            Volatile.Write(ref _pausedUntilUnixMs, (time.GetUtcNow() + PauseAfterFailure).ToUnixTimeMilliseconds());
            log.LogWarning(cause, "PerSpace tables cannot notice a space's new tenant while the cluster does not respond");
        }
    }
}
