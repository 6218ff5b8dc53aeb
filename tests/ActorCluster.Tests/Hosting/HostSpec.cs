using System.Net;
using System.Net.Sockets;
using ActorCluster.Breakers;
using ActorCluster.Events;
using ActorCluster.Hosting;
using ActorCluster.Machine;
using ActorCluster.Sagas;
using ActorCluster.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Hosting;

/// <summary>A node in a generic host.</summary>
public sealed class HostSpec : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-host-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_service_can_write_until_it_has_ended_and_finds_it_after_a_restart()
    {
        for (var start = 1; start <= 2; start++)
        {
            using var host = Build(services => services.AddHostedService<LastWords>());
            await host.StartAsync();
            var keys = host.Services.GetRequiredService<ActorCluster.Client.IKeysClient>();
            await keys.PutAsync("a", "1");
            Assert.Equal(start == 1 ? null : "said", (await keys.GetAsync("last words"))?.Value.ToString());
            var checks = host.Services.GetRequiredService<HealthCheckService>();
            Assert.Equal(HealthStatus.Healthy, (await checks.CheckHealthAsync()).Status);
            await host.StopAsync();
            Assert.True(host.Services.GetRequiredService<ClusterNode>().WhenTerminated.IsCompleted);
        }
    }

    [Fact]
    public async Task What_the_node_logs_goes_to_the_host_and_its_parts_can_be_injected()
    {
        var lines = new Lines();
        using var host = Build(services => services.AddLogging(logging => logging.ClearProviders().AddProvider(lines)));
        await host.StartAsync();
        Assert.NotNull(host.Services.GetRequiredService<ActorCluster.Client.ITopicsClient>());
        Assert.NotNull(host.Services.GetRequiredService<ActorCluster.Client.ISagasClient>());
        Assert.NotNull(host.Services.GetRequiredService<ICircuitBreakers>());
        var node = host.Services.GetRequiredService<ClusterNode>();
        node.System.EventStream.Publish(new Akka.Event.Warning("/system/endpointManager/peer", GetType(), "Disassociated"));
        node.System.EventStream.Publish(new Akka.Event.Warning("/user/other", GetType(), "a later warning"));
        await Eventually.HoldsAsync("the later warning is logged", () => lines.All.Any(line => line.Contains("a later warning")));
        await node.WhenServing;
        await host.StopAsync();
        Assert.Contains(lines.All, line => line == "ActorCluster.Replication.Membership.MemberActor: The members are host");
        Assert.DoesNotContain(lines.All, line => line.Contains("Disassociated"));
    }

    [Fact]
    public async Task A_stop_answers_waiting_requests_and_lets_canceled_steps_end()
    {
        var (lines, cleaned) = (new Lines(), new TaskCompletionSource<string>());
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var saga = SagaDefinition.Named("slow").WithStepTimeout(TimeSpan.FromHours(1)).Step("a", Step);
        using var host = Build(services => services.AddLogging(log => log.AddProvider(lines)), configure: node => node.AddSaga(saga));
        await host.StartAsync();
        var node = host.Services.GetRequiredService<ClusterNode>();
        await node.WhenServing;
        var builder = WebApplication.CreateSlimBuilder(["--urls", "http://127.0.0.1:0", "--Logging:LogLevel:Default", "None"]);
        builder.Services.AddSingleton(host.Services.GetRequiredService<HostedNode>()).AddSingleton<MappedRoutes>();
        await using var web = builder.Build();
        web.MapActorCluster().AllowAnonymous();
        await web.StartAsync();
        using var http = new HttpClient();
        var waiting = http.PostAsync($"{web.Urls.Single()}/cluster/v1/sagas?wait=5m", new StringContent("""{"definition":"slow"}"""));
        await begun.Task.WaitAsync(TimeSpan.FromSeconds(30));
        lines.Written = line => _ = line.Contains("waits for 1 canceled") && cleaned.TrySetResult("");
        await web.StopAsync();
        Assert.Contains("running", await (await waiting).Content.ReadAsStringAsync());
        await host.StopAsync();
        Assert.True(cleaned.Task.IsCompleted);
        Assert.Contains(lines.All, line => line.Contains("IOException: first"));

        Task<string> Step(SagaStepContext step, CancellationToken token) =>
            step.Attempt > 1 && begun.TrySetResult() ? cleaned.Task : throw new IOException("first");
    }

    [Fact]
    public void Wrong_settings_end_the_start_with_all_errors()
    {
        using var host = Build(settings: new() { ["ActorCluster:Raft:Tick"] = "soon", ["ActorCluster:Requests:MaxBytes"] = "-1" });
        var error = Assert.Throws<SettingsException>(host.Start);
        Assert.Equal(2, error.Errors.Count);
    }

    [Fact]
    public async Task A_host_that_is_disposed_of_without_a_stop_gives_its_addresses_back()
    {
        var ports = LocalCluster.FreePorts(2);
        for (var start = 1; start <= 2; start++)
        {
            using var host = Build(settings: new()
            {
                ["ActorCluster:Members:host:Client"] = $"127.0.0.1:{ports[0]}",
                ["ActorCluster:Members:host:Http"] = $"127.0.0.1:{ports[1]}",
            });
            await host.StartAsync();
            await host.Services.GetRequiredService<ClusterNode>().WhenServing;
        }
    }

    [Fact]
    public async Task An_address_in_use_is_named_with_the_setting_that_changes_it()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        using var host = Build(settings: new() { ["ActorCluster:Members:host:Http"] = other.LocalEndpoint.ToString() });
        var error = await Assert.ThrowsAsync<IOException>(() => host.StartAsync());
        Assert.Contains(other.LocalEndpoint.ToString()!, error.Message, StringComparison.Ordinal);
        Assert.Contains("set Client, Http and Remoting of ActorCluster:Members:host, or ServesClients = false", error.Message);
        host.Dispose();

        using var quiet = Build(
            settings: new() { ["ActorCluster:Members:host:Http"] = $"{other.LocalEndpoint}", ["ActorCluster:ServesClients"] = "False" });
        Assert.Null(await Record.ExceptionAsync(() => quiet.StartAsync()));
    }

    [Fact]
    public void A_second_embedded_node_is_told_to_connect_to_the_first()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        using var host = Build(settings: new() { ["ActorCluster:Members:host:Remoting"] = other.LocalEndpoint.ToString() });
        var error = Assert.Throws<Akka.Remote.RemoteTransportException>(host.Start);
        Assert.Contains("connect to its node with AddActorClusterClient", error.Message);
    }

    [Fact]
    public void A_saga_whose_class_needs_a_service_that_is_not_registered_ends_the_start()
    {
        using var host = Build(configure: options => options.AddSaga<Payment>("payment", saga => saga.Step("pay", payment => payment.PayAsync)));
        var error = Assert.Throws<InvalidOperationException>(host.Start);
        Assert.Equal("Payment needs what is not registered: add IBank to the host's services", error.Message);
    }

    [Fact]
    public void Routes_without_a_node_name_the_missing_call()
    {
        var app = WebApplication.CreateSlimBuilder().Build();
        var error = Assert.Throws<InvalidOperationException>(() => app.MapActorCluster());
        Assert.Contains("builder.Services.AddActorCluster()", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Steps_of_earlier_sagas_wait_until_the_host_has_started()
    {
        var (isPrepared, calls) = (false, System.Threading.Channels.Channel.CreateUnbounded<bool>());
        var saga = SagaDefinition.Named("slow").WithStepTimeout(TimeSpan.FromHours(1)).Step("a", async (_, token) =>
        {
            calls.Writer.TryWrite(isPrepared);
            await new TaskCompletionSource().Task.WaitAsync(token);
            return "";
        });
        var quick = SagaDefinition.Named("quick").Step("a", (_, _) => Task.FromResult(""));
        using var patience = new CancellationTokenSource(LocalCluster.Patience);
        using (var first = Build(configure: node => node.AddSaga(saga)))
        {
            await first.StartAsync();
            await first.Services.GetRequiredService<ClusterNode>().WhenServing;
            (await first.Services.GetRequiredService<ClusterNode>().Sagas.StartAsync("old", "slow", "{}")).EnsureSuccess();
            await calls.Reader.ReadAsync(patience.Token);
            await first.StopAsync();
        }

        using var host = Build(configure: node => node.AddSaga(saga).AddSaga(quick));
        var sagas = host.Services.GetRequiredService<ClusterNode>().Sagas;
        await host.Services.GetRequiredService<ClusterNode>().WhenServing;
        (await sagas.StartAsync("new", "quick", "{}")).EnsureSuccess();
        await sagas.WhenEndedAsync("new", patience.Token);
        isPrepared = true;
        await host.StartAsync();
        Assert.True(await calls.Reader.ReadAsync(patience.Token));
        await host.StopAsync();
    }

    private IHost Build(
        Action<IServiceCollection>? services = null, Dictionary<string, string?>? settings = null, Action<ActorClusterOptions>? configure = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var ports = LocalCluster.FreePorts(3);
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["ActorCluster:DataDirectory"] = _folder,
            ["ActorCluster:Members:host:Client"] = $"127.0.0.1:{ports[0]}",
            ["ActorCluster:Members:host:Http"] = $"127.0.0.1:{ports[1]}",
            ["ActorCluster:Members:host:Remoting"] = $"127.0.0.1:{ports[2]}",
        });
        builder.Configuration.AddInMemoryCollection(settings ?? []);
        builder.Services.AddActorCluster(configure);
        services?.Invoke(builder.Services);
        return builder.Build();
    }

    private interface IBank;

    private sealed class Payment(ActorCluster.Client.IKeysClient keys, IBank bank)
    {
        public Task<string> PayAsync(SagaStepContext step, CancellationToken cancellationToken) => Task.FromResult($"{keys} {bank}");
    }

    /// <summary>Writes while the host is stopping.</summary>
    private sealed class LastWords(ActorCluster.Client.IKeysClient keys) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => keys.PutAsync("last words", "said", cancellationToken);
    }

    private sealed class Lines : ILoggerProvider
    {
        private readonly List<string> _all = [];

        public Action<string>? Written { get; set; }

        public IReadOnlyList<string> All
        {
            get
            {
                lock (_all)
                {
                    return [.. _all];
                }
            }
        }

        public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

        public void Dispose()
        {
        }

        private sealed class Logger(Lines lines, string category) : ILogger
        {
            public IDisposable? BeginScope<TState>(TState state)
                where TState : notnull => null;

            public bool IsEnabled(LogLevel logLevel) => true;

            public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
            {
                lock (lines._all)
                {
                    lines._all.Add($"{category}: {formatter(state, exception)}{exception}");
                }

                lines.Written?.Invoke(formatter(state, exception));
            }
        }
    }
}
