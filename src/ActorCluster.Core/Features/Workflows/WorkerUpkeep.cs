namespace ActorCluster.Core.Workflows;

/// <summary>
/// Decides what one node proposes about workers. A follower renews its workers. The leader expires those of a silent node, by its own
/// monotonic clock and within its own term, so neither an election nor a jump of the time expires a worker.
/// </summary>
/// <param name="node">This node's name.</param>
/// <param name="timeout">How long the leader waits for a renewal.</param>
internal sealed class WorkerUpkeep(string node, TimeSpan timeout)
{
    private Dictionary<long, (long Renewals, TimeSpan Since)> _seen = [];
    private TimeSpan? _renewedAt;

    /// <summary>How often <see cref="Decide"/> must be called while there are workers.</summary>
    public TimeSpan Interval => timeout / 4;

    public bool IsLeader { get; private set; }

    public void LeadershipChanged(bool isLeader) => (IsLeader, _seen, _renewedAt) = (isLeader, [], null);

    /// <param name="workers">The open workers in this node's state.</param>
    /// <param name="hasSession">Whether a worker's stream is open at this node.</param>
    /// <param name="now">A monotonic time.</param>
    public List<WorkflowOperation> Decide(IReadOnlyList<Worker> workers, Func<long, bool> hasSession, TimeSpan now)
    {
        var byOwner = workers.ToLookup(worker => worker.Node == node);
        List<WorkflowOperation> operations =
            [.. byOwner[true].Where(worker => !hasSession(worker.Id)).Select(worker => new DisconnectWorker(worker.Id, long.MaxValue))];
        if (IsLeader)
        {
            _seen = byOwner[false].ToDictionary(
                worker => worker.Id,
                worker => _seen.TryGetValue(worker.Id, out var seen) && seen.Renewals == worker.Renewals ? seen : (worker.Renewals, now));
            operations.AddRange(byOwner[false].Where(worker => now - _seen[worker.Id].Since >= timeout)
                .Select(worker => new ExpireWorker(worker.Id, worker.Renewals)));
        }
        else if (byOwner[true].Count() > operations.Count && !(now - _renewedAt < Interval / 2))
        {
            _renewedAt = now;
            operations.Add(new RenewWorkers(node));
        }

        return operations;
    }
}
