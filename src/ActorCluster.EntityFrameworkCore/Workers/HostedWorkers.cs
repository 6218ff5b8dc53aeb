using ActorCluster.Client;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.EntityFrameworkCore.Workers;

/// <summary>
/// Runs a host's workers. They start after all hosted services, such as a node or a migration. They stop after the host's last requests and
/// handlers, which may wait for a table.
/// </summary>
internal sealed class HostedWorkers(IEnumerable<Worker[]> groups, ShutdownSequence shutdown, IServiceProvider services)
    : IHostedLifecycleService, IHostedWork, IHealthCheck, IDisposable
{
    private readonly List<Worker> _workers = [.. groups.SelectMany(group => group)];
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    public bool IsAwaited => true;

    public IEnumerable<CarriedTable> Tables => _workers.Select(worker => worker.Carried).OfType<CarriedTable>();

    public IEnumerable<WorkPart> Unaccepted => _workers.Select(worker => worker.Unaccepted).OfType<WorkPart>();

    private List<WorkPart> Parts =>
    [
        .. from worker in _workers
           where worker.Part is not null
           select new WorkPart(worker.Part!.Value.Kind, worker.Part.Value.Name, worker.Problem) { Subject = worker.Name },
    ];

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        shutdown.Validate();
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => ValidateAsync();

    public Task ValidateAsync()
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
        _running = Task.WhenAll(_workers.Select(worker => Task.Run(() => RunAsync(worker), CancellationToken.None)));
        return Task.CompletedTask;
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task DrainAsync(CancellationToken hostTimeout)
    {
        await _stop.CancelAsync().ConfigureAwait(false);

        // A worker that outlasts the host's timeout is abandoned. That is as safe as a crash.
        await _running.WaitAsync(hostTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StopAsync(CancellationToken cancellationToken) => shutdown.StopAsync(cancellationToken);

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<IEnumerable<WorkPart>> CheckAsync(CancellationToken cancellation) => Task.FromResult<IEnumerable<WorkPart>>(Parts);

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        Dictionary<string, object> data = [];
        _workers.ForEach(worker => worker.Describe(data));
        return Task.FromResult(WorkPart.HealthOf(Parts, context.Registration.FailureStatus, data));
    }

    /// <summary>A host can be disposed of without a stop.</summary>
    public void Dispose() => _stop.Cancel();

    /// <summary>A build that misreads events must not write their rows.</summary>
    private async Task RunAsync(Worker worker)
    {
        if (HostCluster.In(services)?.Client?.Calls.Gate is { IsClosed: true } gate)
        {
            await gate.WhenOpened.WaitAsync(_stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await worker.RunAsync(_stop.Token).ConfigureAwait(false);
    }
}
