namespace ActorCluster.Settings;

/// <summary>How much memory .NET lets this process use for its objects.</summary>
internal static class HeapLimit
{
    /// <summary>The machine's memory, or 75 % of a container's, unless DOTNET_GCHeapHardLimit says otherwise.</summary>
    public static long Bytes { get; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    public static string Exhausted =>
        $"this node has run out of memory: its heap may take {Bytes >> 20} MiB. Start it with more, then delete or compact what it holds";

    public static bool IsExhaustedBy(Exception? cause) => cause?.GetBaseException() is OutOfMemoryException;
}
