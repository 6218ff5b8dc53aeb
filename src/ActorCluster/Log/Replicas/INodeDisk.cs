using ActorCluster.Core.Raft;
using ActorCluster.Settings;
using ActorCluster.StateMachine;
using Akka.Actor;

namespace ActorCluster.Replicas;

/// <summary>A node's disk, and the threads that wait for it. The journal and the snapshots have folder interfaces of their own.</summary>
internal interface INodeDisk
{
    /// <summary>Locks a replica's folder against other processes, until the result is disposed of.</summary>
    IDisposable Claim(NodeSettings settings);

    /// <summary>The size and the free space of the volume that holds a folder; null if they are unknown.</summary>
    DiskSpace? SpaceOf(string folder);

    /// <summary>Opens or creates a small file that is never flushed, so a crash may lose it.</summary>
    Stream OpenNote(string path);

    /// <summary>Keeps a copy of snapshots that are ahead of the journal, because they may be the last copy of some writes.</summary>
    void PutSnapshotsAside(NodeSettings settings, SnapshotId newest);

    /// <summary>Runs work that may block on this disk.</summary>
    Task RunAsync(Func<Task> work);

    /// <inheritdoc cref="RunAsync(Func{Task})"/>
    Task<T> RunAsync<T>(Func<Task<T>> work);

    /// <summary>The threads for a state machine's queries; null if reads never block.</summary>
    ReaderThreads? ReadersOf(IActorContext stateMachine);
}
