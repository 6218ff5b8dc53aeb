using ActorCluster.Core.Raft;
using ActorCluster.Replication.Persistence;
using ActorCluster.Settings;
using ActorCluster.StateMachine;
using Akka.Actor;

namespace ActorCluster.Replicas;

/// <summary>The file system of this machine.</summary>
internal class LocalDisk : INodeDisk
{
    public IDisposable Claim(NodeSettings settings) => DataDirectory.Claim(settings);

    public virtual DiskSpace? SpaceOf(string folder) => DiskSpace.Of(folder);

    public Stream OpenNote(string path) =>
        new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);

    public void PutSnapshotsAside(NodeSettings settings, SnapshotId newest) => PutAsideData.KeepSnapshots(settings, newest);

    public Task RunAsync(Func<Task> work) => BlockingThreads.RunAsync(work);

    public Task<T> RunAsync<T>(Func<Task<T>> work) => BlockingThreads.RunAsync(work);

    public ReaderThreads? ReadersOf(IActorContext stateMachine) => new(stateMachine);
}
