namespace ActorCluster;

/// <summary>How much the keys may take at a node.</summary>
/// <param name="QuotaBytes">The setting; 0 if the heap decides.</param>
/// <param name="HeapBytes">The limit of the heap. Very small keys take nearly twice their counted size of it.</param>
internal readonly record struct KeyRoom(long QuotaBytes, long HeapBytes)
{
    public long Bytes => QuotaBytes > 0 ? QuotaBytes : HeapBytes / 5 * 2;
}
