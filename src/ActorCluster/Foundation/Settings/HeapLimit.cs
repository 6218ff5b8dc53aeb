using Akka.Configuration;

namespace ActorCluster.Settings;

/// <summary>How much memory .NET lets this process use for its objects.</summary>
internal static class HeapLimit
{
    private const long BytesForFullBuffers = 2L << 30;

    private static readonly string[] Buffers =
        ["requests.max-waiting-bytes", "snapshot.bytes", "raft.compaction.tail-bytes", "raft.compaction.held-bytes"];

    /// <summary>The machine's memory, or 75 % of a container's, unless DOTNET_GCHeapHardLimit says otherwise.</summary>
    public static long Bytes { get; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    public static string Exhausted =>
        $"this node has run out of memory: its heap may take {Bytes >> 20} MiB, which is too little for its data or its load";

    public static bool IsExhaustedBy(Exception? cause) => cause?.GetBaseException() is OutOfMemoryException;

    /// <summary>The defaults, with the largest buffers made smaller in proportion to a small heap.</summary>
    public static Config Fit(Config defaults, long heapBytes)
    {
        var share = Math.Max((double)heapBytes / BytesForFullBuffers, 1.0 / 32);
        var lines = Buffers.Select(key => $"actorcluster.{key} = {(long)(defaults.GetByteSize($"actorcluster.{key}")!.Value * share)}");
        return share >= 1 ? defaults : ConfigurationFactory.ParseString(string.Join('\n', lines)).WithFallback(defaults);
    }
}
