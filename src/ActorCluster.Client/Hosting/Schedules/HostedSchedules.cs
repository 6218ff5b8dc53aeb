using System.Diagnostics;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Client.Hosting.Schedules;

/// <summary>Runs a <see cref="ScheduleKeeper"/> for each of a host's schedules.</summary>
internal sealed class HostedSchedules : IHostedLifecycleService, IHostedWork, IHealthCheck, IDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMinutes(1);
    private static readonly Backoff Pauses = Backoff.OfMilliseconds(250, 10_000);

    private readonly CancellationTokenSource _stop = new();
    private readonly List<ScheduleKeeper> _keepers;
    private readonly ShutdownSequence _shutdown;
    private readonly ClusterCalls? _calls;
    private Task _running = Task.CompletedTask;
    private volatile bool _hasStarted;

    public HostedSchedules(IEnumerable<RegisteredSchedule> schedules, IServiceProvider services, ILoggerFactory loggers)
    {
        var cluster = HostCluster.In(services)
            ?? throw new InvalidOperationException("AddSchedule needs a cluster: call AddActorCluster() or AddActorClusterClient()");
        ServiceIdentity.Require(services, "schedules");
        var log = loggers.CreateLogger("ActorCluster.Schedules");
        _keepers = [.. schedules.Select(each => new ScheduleKeeper(each, cluster.Api.Schedules, cluster.Client?.Calls, log))];
        _shutdown = services.GetRequiredService<ShutdownSequence>();
        _calls = cluster.Client?.Calls;
    }

    /// <exception cref="InvalidOperationException">The cluster has refused a definition, or another service owns a schedule.</exception>
    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        using var ownSpace = SpaceScope.Replace(SpaceScope.Current);
        var first = Task.WhenAll(_keepers.Select(keeper => keeper.RefreshAsync(_stop.Token)));
        _running = Task.WhenAll(_keepers.Select(keeper => KeepAsync(keeper, first)));

        // A test must not move its clock past an occurrence before the schedule exists.
        var timeout = _calls?.Skipping is null ? StartTimeout : Timeout.InfiniteTimeSpan;
        await first.WaitAsync(timeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        _hasStarted = true;
        if (string.Join(Environment.NewLine, _keepers.Select(keeper => keeper.Refusal).OfType<string>()) is { Length: > 0 } refusals)
        {
            throw new InvalidOperationException(refusals);
        }
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => _shutdown.StopAsync(cancellationToken);

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task DrainAsync(CancellationToken hostTimeout)
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.WaitAsync(hostTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task<IEnumerable<WorkPart>> CheckAsync(CancellationToken cancellation) =>
        Task.FromResult(_hasStarted ? _keepers.Select(keeper => new WorkPart(PartKind.Schedule, keeper.Name, keeper.Problem)) : []);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        WorkPart.HealthOf(await CheckAsync(cancellationToken).ConfigureAwait(false), context.Registration.FailureStatus);

    /// <summary>A host can be disposed of without a stop.</summary>
    public void Dispose() => _stop.Cancel();

    /// <summary>Ends by its cancellation.</summary>
    private async Task KeepAsync(ScheduleKeeper keeper, Task first)
    {
        Activity.Current = null;
        await first.ConfigureAwait(false);
        for (var failures = 0; ;)
        {
            failures = keeper.Problem is null ? 0 : failures + 1;
            var pause = failures == 0 ? RefreshInterval : Pauses.After(failures);
            await Task.Delay(pause, _calls?.PollingTime ?? TimeProvider.System, _stop.Token).ConfigureAwait(false);
            await keeper.RefreshAsync(_stop.Token).ConfigureAwait(false);
        }
    }
}
