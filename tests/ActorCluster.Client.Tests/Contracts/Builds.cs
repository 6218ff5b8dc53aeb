using System.Text.RegularExpressions;
using ActorCluster.Client;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;
using Xunit.Sdk;

namespace ActorCluster.Tests.Client.Contracts;

/// <summary>One build of a service.</summary>
internal sealed record Build(Action<IServiceCollection> Add)
{
    public string Service { get; init; } = "shop";

    public string Environment { get; init; } = Environments.Production;

    public Action<ActorClusterServiceOptions>? Declare { get; init; }

    /// <summary>A build that has a handler of these events.</summary>
    public static Build Of<TEvent>(string group = "mail", TopicStart? from = null) =>
        new(services => services.AddConsumer<Reader<TEvent>>(group, options => options.From = from));

    public static Build Publishing<TEvent>() => new(services => services.AddEvents<TEvent>());

    public Build And(Action<IServiceCollection> more) => this with { Add = Add + more };

    /// <summary>Adds each line that a refusal prints.</summary>
    public Build DeclaringAsIn(string refusal) => this with
    {
        Declare = Declare + (service =>
        {
            foreach (Match line in Regex.Matches(refusal, @"service\.(AcceptChange|TakeOver)\((?:from: )?""([^""]+)""\)"))
            {
                var text = line.Groups[2].Value;
                _ = line.Groups[1].Value == "TakeOver" ? service.TakeOver(text) : service.AcceptChange(text);
            }
        }),
    };

    private sealed class Reader<TEvent> : ITopicHandler<TEvent>
    {
        public Task HandleAsync(TopicEvent<TEvent> received, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}

/// <summary>Starts and checks builds against one cluster, and disposes of their hosts.</summary>
internal sealed class Builds(Action<IServiceCollection> connect) : IDisposable
{
    private readonly List<IHost> _hosts = [];

    public Builds(string connection)
        : this(services => services.AddActorClusterClient(connection))
    {
    }

    public RecordedLog Log { get; } = new();

    public static IActorCluster ClusterOf(IHost host) => host.Services.GetRequiredService<IActorCluster>();

    public static async Task<HealthReportEntry> HealthOfAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(
            check => check.Name == ActorClusterServiceDeclaration.HealthCheck)).Entries.Single().Value;

    public static async Task WaitForAsync(IHost host, HealthStatus status, string cause = "")
    {
        HealthReportEntry health = default;
        try
        {
            await Eventually.HoldsAsync("the health is as expected", async () =>
            {
                health = await HealthOfAsync(host);
                return health.Status == status && $"{health.Description}".Contains(cause);
            });
        }
        catch (XunitException)
        {
            Assert.Fail($"the instance is not {status} '{cause}', but {health.Status} '{health.Description}'");
        }
    }

    public IHost Create(Build build)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = build.Environment });
        builder.Logging.AddProvider(Log).AddFilter("Microsoft", LogLevel.None);
        connect(builder.Services);
        build.Add(builder.Services.AddActorClusterService(build.Service, build.Declare));
        _hosts.Add(builder.Build());
        return _hosts[^1];
    }

    public async Task<IHost> StartAsync(Build build)
    {
        var host = Create(build);
        try
        {
            await Task.Run(() => host.StartAsync());
            return host;
        }
        catch
        {
            host.Dispose();
            throw;
        }
    }

    public async Task<string> RefusalOfAsync(Build build) =>
        (await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(build))).Message;

    /// <summary>Starts a build that is refused at first, with the lines that its refusal prints.</summary>
    public async Task<IHost> StartDeclaredAsync(Build build) => await StartAsync(build.DeclaringAsIn(await RefusalOfAsync(build)));

    /// <summary>Runs a build until it is ready, and stops it.</summary>
    public async Task DeployAsync(Build build)
    {
        using var host = await StartAsync(build);
        await WaitForAsync(host, HealthStatus.Healthy);
        await host.StopAsync();
    }

    public async Task<(int ExitCode, string Output)> CheckAsync(Build build)
    {
        using var host = Create(build);
        using var output = new StringWriter();
        return (await new CheckCommand(host.Services, output, TextWriter.Null).RunAsync([], default), $"{output}");
    }

    public void Dispose() => _hosts.ForEach(host => host.Dispose());
}
