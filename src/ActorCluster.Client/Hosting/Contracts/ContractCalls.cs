using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>Reads and writes a service's contract. It is in the space of the host's client, so it is restored with that data.</summary>
internal sealed class ContractCalls(ClusterCalls cluster, ServiceIdentity identity)
{
    private readonly ClusterCalls _calls = cluster.InSpace(cluster.OwnSpace);

    /// <summary>A service that has no contract yet continues that of a service which it replaces.</summary>
    /// <returns>The version is 0 unless the history is the service's own.</returns>
    public async Task<(long Version, ContractHistory History)> ReadAsync(CancellationToken cancellation)
    {
        foreach (var service in identity.Lineage)
        {
            var response = await SendAsync(service, path => _calls.GetAsync(path, cancellation)).ConfigureAwait(false);
            if (response.Read<StoredContract>() is { Version: > 0 } stored)
            {
                return (service == identity.Name ? stored.Version : 0, ContractHistory.Decode(stored.History));
            }
        }

        return (0, ContractHistory.Empty);
    }

    /// <summary>The version makes a repeat harmless, so the request is repeated as a read is.</summary>
    /// <exception cref="ActorClusterException">It is a conflict if another instance has recorded its contract since the read.</exception>
    public Task WriteAsync(long readVersion, ContractHistory history, CancellationToken cancellation)
    {
        var body = Json.Of(new StoredContract(readVersion + 1, history.Encode()));
        return SendAsync(identity.Name, path => _calls.SendAsync(new(HttpMethod.Put, path, body), Repetition.Read, cancellation));
    }

    private async Task<T> SendAsync<T>(string service, Func<string, Task<T>> send)
    {
        try
        {
            return await send($"{ServiceList.Path}/{service}/contract").ConfigureAwait(false);
        }
        catch (ActorClusterException stranger) when (stranger.Code == ErrorCodes.PermissionDenied && _calls.OwnSpace is null)
        {
            return await send($"{StoredContract.PathForStrangers}/{service}").ConfigureAwait(false);
        }
    }
}
