using ActorCluster.Machine.Wire;

namespace ActorCluster;

/// <summary>Lets accepted work finish in a full node. No client reaches this: a command's content never exempts it from a limit.</summary>
internal static class WorkInFlight
{
    /// <summary>
    /// Executes a command that the node has built for running work, such as a saga's step with its events and children. As a whole, it
    /// costs <see cref="OperationCost.ContinuesWork"/>.
    /// </summary>
    /// <param name="replica">The log. A simulated one has no limits.</param>
    /// <param name="bytes">The command.</param>
    /// <param name="obeysKeyQuota">Whether the quota of the keys, and etcd's alarms, still refuse its puts.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    public static Task<Answer> ContinueAsync(
        this IReplica replica, ReadOnlyMemory<byte> bytes, bool obeysKeyQuota, CancellationToken cancellation)
    {
        if (replica is not ReplicatedLog { Admission: var admission })
        {
            return replica.ExecuteAsync(bytes, cancellation);
        }

        if (!admission.TryParse(bytes, out var command, out var refusal))
        {
            return Task.FromResult(refusal);
        }

        var ofKeys = obeysKeyQuota ? command.FindLimits() & Limits.Keys : Limits.None;
        return admission.Capacity.ExecuteAsync(command, OperationCost.ContinuesWork.LimitsFor(bytes.Length) | ofKeys, cancellation);
    }
}
