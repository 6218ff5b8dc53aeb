using System.Collections.Concurrent;
using System.Reflection;
using Aspire.Hosting.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.AspireTests;

/// <summary>Runs AppHosts with Aspire's real orchestrator, and keeps their files in a temporary folder.</summary>
public abstract class AppHostTest(ITestOutputHelper output) : IDisposable, ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<string> _log = [];
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(3));

    /// <summary>The node program of this repository.</summary>
    protected static string Program { get; } = Path.GetFullPath(Path.Combine(
        Projects.ActorCluster_AppHost.ProjectPath,
        "../../ActorCluster.Server/bin",
        typeof(AppHostTest).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration,
        "net11.0/ActorCluster.Server.dll"));

    protected string Folder { get; } = Directory.CreateTempSubdirectory("actorcluster aspire é#").FullName;

    protected CancellationToken Timeout => _timeout.Token;

    protected static string[] Settings =>
        ["--environment=Development", "--ASPIRE_DASHBOARD_TELEMETRY_OPTOUT=true", "--ASPIRE_VERSION_CHECK_DISABLED=true"];

    public void Dispose()
    {
        output.WriteLine(string.Join('\n', _log));
        _timeout.Dispose();
        Directory.Delete(Folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(LogLevel level, EventId id, TState state, Exception? exception, Func<TState, Exception?, string> text) =>
        _log.Enqueue($"{text(state, exception)} {exception?.Message}");

    protected static IDistributedApplicationTestingBuilder NewBuilder(params string[] arguments) =>
        DistributedApplicationTestingBuilder.Create([.. Settings, .. arguments]);

    protected async Task<DistributedApplication> StartAsync(IDistributedApplicationTestingBuilder builder)
    {
        builder.Configuration["Aspire:Store:Path"] = Folder;
        builder.Services.AddLogging(logging => logging.ClearProviders().AddProvider(this));
        var app = await builder.BuildAsync(Timeout);
        await app.StartAsync(Timeout);
        return app;
    }

    protected Task LogsAsync(string text) =>
        Eventually.HoldsAsync($"the log has '{text}'", () => _log.Any(line => line.Contains(text, StringComparison.Ordinal)));

    protected Task<ResourceEvent> HealthyAsync(DistributedApplication app, string resource) =>
        app.ResourceNotifications.WaitForResourceHealthyAsync(resource, WaitBehavior.WaitOnResourceUnavailable, Timeout);

    protected Task ReachesAsync(DistributedApplication app, string resource, string state) =>
        app.ResourceNotifications.WaitForResourceAsync(resource, state, Timeout);

    protected async Task CommandAsync(DistributedApplication app, string resource, string command) =>
        Assert.True((await app.ResourceCommands.ExecuteCommandAsync(resource, command, Timeout)).Success);
}
