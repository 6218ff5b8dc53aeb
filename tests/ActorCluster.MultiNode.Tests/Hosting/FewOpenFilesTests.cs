using System.Diagnostics;
using System.Net.Sockets;
using ActorCluster.Client;
using ActorCluster.Hocon;
using ActorCluster.Offline;
using ActorCluster.Server.Cli;
using ActorCluster.Server.Nodes;
using ActorCluster.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Hosting;

/// <summary>A node that may open fewer files than it is asked to hold connections.</summary>
[Long]
public sealed class FewOpenFilesTests : IAsyncLifetime
{
    private const int Limit = 700;

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly string _member =
        $"{ServedNode.Member("n1")}actorcluster.members.n1.kafka = \"127.0.0.1:{FreePorts.Take(1)[0]}\"\n";
    private readonly List<TcpClient> _idle = [];
    private Process _process = null!;

    private NodeSettings Settings => NodeSettings.Read(HoconFile.Parse(_member), new("n1"));

    private string Endpoint => Settings.Self.Client.ToString();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _idle.ForEach(connection => connection.Dispose());
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [FactNeeding("prlimit")]
    public async Task Too_many_clients_are_refused_and_the_status_says_so()
    {
        await StartAsync(Limit);
        using var early = new ClusterClient([Endpoint]);
        await early.CallAsync(HttpMethod.Get, "/status", null, default);

        ConnectTooOften(Settings.Self.Client.Port, Limit + 200);

        await early.CallAsync(HttpMethod.Post, "/v1/shared/counters/c?within=60s", """{"add": 1}""", default);
        await WarnsAsync(early, "connections of clients were refused");
        using var probe = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Assert.StartsWith("ok", await probe.GetStringAsync($"http://{Settings.Self.Http}/livez"));
        _idle.ForEach(connection => connection.Dispose());
        await Eventually.HoldsAsync("a new client is served", async () =>
            (await MemberCommands.ToolAsync(null, "kv", "put", "k", "v", "-e", Endpoint)).ExitCode == 0);
    }

    [FactNeeding("prlimit")]
    public async Task Idle_connections_at_all_ports_leave_the_node_its_files_and_new_clients_their_turn()
    {
        const int limit = 3000;
        await StartAsync(limit);

        var self = Settings.Self;
        Array.ForEach([self.Client, self.Kafka!.Value, self.Http, self.Remoting], address => ConnectTooOften(address.Port, limit - 1000));

        await MemberCommands.ToolAsync(0, "kv", "put", "k", "v", "-e", Endpoint);
        await MemberCommands.ToolAsync(0, "snapshot", "save", Path.Combine(_folder, "backup"), "-e", Endpoint);
        Assert.InRange(Directory.GetFileSystemEntries($"/proc/{_process.Id}/fd").Length, limit / 2, limit - 100);
    }

    [FactNeeding("prlimit")]
    public async Task Sagas_wait_for_a_connection_without_using_an_attempt()
    {
        await StartAsync(Limit);
        var allStarted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var service = builder.Build();
        service.Run(context => allStarted.Task.WaitAsync(context.RequestAborted));
        await service.StartAsync();
        var definition = $$"""{ "name": "d", "steps": [{ "name": "a", "action": { "url": "{{service.Urls.Single()}}" } }] }""";
        using var client = new ActorClusterClient(Endpoint, ServedNode.Patience);
        using var status = new ClusterClient([Endpoint]);

        var ids = await Task.WhenAll(Enumerable.Range(0, Limit).Select(_ => client.Sagas.StartAsync(definition)));
        await WarnsAsync(status, "calls of sagas wait");
        allStarted.SetResult();

        foreach (var id in ids)
        {
            Assert.Equal(SagaStatus.Completed, (await client.Sagas.WaitForEndAsync(id).WaitAsync(ServedNode.Patience)).Status);
        }
    }

    private static Task WarnsAsync(ClusterClient node, string text) => Eventually.HoldsAsync(
        text,
        async () => $"{await node.CallAsync(HttpMethod.Get, "/status", null, default)}".Contains(text));

    private async Task StartAsync(int limit)
    {
        var file = Path.Combine(_folder, "n1.conf");
        await File.WriteAllTextAsync(file, $"{_member}actorcluster.sagas {{ max-attempts = 1, step-timeout = 5m }}");
        NewCluster.PermitIfEmpty(_folder);
        var node = OwnProcess.Command("node", "--config", file, "--name", "n1", "--data", _folder);
        var start = ForeignProgram.Command("prlimit", [$"--nofile={limit}", node.FileName, .. node.ArgumentList]);
        start.RedirectStandardOutput = true;
        _process = Process.Start(start)!;
        Assert.True(await _process.PrintsAsync("serves Kafka clients"));
        _ = _process.StandardOutput.ReadToEndAsync();
    }

    private void ConnectTooOften(int port, int count)
    {
        for (var i = 0; i < count; i++)
        {
            var connection = new TcpClient();
            _idle.Add(connection);

            // The node resets a connection beyond its limit, which can arrive before Connect returns.
            var refusal = Record.Exception(() => connection.Connect("127.0.0.1", port));
            Assert.True(refusal is null or SocketException { SocketErrorCode: SocketError.ConnectionReset }, refusal?.ToString());
        }
    }
}
