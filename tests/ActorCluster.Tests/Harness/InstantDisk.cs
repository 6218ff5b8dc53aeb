using ActorCluster.Core.Raft;
using ActorCluster.Settings;
using ActorCluster.StateMachine;
using Akka.Actor;

namespace ActorCluster.Tests.Harness;

/// <summary>A disk for runs on one thread. It never blocks, is never full, and loses every note.</summary>
internal sealed class InstantDisk : INodeDisk
{
    public IDisposable Claim(NodeSettings settings) => Stream.Null;

    public DiskSpace? SpaceOf(string folder) => null;

    public Stream OpenNote(string path) => new MemoryStream();

    /// <summary>Only an operator would read the copy.</summary>
    public void PutSnapshotsAside(NodeSettings settings, SnapshotId newest)
    {
    }

    public Task RunAsync(Func<Task> work) => work();

    public Task<T> RunAsync<T>(Func<Task<T>> work) => work();

    public ReaderThreads? ReadersOf(IActorContext stateMachine) => null;
}
