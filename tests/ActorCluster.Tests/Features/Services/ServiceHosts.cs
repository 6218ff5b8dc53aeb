using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using ActorCluster.Tests.Events;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Services;

/// <summary>A node with its listeners, and the hosts of services that a test starts.</summary>
public abstract class ServiceHosts : IAsyncLifetime
{
    private readonly List<IHost> _hosts = [];

    protected EventNode Node { get; init; } = new();

    protected ActorClusterClient Cluster => Node.Client;

    private protected RecordedLog Log { get; } = new();

    /// <summary>Follows the node's address in each host's connection string.</summary>
    protected string Login { get; set; } = "";

    public Task InitializeAsync() => Node.InitializeAsync();

    public async Task DisposeAsync()
    {
        _hosts.ForEach(host => host.Dispose());
        await Node.DisposeAsync();
    }

    protected static async Task<HealthReportEntry> HealthOfAsync(IHost host, string check) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries[check];

    protected static Task WaitForHealthAsync(IHost host, string check, HealthStatus status) =>
        Eventually.HoldsAsync($"{check} is {status}", async () => (await HealthOfAsync(host, check)).Status == status);

    protected async Task<IHost> StartAsync(string? name, Action<IServiceCollection> add, Action<ActorClusterServiceOptions>? options = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(Log).AddFilter("Microsoft", LogLevel.None);
        builder.Services.AddActorClusterClient($"Endpoints={Node.Node.Settings.Self.Client};{Login}");
        if (name is not null)
        {
            builder.Services.AddActorClusterService(name, options);
        }

        add(builder.Services);
        var host = builder.Build();
        _hosts.Add(host);
        try
        {
            await Task.Run(() => host.StartAsync());
            return host;
        }
        catch (InvalidOperationException)
        {
            host.Dispose();
            throw;
        }
    }

    /// <summary>The node's own client needs no login.</summary>
    private protected Task<ServiceReply> WaitForServiceAsync(string name, Func<ServiceReply, bool> holds) =>
        Eventually.GetAsync($"service {name} is as expected", async () =>
        {
            using var own = Node.Node.CreateClient();
            var list = (await own.Calls.GetAsync(ServiceList.Path, default)).Read<ServiceList>();
            return list.Services.SingleOrDefault(service => service.Name == name && holds(service));
        });

    protected Task RetireAsync(string name) =>
        Cluster.Calls.SendAsync(new ApiRequest(HttpMethod.Delete, $"{ServiceList.Path}/{name}"), Repetition.OnlyIfNotDone, default);
}
