using ActorCluster.Core.Storage;
using ActorCluster.Settings;

namespace ActorCluster.Spaces.Replicas;

/// <summary>The heap and the file descriptors that a space's replica has reserved while it is awake.</summary>
/// <param name="StateBytes">The weight of its state when it fell asleep. It is reserved until the state is loaded.</param>
/// <param name="StoreFiles">How many files its store may keep open.</param>
internal sealed record ReplicaRoom(long StateBytes, int StoreFiles)
{
    /// <summary>The actors and services of a replica, and the events that a snapshot leaves in the heap.</summary>
    public const long HeapBytes = 768 << 10;

    /// <summary>RocksDB takes no lower limit.</summary>
    private const int MinStoreFiles = 20;

    /// <summary>The folder's lock, the journal, read models, and the files of a snapshot.</summary>
    private const int OtherFiles = 10;

    /// <summary>Early spaces get more descriptors than late ones, so that a few large spaces are fast and many small ones fit.</summary>
    public static ReplicaRoom For(long stateBytes, int awake, long descriptors) =>
        new(stateBytes, (int)Math.Clamp(descriptors / 8 / (awake + 1), MinStoreFiles, StoreSettings.MostOpenFiles));

    /// <summary>Why this replica does not fit beside others; null if it does. One always fits, so that its data can be deleted.</summary>
    /// <param name="others">The replicas that are awake, and whether each is still loading.</param>
    /// <param name="heap">The node's budget.</param>
    /// <param name="descriptors">The descriptors for all replicas.</param>
    public string? ProblemBeside(IReadOnlyList<(ReplicaRoom Room, bool IsLoading)> others, HeapBudget heap, long descriptors)
    {
        if (others.Count == 0)
        {
            return null;
        }

        var bytes = HeapBytes + StateBytes + others.Where(other => other.IsLoading).Sum(other => HeapBytes + other.Room.StateBytes);
        return StoreFiles + OtherFiles + others.Sum(other => other.Room.StoreFiles + OtherFiles) > descriptors
            ? $"no room for more awake spaces: {others.Count} use up the {descriptors} file descriptors for spaces; raise 'ulimit -n'"
            : heap.ProblemOf(HeapKind.AwakeSpaces, bytes);
    }
}
