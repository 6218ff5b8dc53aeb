using ActorCluster.Core.Machine;
using ActorCluster.Core.Storage;

namespace ActorCluster.Upkeep;

/// <summary>
/// The state of a node's own newest snapshot, while the node cannot apply the log. It provides the intact events. Thread-safe.
/// </summary>
internal sealed class SpareState(IReplica log, StateDamage damage)
{
    private readonly Lock _gate = new();
    private ReplicatedState? _state;

    /// <summary>Whether the node has lost its own state.</summary>
    public bool IsNeeded => damage.Fatal is not null;

    public Task<T> InspectOwnOrSpareAsync<T>(Func<RuleContext, T> read) =>
        IsNeeded ? Task.FromResult(Inspect(read)) : log.InspectAsync(read);

    /// <summary>Returns the previous state, which the caller then owns.</summary>
    public ReplicatedState? Exchange(ReplicatedState? state)
    {
        lock (_gate)
        {
            (var previous, _state) = (_state, state);
            return previous;
        }
    }

    /// <exception cref="ReadUnavailableException">No snapshot is loaded.</exception>
    public T Inspect<T>(Func<RuleContext, T> read)
    {
        lock (_gate)
        {
            return read(_state?.Context ?? throw new ReadUnavailableException("this node's state is damaged"));
        }
    }
}
