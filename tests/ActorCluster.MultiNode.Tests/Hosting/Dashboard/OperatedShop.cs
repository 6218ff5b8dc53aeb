extern alias Template;

using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Hocon;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Deployment;
using ActorCluster.Server.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>
/// Three node processes with logins and TLS, and the template's service with its table in PostgreSQL. The service also sends receipts.
/// The first test starts them, because only a test can declare outside programs.
/// </summary>
public sealed class OperatedShop : IAsyncLifetime
{
    public const string MailError = "the mail server refuses the address";
    public const string BankError = "503 from the bank";

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly int[][] _ports = [.. FreePorts.Take(9).Chunk(3)];
    private readonly PostgresServer _postgres = new();
    private readonly List<ChildProgram> _nodes = [];
    private readonly Faults _faults = new();
    private IHost? _service;
    private Task? _starting;

    internal string Password { get; private set; } = "";

    internal IEnumerable<string> Dashboards => _ports.Select(ports => $"https://127.0.0.1:{ports[1]}/");

    internal ActorClusterClient Root => (ActorClusterClient)_service!.Services.GetRequiredService<IActorCluster>();

    /// <summary>The orders whose receipts fail.</summary>
    internal ConcurrentDictionary<string, bool> BadAddresses => _faults.BadAddresses;

    internal bool IsBankDown
    {
        set => _faults.IsBankDown = value;
    }

    private string Endpoints => string.Join(',', _ports.Select(ports => $"127.0.0.1:{ports[0]}"));

    private string CaFile => Path.Combine(_folder, "tls", "ca.pem");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await (_service?.StopAsync() ?? Task.CompletedTask);
        _service?.Dispose();
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        _postgres.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    internal Task WhenStartedAsync() => _starting ??= StartAsync();

    internal async Task PlaceAsync(params IEnumerable<string> orders)
    {
        await using var scope = _service!.Services.CreateAsyncScope();
        foreach (var order in orders)
        {
            await scope.ServiceProvider.GetRequiredService<Template::OrderService>().PlaceAsync(order, new("tea", 5));
        }
    }

    /// <summary>Ends the faults that a test has left.</summary>
    internal Task RepairAsync()
    {
        IsBankDown = false;
        BadAddresses.Clear();
        return Root.Topics.RedriveAsync("orders", "receipts");
    }

    /// <summary>Runs a command as root, which must succeed.</summary>
    internal async Task<string> RunAsync(params string[] arguments)
    {
        var result = await CommandLine.RunAsync(
            [.. arguments, "--endpoints", Endpoints, "--cacert", CaFile, "--user", "root", "--password-file", "-"], Password);
        Assert.True(result.ExitCode == 0, $"{result}");
        return result.Output + result.Error;
    }

    private async Task StartAsync()
    {
        await StartNodesAsync();
        var database = _postgres.NewDatabase();
        _service = new HostBuilder().ConfigureServices(services =>
        {
            services.AddActorClusterClient($"Endpoints={Endpoints};CaFile={CaFile};User=root;Password={Password}");
            Template::Registration.AddOrders(services, database);
            services.AddSingleton(_faults).AddSingleton<Template::Bank>(_faults).AddConsumer<SendReceipt>("receipts");
        }).Build();
        await Eventually.HoldsAsync("it serves", async () => await Record.ExceptionAsync(() => Root.Keys.PutAsync("k", "v")) is null);
        await using var scope = _service.Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<Template::OrderDb>().Database.EnsureCreatedAsync();
        await Root.Topics.UpdateGroupAsync("orders", "receipts", new() { MaxAttempts = 1 });
        await _service.StartAsync();
    }

    private async Task StartNodesAsync()
    {
        var (config, data) = (Path.Combine(_folder, "cluster.conf"), Path.Combine(_folder, "data"));
        await File.WriteAllLinesAsync(config,
        [
            .. _ports.Select((at, i) => $$"""
                actorcluster.members.n{{i + 1}} {
                  client = "127.0.0.1:{{at[0]}}", http = "127.0.0.1:{{at[1]}}", remoting = "127.0.0.1:{{at[2]}}"
                }
                """),
            $"actorcluster.tls.folder = {HoconWriter.Quote(Path.GetDirectoryName(CaFile)!)}",
            "actorcluster.auth.bcrypt-cost = 4",
            "actorcluster.spaces.sleep-after = 5s",
        ]);
        var init = await CommandLine.RunAsync("init", "--config", config, "--data", data);
        Password = DeploymentFiles.PasswordIn($"{init.Output}\n{init.Error}") ?? throw new InvalidOperationException($"{init}");
        _nodes.AddRange(_ports.Select((_, i) =>
            new ChildProgram(OwnProcess.Command("node", "--config", config, "--name", $"n{i + 1}", "--data", data))));
    }

    private sealed class Faults : Template::Bank
    {
        public ConcurrentDictionary<string, bool> BadAddresses { get; } = [];

        public bool IsBankDown { get; set; }

        public override Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop) =>
            IsBankDown ? throw new HttpRequestException(BankError) : base.ChargeAsync(idempotencyKey, total, stop);
    }

    private sealed class SendReceipt(Faults faults) : ITopicHandler<Template::OrderPlaced>
    {
        public Task HandleAsync(TopicEvent<Template::OrderPlaced> placed, CancellationToken stop) =>
            faults.BadAddresses.ContainsKey(placed.Key) ? throw new IOException(MailError) : Task.CompletedTask;
    }
}
