using ActorCluster.Core.Shared;
using Akka.DistributedData;

namespace ActorCluster.Shared;

/// <summary>Something with a state in it. On its own, so that a node without shared data need not load Akka.DistributedData.</summary>
internal interface ISharedStateCarrier : ISharedWire
{
    SharedState State { get; }
}

/// <summary>
/// A state as Akka.DistributedData takes it. Unlike that package's own types it names replicas by their data and not by their actor
/// systems, which are new with each start: nothing has to be pruned, and no count is lost with a node that was away while others pruned.
/// </summary>
internal sealed class SharedReplica : IReplicatedData<SharedReplica>, ISharedStateCarrier, IEquatable<SharedReplica>
{
    private readonly SharedReplica? _before;

    private SharedReplica(SharedState state, SharedReplica? before) => (State, _before) = (state, before);

    public SharedState State { get; }

    public static SharedReplica Of(SharedState state) => new(state, null);

    /// <summary>What follows on <paramref name="before"/>: the two need no merge.</summary>
    public static SharedReplica After(SharedReplica? before, SharedState state) => new(state, before);

    public SharedReplica Merge(SharedReplica other) => Of(ReferenceEquals(other._before, this) ? other.State : State.Merge(other.State));

    public IReplicatedData Merge(IReplicatedData other) => Merge((SharedReplica)other);

    public bool Equals(SharedReplica? other) => other is not null && State.Equals(other.State);

    public override bool Equals(object? obj) => Equals(obj as SharedReplica);

    public override int GetHashCode() => State.GetHashCode();
}

/// <summary>A key in Akka.DistributedData.</summary>
internal sealed class SharedKey(string id) : Key<SharedReplica>(id);
