using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using Akka.Actor;

namespace ActorCluster.StateMachine;

/// <summary>Requests to the state machine from the tasks that repair files and free space.</summary>
internal abstract record StateControl : INoSerializationVerificationNeeded
{
    /// <summary>Begins a snapshot that includes an entry, unless one has begun, or the entry is not applied yet.</summary>
    /// <param name="Through">The entry.</param>
    /// <param name="RewriteBytes">If set, up to this many bytes of events move out of files that have any sizeable unused part.</param>
    public sealed record Snapshot(LogIndex Through, long? RewriteBytes) : StateControl;

    /// <summary>Empties the caches, because other replicas need the memory.</summary>
    public sealed record DropCaches : StateControl;

    /// <summary>Stops applying entries, and reports the last entry taken.</summary>
    public sealed record Pause : StateControl
    {
        public TaskCompletionSource<LogIndex> Taken { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>Ends a pause, unless the state is lost.</summary>
    public sealed record Resume : StateControl;

    /// <summary>Ends a pause with a repaired state, which may be ahead of its snapshot, and replies.</summary>
    public sealed record Replace(SnapshotInfo Info, ReplicatedState State) : StateControl;
}
