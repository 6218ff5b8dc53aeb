using System.Text.Json;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>What the cluster knows of a service, and of the other services of its space.</summary>
/// <param name="Service">The service.</param>
/// <param name="Version">0 unless the history is the service's own.</param>
/// <param name="History">Its history, or that of the service which it replaces.</param>
/// <param name="Uses">Those of the topics that its user may read.</param>
internal sealed record KnownContract(ServiceIdentity Service, long Version, ContractHistory History, IReadOnlyList<ServiceUse> Uses)
{
    public ReaderRules ReadersOf(Contract build) => new(build, History, Uses, Service.Lineage.Contains);
}

/// <summary>Reads and writes a service's contract. It is in the space of the host's client, so it is restored with that data.</summary>
internal sealed class ContractCalls(ClusterCalls cluster, ServiceIdentity identity)
{
    private readonly ClusterCalls _calls = cluster.InSpace(cluster.OwnSpace);

    /// <summary>A service that has no contract yet continues that of a service which it replaces.</summary>
    public async Task<KnownContract> ReadAsync(CancellationToken cancellation)
    {
        ServiceUse[] uses = [];
        foreach (var service in identity.Lineage)
        {
            var response = await SendAsync(service, path => _calls.GetAsync(path, cancellation)).ConfigureAwait(false);
            var stored = response.Read<StoredContract>();
            uses = JsonSerializer.Deserialize<ServiceUse[]>(stored.Uses ?? "[]", Contract.Format)!;
            if (stored.Version > 0)
            {
                return new(identity, service == identity.Name ? stored.Version : 0, ContractHistory.Decode(stored.History), uses);
            }
        }

        return new(identity, Version: 0, ContractHistory.Empty, uses);
    }

    /// <summary>The version makes a repeat harmless, so the request is repeated as a read is.</summary>
    /// <exception cref="ActorClusterException">It is a conflict if another instance has recorded its contract since the read.</exception>
    public Task WriteAsync(long readVersion, ContractHistory history, CancellationToken cancellation)
    {
        var body = Json.Lenient(new StoredContract(readVersion + 1, history.Encode()));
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
