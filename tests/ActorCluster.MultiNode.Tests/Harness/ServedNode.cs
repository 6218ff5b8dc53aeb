using ActorCluster.Core;
using ActorCluster.Hocon;
using ActorCluster.Hosting;
using ActorCluster.Offline;
using ActorCluster.Server.Nodes;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>A node in the test's own process that serves clients at free ports.</summary>
internal sealed class ServedNode(string name, string settings) : IAsyncDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private ClientListener? _listener;

    public ClusterNode Node { get; private set; } = null!;

    /// <summary>The data directory, in which the node makes a folder with its name.</summary>
    public string Folder => _folder;

    public string Settings => settings;

    public string Client => Node.Settings.Self.Client.ToString();

    public string Http => Node.Settings.Self.Http.ToString();

    /// <summary>The settings that name a member at free ports.</summary>
    public static string Member(string name)
    {
        string[] at = [.. FreePorts.Take(3).Select(port => $"\"127.0.0.1:{port}\"")];
        return $"actorcluster.members.{name} {{ client = {at[0]}, http = {at[1]}, remoting = {at[2]} }}\n";
    }

    /// <summary>A cluster of one, named n1, that serves.</summary>
    public static async Task<ServedNode> AloneAsync(string settings = "")
    {
        var node = new ServedNode("n1", Member("n1") + settings);
        await node.StartAsync();
        await node.Node.WhenServing.WaitAsync(Patience);
        return node;
    }

    public async Task StartAsync(string more = "", TimeProvider? time = null)
    {
        var config = HoconFile.Parse($"{settings}\n{more}\nactorcluster.data-directory = {ConfigFile.Quote(_folder)}");
        if (Node is null)
        {
            NewCluster.PermitIfEmpty(_folder);
        }

        TimeSetup[] setups = time is null ? [] : [new(time)];
        Node = ClusterNode.Start(config, new NodeId(name), null, [], [], setups, null, FillableDisk.NewPlatform());
        _listener = await ClientListener.StartAsync(Node);
    }

    /// <summary>Answers the requests under way, as the program does before its node stops.</summary>
    public Task StopListeningAsync() => _listener!.StopAsync();

    public async Task StopAsync()
    {
        if (_listener is not null)
        {
            await _listener.DisposeAsync();
            _listener = null;
            await Node.System.Terminate();
            await Node.WhenTerminated;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_listener is not null)
        {
            await _listener.DisposeAsync();
            await Node.DiscardAsync();
        }

        Directory.Delete(_folder, recursive: true);
    }
}
