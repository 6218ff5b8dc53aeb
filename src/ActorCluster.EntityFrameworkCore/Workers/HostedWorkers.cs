using ActorCluster.Client;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.EntityFrameworkCore.Workers;

/// <summary>Runs a host's workers. They start after all hosted services, such as a node or a migration, and stop before them.</summary>
internal sealed class HostedWorkers(IEnumerable<Worker[]> groups) : IHostedLifecycleService, IHealthCheck, IDisposable
{
    private readonly List<Worker> _workers = [.. groups.SelectMany(group => group)];
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var worker in _workers)
        {
            worker.Validate();
        }

        return Task.CompletedTask;
    }

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        using var ownSpace = SpaceScope.Replace(SpaceScope.Current);
        _running = Task.WhenAll(_workers.Select(worker => Task.Run(() => worker.RunAsync(_stop.Token), CancellationToken.None)));
        return Task.CompletedTask;
    }

    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        await _stop.CancelAsync().ConfigureAwait(false);

        // A worker that outlasts the host's timeout is abandoned. That is as safe as a crash.
        await _running.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var problems = from worker in _workers
                       let problem = worker.Problem
                       where problem is not null
                       select $"{worker.Name}: {problem}";
        var text = string.Join("; ", problems);
        Dictionary<string, object> data = [];
        _workers.ForEach(worker => worker.Describe(data));
        return Task.FromResult(
            text.Length == 0 ? HealthCheckResult.Healthy(data: data) : new(context.Registration.FailureStatus, text, data: data));
    }

    /// <summary>A host can be disposed of without a stop.</summary>
    public void Dispose() => _stop.Cancel();
}
