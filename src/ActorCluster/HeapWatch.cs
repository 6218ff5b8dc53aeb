using ActorCluster.Settings;

namespace ActorCluster;

/// <summary>
/// Finds out whether the heap is nearly full of objects that are in use. Sagas, topics and message IDs have no quota in bytes, and a
/// state that does not fit ends a node at every start.
/// </summary>
/// <param name="limitBytes">The limit of the heap.</param>
/// <param name="maxPercent">How much of it may be in use.</param>
/// <param name="usedBytes">At most what is in use.</param>
/// <param name="collect">Begins a collection, which makes that figure exact.</param>
internal sealed class HeapWatch(long limitBytes, int maxPercent, Func<long> usedBytes, Action collect)
{
    /// <summary>A collection of a large heap is expensive.</summary>
    private const int ChecksBetweenCollections = 5;

    private int _checksWhileFull;
    private volatile string? _problem;

    /// <summary>Why new data are refused; null if they are taken.</summary>
    public string? Problem => _problem;

    public static HeapWatch OfProcess(int maxPercent) =>
        new(HeapLimit.Bytes, maxPercent, UsedByProcess, () => GC.Collect(2, GCCollectionMode.Forced, false));

    public void Check()
    {
        var isFull = usedBytes() > limitBytes / 100 * maxPercent;
        _problem = !isFull ? null
            : "new events and sagas are refused, as are writes of persistent actors and registers, and more shared data: "
                + $"this node uses more than {maxPercent} percent of its heap's {limitBytes >> 20} MiB; "
                + "cancel sagas, delete keys, topics or registers, shorten the windows of message IDs, or give it more memory";
        _checksWhileFull = isFull ? _checksWhileFull + 1 : 0;

        // A node that refuses work makes little garbage, so it might never find out that there is room again.
        if (_checksWhileFull % ChecksBetweenCollections == 1)
        {
            collect();
        }
    }

    /// <summary>What the last full collection has left. Close to the limit, .NET makes one often.</summary>
    private static long UsedByProcess()
    {
        var (blocking, background) = (GC.GetGCMemoryInfo(GCKind.FullBlocking), GC.GetGCMemoryInfo(GCKind.Background));
        return Math.Min((blocking.Index > background.Index ? blocking : background).PromotedBytes, GC.GetTotalMemory(false));
    }
}
