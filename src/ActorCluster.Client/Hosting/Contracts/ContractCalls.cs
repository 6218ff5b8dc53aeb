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
            // While a node of release 0.10 is a member, nothing is recorded.
            var response = await _calls.FindAsync(PathOf(service), cancellation).ConfigureAwait(false);
            if (response?.Read<StoredContract>() is { Version: > 0 } stored)
            {
                return (service == identity.Name ? stored.Version : 0, ContractHistory.Decode(stored.History));
            }
        }

        return (0, ContractHistory.Empty);
    }

    /// <returns>False if another instance has recorded its contract since the read.</returns>
    public async Task<bool> TryWriteAsync(long readVersion, ContractHistory history, CancellationToken cancellation)
    {
        var request = new ApiRequest(HttpMethod.Put, PathOf(identity.Name), Json.Of(new StoredContract(readVersion + 1, history.Encode())));
        try
        {
            // The version makes a repeat harmless, so it is repeated as a read is.
            await _calls.SendAsync(request, Repetition.Read, cancellation).ConfigureAwait(false);
            return true;
        }
        catch (ActorClusterException overtaken) when (overtaken.Code == ErrorCodes.Conflict)
        {
            return false;
        }
    }

    private static string PathOf(string service) => $"{ServiceList.Path}/{service}/contract";
}
