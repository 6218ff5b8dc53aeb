namespace ActorCluster.View;

/// <summary>How much the keys may take at a node.</summary>
/// <param name="QuotaBytes">The setting; 0 for none.</param>
/// <param name="HeapBytes">The limit of the heap, if the store is in memory. Small keys take twice their counted size there.</param>
internal readonly record struct KeyRoom(long QuotaBytes, long? HeapBytes)
{
    public long Bytes => QuotaBytes > 0 ? QuotaBytes : (HeapBytes / 5 * 2) ?? long.MaxValue;
}
