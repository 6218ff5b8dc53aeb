using ActorCluster.Workflows.Replay;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Canceling;

/// <summary>
/// The throws of a cancellation after which the code goes on with its work, so that its next step must be refused. That refusal may be
/// swallowed too, so each <see cref="DryRun"/> that finds a throw is followed by another.
/// </summary>
internal sealed class SwallowedThrows
{
    private const int MaxDryRuns = 5;

    /// <summary>The worker reads no further item meanwhile.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly HashSet<(ThrowPoint Point, bool IsInScope)> _found = [];

    /// <summary>What the last of all dry runs has found. Such code is a loop, so its later throws count as swallowed too.</summary>
    private List<(ThrowPoint Point, bool IsInScope)> _loops = [];

    /// <summary>If a dry run has failed, every throw counts as swallowed, and only compensations clean up.</summary>
    public bool AreUnknown { get; private set; }

    /// <param name="history">A turn that ends with the cancel event.</param>
    /// <param name="name">The name of the orchestrator in that turn.</param>
    /// <param name="create">Creates the orchestrator for a dry run.</param>
    /// <param name="real">The options of the application's worker.</param>
    public async Task FindAsync(
        P.OrchestratorRequest history, string name, Func<DryRun, ITaskOrchestrator> create, DurableTaskWorkerOptions real)
    {
        var dry = new DryRun();
        var options = new WorkflowReplayOptions { ConfigureWorker = builder => builder.Configure(CopyOptions) };
        var worker = new ReplayWorker(tasks => tasks.AddOrchestrator(name, () => create(dry)), options);
        await using var stopping = worker.ConfigureAwait(false);
        using var timeout = new CancellationTokenSource(Timeout, TimeProvider.System);
        try
        {
            await worker.StartAsync(timeout.Token).ConfigureAwait(false);
            for (var runs = 1; runs <= MaxDryRuns; runs++)
            {
                dry = new DryRun();
                await worker.RunAsync(history, timeout.Token).ConfigureAwait(false);
                AreUnknown = !dry.HasReachedCancel;
                var swallowed = dry.Swallowed();
                if (swallowed is [])
                {
                    return;
                }

                _found.UnionWith(swallowed);
            }

            _loops = dry.Swallowed();
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            AreUnknown = true;
        }

        void CopyOptions(DurableTaskWorkerOptions copy)
        {
            copy.DataConverter = real.DataConverter;
            copy.MaximumTimerInterval = real.MaximumTimerInterval;
        }
    }

    public bool Contains(ThrowPoint point, bool isInScope) => AreUnknown
        || _found.Contains((point, isInScope))
        || _loops.Exists(loop => loop.IsInScope == isInScope && loop.Point.Wait == point.Wait && loop.Point.Throws < point.Throws);
}
