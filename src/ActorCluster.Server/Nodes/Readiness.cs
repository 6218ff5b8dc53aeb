using System.Net;
using System.Net.Sockets;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Keys;
using ActorCluster.Server.Client;

namespace ActorCluster.Server.Nodes;

/// <summary>Whether nodes serve. Asks only what needs no login.</summary>
internal static class Readiness
{
    /// <summary>Between attempts to connect. Once a node listens, its answer waits for the election.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Ends when every node answers linearizable reads, except those that have ended and are not started again; gives the role of each
    /// node that answers by its name.
    /// </summary>
    public static async Task<IReadOnlyDictionary<string, string>> WhenAllServeAsync(ClusterProcesses cluster)
    {
        await Task.WhenAll(cluster.Nodes.Select(node => WhenServesAsync(cluster, node)));
        return (await StatusesAsync(cluster)).ToDictionary(node => node.Name, node => RoleOf(node.Status), StringComparer.Ordinal);
    }

    /// <summary>The names of the nodes that serve, by the cluster that their data belongs to.</summary>
    public static async Task<IReadOnlyList<IReadOnlyList<string>>> ClustersAsync(ClusterProcesses cluster) =>
        [.. (await StatusesAsync(cluster)).GroupBy(node => node.Status.Header.ClusterId, node => node.Name).Select(Enumerable.ToList)];

    /// <summary>The role of the node that gave a status.</summary>
    private static string RoleOf(MemberStatusResponse status) => MembersClient.RoleOf(status).ToString().ToLowerInvariant();

    private static async Task WhenServesAsync(ClusterProcesses cluster, RunningNode node)
    {
        using var http = new HttpClient(cluster.CredentialsOf(node).Apply(new SocketsHttpHandler { UseProxy = false }));
        while (!cluster.HasEnded(node.Name) && !(await ListensAsync(node) && await ServesAsync(http, node)))
        {
            await Task.Delay(Pause);
        }
    }

    /// <summary>A refused HTTP request throws a dozen exceptions, and so takes the processor from the nodes that start.</summary>
    private static async Task<bool> ListensAsync(RunningNode node)
    {
        if (!IPEndPoint.TryParse(node.Http, out var address))
        {
            return true; // The HTTP client knows which of a name's addresses to try.
        }

        using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        using var attempt = new SocketAsyncEventArgs { RemoteEndPoint = address };
        var ended = new TaskCompletionSource();
        attempt.Completed += (_, _) => ended.SetResult();
        if (socket.ConnectAsync(attempt))
        {
            await ended.Task;
        }

        return attempt.SocketError != SocketError.ConnectionRefused;
    }

    private static async Task<bool> ServesAsync(HttpClient http, RunningNode node)
    {
        try
        {
            using var response = await http.GetAsync($"http://{node.Http}/readyz?exclude=data_corruption&exclude=replicas");
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false; // It does not listen yet, or has ended.
        }
    }

    private static async Task<IEnumerable<(string Name, MemberStatusResponse Status)>> StatusesAsync(ClusterProcesses cluster)
    {
        var all = await Task.WhenAll(cluster.Nodes.Select(async node => (node.Name, Status: await StatusAsync(cluster, node))));
        return all.Where(node => node.Status is not null).Select(node => (node.Name, node.Status!));
    }

    /// <returns>Null if the node has ended meanwhile.</returns>
    private static async Task<MemberStatusResponse?> StatusAsync(ClusterProcesses cluster, RunningNode node)
    {
        using var client = ClusterCalls.Probing([node.Client], credentials: cluster.CredentialsOf(node));
        return await client.TryAsync(calls => new MembersClient(calls).NodeStatusAsync(CancellationToken.None));
    }
}
