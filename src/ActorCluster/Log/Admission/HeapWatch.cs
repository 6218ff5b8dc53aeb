using ActorCluster.Settings;

namespace ActorCluster.Admission;

/// <summary>
/// Detects when the heap is nearly full of live objects. It backs up the budgets, which rest on estimates and leave out running sagas and
/// connections.
/// </summary>
/// <param name="limitBytes">The limit of the heap.</param>
/// <param name="maxPercent">The percentage of the limit that may be in use.</param>
/// <param name="usedBytes">Returns an estimate of the bytes in use, based on the last full garbage collection.</param>
/// <param name="collect">Starts a garbage collection, which makes the estimate exact.</param>
internal sealed class HeapWatch(long limitBytes, int maxPercent, Func<long> usedBytes, Action collect)
{
    /// <summary>Collecting a large heap is expensive, so most checks do not start a collection.</summary>
    private const int ChecksBetweenCollections = 5;

    private int _checksWhileFull;
    private volatile string? _problem;

    /// <summary>Why new data are refused; null if they are accepted.</summary>
    public string? Problem => _problem;

    public static HeapWatch OfProcess(int maxPercent) =>
        new(HeapLimit.Bytes, maxPercent, UsedByProcess, () => GC.Collect(2, GCCollectionMode.Forced, false));

    public void Check()
    {
        var isFull = usedBytes() > limitBytes / 100 * maxPercent;
        _problem = !isFull ? null
            : $"new data except keys is refused: this node uses more than {maxPercent} percent of its heap's {limitBytes >> 20} MiB "
                + "(actorcluster.memory.full-percent); "
                + "cancel sagas, delete keys, topics or registers, shorten the windows of message IDs, or give it more memory";
        _checksWhileFull = isFull ? _checksWhileFull + 1 : 0;

        // A node that refuses work produces little garbage, so without a forced collection it might never notice that memory is free again.
        if (_checksWhileFull % ChecksBetweenCollections == 1)
        {
            collect();
        }
    }

    /// <summary>
    /// The bytes that survived the last full collection, or the current heap size if that is less. Near the limit, .NET runs full
    /// collections often.
    /// </summary>
    private static long UsedByProcess()
    {
        var (blocking, background) = (GC.GetGCMemoryInfo(GCKind.FullBlocking), GC.GetGCMemoryInfo(GCKind.Background));
        return Math.Min((blocking.Index > background.Index ? blocking : background).PromotedBytes, GC.GetTotalMemory(false));
    }
}
