using System.Collections.Concurrent;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Hosting;
using ActorCluster.Tests.Events;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Xunit;
using static ActorCluster.Tests.Client.Contracts.Orders;

namespace ActorCluster.Tests.Client.Contracts;

/// <summary>A check refuses the builds that a start refuses, and a good build starts without errors.</summary>
public sealed class StartValidationTests(EventNode node) : IClassFixture<EventNode>, IAsyncLifetime
{
    private static readonly Build Good = Build.Of<First.OrderPlaced>();

    private Builds _builds = null!;

    public async Task InitializeAsync()
    {
        var space = $"s{Guid.NewGuid():N}"[..12];
        await node.Client.Spaces.CreateAsync(space);
        _builds = new($"Endpoints={node.Node.Settings.Self.Client};Space={space}");
    }

    public Task DisposeAsync()
    {
        _builds.Dispose();
        return Task.CompletedTask;
    }

    [Fact]
    public Task A_cycle_through_a_factory_fails_the_start_and_the_check() => AssertRefusedAsync("circular", new(services => services
        .AddSingleton<Audit>().AddSingleton(host => new Mailer(host.GetRequiredService<Audit>()))
        .AddWorkflows(tasks => tasks.AddActivity<Notify>())));

#pragma warning disable SYSLIB0066 // A host still runs the validators of the obsolete interface.
    [Fact]
    public Task A_synchronous_validator_fails_the_start_and_the_check() =>
        AssertRefusedAsync("no licence", Good.And(services => services.AddSingleton<IStartupValidator, LicenceValidator>()));
#pragma warning restore SYSLIB0066

    [Fact]
    public Task An_asynchronous_validator_beside_the_built_in_one_fails_the_start_and_the_check() => AssertRefusedAsync(
        "no quota",
        Good.And(services => services.AddSingleton<IAsyncStartupValidator, QuotaValidator>().AddOptions<HostOptions>().ValidateOnStart()));

    [Fact]
    public Task A_worker_without_spaces_beside_tenants_fails_the_start_and_the_check() => AssertRefusedAsync(
        "must name its spaces",
        new(services => services.RequireSpaceScope().AddWorkflows(tasks => tasks.AddActivityFunc<int, int>("echo", (_, value) => value))));

    [Fact]
    public async Task A_probe_during_the_start_gets_its_result_instead_of_an_error()
    {
        var host = _builds.Create(Good);
        var services = host.Services.GetServices<IHostedService>().OfType<IHostedLifecycleService>().ToList();
        foreach (var service in services)
        {
            await service.StartingAsync(default);
            await service.StartAsync(default);
        }

        // A web server takes requests at this point.
        var instance = host.Services.GetRequiredService<ServiceInstance>();
        var probe = instance.CheckHealthAsync(new() { Registration = new("probe", instance, HealthStatus.Unhealthy, tags: null) });
        foreach (var service in services)
        {
            await service.StartedAsync(default);
        }

        Assert.Equal(HealthStatus.Healthy, (await probe).Status);
    }

    [Fact]
    public async Task The_workflow_worker_logs_each_line_once()
    {
        var log = new WorkerLog();

        await _builds.DeployAsync(new(services => services
            .AddLogging(logging => logging.AddProvider(log).AddFilter<WorkerLog>("Microsoft.DurableTask", LogLevel.Information))
            .AddWorkflows(tasks => tasks.AddActivityFunc<int, int>("echo", (_, value) => value))));

        Assert.NotEmpty(log.Lines);
        Assert.Equal(log.Lines.Distinct(), log.Lines);
    }

    private async Task AssertRefusedAsync(string cause, Build build)
    {
        var (exitCode, output) = await _builds.CheckAsync(build);

        Assert.True(exitCode == 1 && output.Contains(cause), output);
        Assert.Contains(cause, await _builds.RefusalOfAsync(build));
    }

    private sealed record Mailer(Audit Audit);

    private sealed record Audit(Mailer Mailer);

    private sealed class Notify(Mailer mailer) : TaskActivity<string, string>
    {
        public override Task<string> RunAsync(TaskActivityContext context, string input) => Task.FromResult(mailer.GetType().Name);
    }

#pragma warning disable SYSLIB0066 // As above.
    private sealed class LicenceValidator : IStartupValidator
#pragma warning restore SYSLIB0066
    {
        public void Validate() => throw new InvalidOperationException("no licence");
    }

    private sealed class QuotaValidator : IAsyncStartupValidator
    {
        public Task ValidateAsync(CancellationToken cancellationToken) => Task.FromException(new InvalidOperationException("no quota"));
    }

    private sealed class WorkerLog : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = new();

        public ILogger CreateLogger(string categoryName) =>
            categoryName.StartsWith("Microsoft.DurableTask", StringComparison.Ordinal) ? this : NullLogger.Instance;

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Log<TState>(LogLevel level, EventId id, TState state, Exception? failure, Func<TState, Exception?, string> format) =>
            Lines.Enqueue(format(state, failure));

        public void Dispose()
        {
        }
    }
}
