using Akka.Actor;
using Akka.DistributedData;

namespace ActorCluster.Shared;

/// <summary>Holds back reads that count towards a majority until this node's copy is filled. Runs within <see cref="SharedActor"/>.</summary>
/// <param name="replicator">Carries them out.</param>
/// <param name="most">Beyond this many the oldest is dropped, and its asker counts without this node.</param>
internal sealed class HeldReads(IActorRef replicator, int most)
{
    private Queue<Get>? _held = [];

    public void Read(Get read)
    {
        if (_held is null)
        {
            replicator.Tell(read);
            return;
        }

        _held.Enqueue(read);
        if (_held.Count > most)
        {
            _held.Dequeue();
        }
    }

    public void Release()
    {
        foreach (var read in _held ?? [])
        {
            replicator.Tell(read);
        }

        _held = null;
    }
}
