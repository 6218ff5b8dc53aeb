using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using Akka.Actor;

namespace ActorCluster.StateMachine;

/// <summary>Publishes the keys' changes and size, and continues a compaction between the state machine's other messages.</summary>
/// <param name="view">Receives the changes and the size.</param>
/// <param name="self">The state machine's actor, which receives <see cref="Slice"/> while a compaction runs.</param>
internal sealed class KeyUpkeep(NodeView view, IActorRef self)
{
    private readonly NodeView.KeysWriter _shown = new(view);
    private TaskCompletionSource? _compacted;
    private bool _isSliceSent;

    public void Adopt(KvStore keys) => (keys.CompactsInSlices, keys.Hot.MaxBytes) = (true, view.KeyCacheBytes);

    public void Publish(KvStore keys)
    {
        ShowSpace(keys);
        view.KeyFeed.Publish(keys.Recent);
    }

    /// <param name="state">Null while the state is being replaced.</param>
    public void Compact(ReplicatedState? state)
    {
        _isSliceSent = false;
        if (state is not null)
        {
            state.Keys.ContinueCompaction();
            state.Commit();
            ShowSpace(state.Keys);
        }
    }

    private void ShowSpace(KvStore keys)
    {
        if (keys.IsCompactionWaiting && !_isSliceSent)
        {
            _isSliceSent = true;
            self.Tell(Slice.Instance, self);
        }

        _compacted ??= keys.IsCompactionWaiting ? new(TaskCreationOptions.RunContinuationsAsynchronously) : null;
        _shown.KeySpace = new KeySpace(keys.Bytes, keys.Alarms)
        {
            IsCompactionWaiting = keys.IsCompactionWaiting,
            WhenCompacted = _compacted?.Task ?? Task.CompletedTask,
            CompactedDeletionBytes = keys.CompactedDeletionBytes,
        };
        if (!keys.IsCompactionWaiting)
        {
            _compacted?.SetResult();
            _compacted = null;
        }
    }

    public sealed record Slice : INoSerializationVerificationNeeded
    {
        public static readonly Slice Instance = new();
    }
}
