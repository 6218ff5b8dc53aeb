using ActorCluster.Client.Hosting;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Workflows.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Workflows.Worker;

/// <summary>
/// The worker of the host's own space. It is registered after the SDK's hosted service, so the host stops it first, and it drains the
/// worker while the SDK still runs. It has no work in a host whose worker serves a pattern of spaces.
/// </summary>
internal sealed class OwnWorker(WorkReporter reporter, WorkerConnection connection, ShutdownSequence shutdown, IServiceProvider services)
    : IHostedLifecycleService, IHostedWork, IHealthCheck
{
    public const string PartName = "workflows";

    private readonly bool _isUsed = services.GetService<HostedWorker>() is not null;

    public ClaimOrder ClaimOrder => ClaimOrder.TakesNames;

    public IEnumerable<WorkPart> Unaccepted =>
        _isUsed && !connection.WasAccepted ? [new(PartKind.Worker, PartName, connection.Problem)] : [];

    public Task StartingAsync(CancellationToken cancellationToken) => ValidateAsync();

    public Task ValidateAsync() => ActivityServices.RequireAsync(services);

    public Task StartAsync(CancellationToken cancellationToken)
    {
        reporter.Start();
        return Task.CompletedTask;
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await shutdown.StopAsync(cancellationToken).ConfigureAwait(false);
        await reporter.StopAsync().ConfigureAwait(false);
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task DrainAsync(CancellationToken hostTimeout) => reporter.DrainAsync(hostTimeout);

    public async Task<IEnumerable<string>> FindRefusalsAsync(CancellationToken cancellation)
    {
        var refusal = _isUsed ? await connection.AskForDecisionAsync().WaitAsync(cancellation).ConfigureAwait(false) : null;
        return refusal?.Cause == ProblemCause.Name ? [refusal.Text] : [];
    }

    public Task<IEnumerable<WorkPart>> CheckAsync(CancellationToken cancellation) =>
        Task.FromResult<IEnumerable<WorkPart>>(_isUsed ? [new(PartKind.Worker, PartName, connection.Problem)] : []);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        WorkPart.HealthOf(await CheckAsync(cancellationToken).ConfigureAwait(false), context.Registration.FailureStatus);
}
