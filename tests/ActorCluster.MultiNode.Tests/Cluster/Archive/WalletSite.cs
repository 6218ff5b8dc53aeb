using System.Diagnostics;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Wire;
using ActorCluster.Offline;
using ActorCluster.Server.Nodes;

namespace ActorCluster.MultiNode.Tests.Archive;

/// <summary>Processes of the <see cref="Wallet"/>, each with an embedded node. All their files are in one folder.</summary>
internal sealed class WalletSite : IAsyncDisposable
{
    private readonly List<(string Name, ChildProgram Program)> _started = [];
    private readonly Dictionary<string, string> _urls = [];
    private readonly List<string> _settings;
    private readonly string _folder;

    public WalletSite(string folder, int nodes, string location, string keyFile)
        : this(folder, nodes, [$"Archive:Location={location}", $"Archive:KeyFile={keyFile}", "Archive:BaseEvery=10s"])
    {
    }

    public WalletSite(string folder, int nodes, string[] settings)
    {
        _folder = Directory.CreateDirectory(folder).FullName;
        NewCluster.PermitIfEmpty(folder);
        _settings = [$"DataDirectory={folder}", .. settings];
        List<string> endpoints = [];
        foreach (var name in Enumerable.Range(1, nodes).Select(number => $"n{number}"))
        {
            string[] at = [.. FreePorts.Take(4).Select(port => $"127.0.0.1:{port}")];
            _settings.AddRange($"Members:{name}:Client={at[0]}", $"Members:{name}:Http={at[1]}", $"Members:{name}:Remoting={at[2]}");
            _urls[name] = $"http://{at[3]}";
            endpoints.Add(at[0]);
            NodeUrls.Add($"http://{at[1]}");
        }

        Endpoints = string.Join(',', endpoints);
        Cluster = new(Endpoints, ServedNode.Patience);
    }

    public string Endpoints { get; }

    public ActorClusterClient Cluster { get; }

    public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    /// <summary>The nodes' own HTTP addresses.</summary>
    public List<string> NodeUrls { get; } = [];

    public string AnyUrl => _urls.Values.ElementAt(Random.Shared.Next(_urls.Count));

    public string Log => string.Join('\n', _started.Select(each => $"== {each.Name}\n{each.Program.Output}"));

    public Task StartAsync() => Task.WhenAll(_urls.Keys.Select(StartAsync));

    public Task StartAsync(string name) => Launch(name).WhenPrintedAsync("Now listening");

    /// <summary>Starts a process, and does not wait until it listens.</summary>
    public ChildProgram Launch(string name)
    {
        string[] arguments =
        [
            typeof(Wallet).Assembly.Location, Wallet.Command, $"--urls={_urls[name]}", "--hostBuilder:reloadConfigOnChange=false",
            "--Logging:LogLevel:Default=Warning", "--Logging:LogLevel:Microsoft.Hosting.Lifetime=Information",
            .. _settings.Append($"Node={name}").Select(setting => $"--ActorCluster:{setting}"),
        ];
        var program = new ChildProgram(new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = _folder });
        _started.Add((name, program));
        return program;
    }

    /// <returns>Its name.</returns>
    public async Task<string> KillLeaderAsync()
    {
        var leader = await Eventually.GetAsync("a node leads", async () =>
            (await Cluster.Members.GetStatusAsync()).FirstOrDefault(member => member.Role == MemberStanding.Leader));
        await _started.FindLast(each => each.Name == leader.Name).Program.KillAsync();
        return leader.Name;
    }

    /// <summary>Kills all nodes at once, and deletes their disks.</summary>
    public async Task DestroyAsync()
    {
        await Task.WhenAll(_started.Select(each => each.Program.KillAsync()));
        Directory.Delete(_folder, recursive: true);
    }

    public async Task<long> BalanceOfAsync(string owner) =>
        JsonElement.Parse(await Http.GetStringAsync($"{AnyUrl}/accounts/{owner}")).GetProperty("balance").GetInt64();

    public async Task<int> CountWorkflowsAsync(string status) =>
        (await Cluster.Calls.GetAsync($"/v1/workflows?status={status}&limit=1000", default)).GetProperty("workflows").GetArrayLength();

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_started.Select(each => each.Program.DisposeAsync().AsTask()));
        await Cluster.DisposeAsync();
        Http.Dispose();
    }
}
