using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Flow;

namespace ActorCluster.Workflows;

/// <summary>
/// Enters a worker and its declared limits into the log. While a member runs release 0.8, the limits replace those of other workers, and
/// are declared again once all members are upgraded.
/// </summary>
internal sealed class WorkerRegistration(WorkflowService service, Worker worker, IReadOnlyList<ChangeLimit> limits)
{
    private volatile bool _isProvisional;

    /// <summary>Whether <see cref="SubmitAsync"/> should be repeated for the same ID.</summary>
    public bool IsOutdated => _isProvisional && service.KeepsDeclarations();

    /// <exception cref="CommandFailedException">The worker cannot be registered now, or a limit is invalid.</exception>
    public async Task SubmitAsync(long id, CancellationToken cancellation)
    {
        if (limits.Count > 0 && service.KeepsDeclarations())
        {
            _isProvisional = false;
            await service.ExecuteAsync(new ConnectWithLimits(limits, worker with { Id = id }), cancellation);
            return;
        }

        _isProvisional = limits.Count > 0;
        await Task.WhenAll(limits.Select(limit => service.ExecuteAsync(limit, cancellation)));
        await service.ExecuteAsync(new ConnectWorker(worker with { Id = id }), cancellation);
    }
}
