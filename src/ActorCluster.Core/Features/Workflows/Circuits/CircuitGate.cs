using ActorCluster.Core.Workflows.Dispatch;

namespace ActorCluster.Core.Workflows.Circuits;

/// <summary>A circuit, and the attempts in flight that it has let in since the node's last decision.</summary>
internal sealed class CircuitGate(WorkerCircuit circuit)
{
    private int _retries;

    public WorkerCircuit Circuit { get; set; } = circuit;

    public int Running { get; private set; }

    /// <summary>Whether a call that has a fallback should not wait for this worker.</summary>
    public bool IsOpen => Circuit.Stage is CircuitStage.Open or CircuitStage.ProbeFailed
        || (Circuit.Stage == CircuitStage.Probing && Running > 0);

    /// <summary>Retries never take the last place, because those of a few calls that always hang would block all others.</summary>
    public bool Admits(QueueName queue) => Circuit.Stage switch
    {
        CircuitStage.Closed => Running < Circuit.Window || (!queue.IsRetry && Running == _retries),
        CircuitStage.Probing => Running == 0 && !(queue.IsRetry && Circuit.AwaitsUntriedCall),
        _ => false,
    };

    /// <summary>A lease begins with 1, and ends with -1.</summary>
    public void Count(WorkItem lease, int change)
    {
        if (lease.Number > Circuit.Since)
        {
            Running += change;
            _retries += lease.IsRetry ? change : 0;
        }
    }
}
