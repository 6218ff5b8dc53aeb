using System.Net;
using System.Net.Sockets;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Hocon;
using ActorCluster.Offline;
using ActorCluster.Sagas;
using Akka.Configuration;

namespace ActorCluster.Tests.Harness;

/// <summary>Three nodes in one process, each with its own actor system, over loopback and real disks.</summary>
internal sealed class LocalCluster : IAsyncDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>Tests run side by side, so a port comes again only after all others.</summary>
    private static int s_lastPort = Random.Shared.Next(17_768);

    private static readonly NodeId[] Names = [new("n1"), new("n2"), new("n3")];

    private readonly string folder;
    private readonly Dictionary<NodeId, ClusterNode> nodes = [];
    private readonly Config config;
    private readonly SagaDefinition[] sagas;

    private LocalCluster(string folder, IReadOnlyCollection<NodeId> names, string settings, SagaDefinition[] sagas)
    {
        this.folder = folder;
        this.sagas = sagas;
        NewCluster.PermitIfEmpty(folder);
        var ports = FreePorts(9);
        var members = names.Select((name, i) =>
            $"{name} {{ client = \"127.0.0.1:{ports[i]}\", http = \"127.0.0.1:{ports[i + 3]}\", remoting = \"127.0.0.1:{ports[i + 6]}\" }}");
        config = ConfigurationFactory.ParseString($$"""
            actorcluster {
              cluster-name = "spec"
              data-directory = {{HoconWriter.Quote(folder)}}
              members { {{string.Join("\n", members)}} }
              {{settings}}
            }
            akka.loggers = ["Akka.Event.DefaultLogger, Akka"]
            akka.stdout-loglevel = ERROR
            """);
    }

    private NodePlatform Platform { get; init; } = FillableDisk.NewPlatform();

    public IReadOnlyList<ClusterNode> Nodes => [.. nodes.Values.OrderBy(node => node.Name)];

    /// <param name="settings">Further settings under actorcluster.</param>
    /// <param name="sagas">Definitions in C#.</param>
    public static Task<LocalCluster> StartAsync(string settings, params SagaDefinition[] sagas) =>
        OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, Names, settings, sagas);

    public static async Task<LocalCluster> StartAsync(NodePlatform platform, string settings)
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        var cluster = new LocalCluster(folder, Names, settings, []) { Platform = platform };
        await cluster.StartNodesAsync(Names);
        return cluster;
    }

    /// <summary>Starts three nodes with the data that are in a folder, at addresses of their own. The folder goes with the cluster.</summary>
    public static async Task<LocalCluster> OpenAsync(string folder, IReadOnlyCollection<NodeId> names, string settings, params SagaDefinition[] sagas)
    {
        var cluster = new LocalCluster(folder, names, settings, sagas);
        await cluster.StartNodesAsync(names);
        return cluster;
    }

    public async Task StartNodesAsync(IEnumerable<NodeId> names)
    {
        var started = names.Select(Start).ToList();
        await Task.WhenAll(started.Select(node => node.WhenServing)).WaitAsync(Patience);
    }

    /// <summary>Starts a node without waiting for it.</summary>
    public ClusterNode Start(NodeId name) => nodes[name] = ClusterNode.Start(config, name, null, sagas, [], [], null, Platform);

    /// <summary>The leader, as a confirmed read of any node knows it.</summary>
    public async Task<ClusterNode> LeaderAsync()
    {
        var answer = await Nodes[0].ReadAsync(new TopicsQuery(), Consistency.Linearizable, CancellationToken.None);
        return nodes[answer.Leader!.Value];
    }

    /// <summary>Ends a node without any goodbye to its log.</summary>
    public async Task KillAsync(ClusterNode node)
    {
        nodes.Remove(node.Name);
        await node.System.Terminate();
        await node.WhenTerminated;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(nodes.Values.Select(node => node.DiscardAsync()));
        Directory.Delete(folder, recursive: true);
    }

    /// <summary>Ports that nobody listens at, and that no system gives to outgoing connections, which could take them meanwhile.</summary>
    internal static int[] FreePorts(int count)
    {
        var listeners = new List<TcpListener>();
        while (listeners.Count < count)
        {
            var listener = new TcpListener(IPAddress.Loopback, 15_000 + (Interlocked.Add(ref s_lastPort, 7919) % 17_768));
            try
            {
                listener.Start();
                listeners.Add(listener);
            }
            catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                listener.Dispose();
            }
        }

        var ports = listeners.Select(listener => ((IPEndPoint)listener.LocalEndpoint).Port).ToArray();
        listeners.ForEach(listener => listener.Dispose());
        return ports;
    }
}
