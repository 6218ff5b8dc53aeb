namespace ActorCluster.Replicas;

/// <summary>A node's memory for large requests. Spaces that hold little of it share a reserve, so no space locks the others out.</summary>
internal sealed class UploadMemory(long maxBytes, TimeProvider time)
{
    private readonly MemoryBudget _shared = new(maxBytes, time);
    private readonly MemoryBudget _reserve = new(maxBytes / 4, time);

    public bool IsExhausted => _shared.IsExhausted;

    /// <returns>Null if a space that holds <paramref name="heldBytes"/> gets no more.</returns>
    public MemoryBudget.Claim? TryTake(long bytes, long heldBytes, Action abort) =>
        _shared.TryTake(bytes, abort) ?? (heldBytes < maxBytes / 16 ? _reserve.TryTake(bytes, abort) : null);

    /// <inheritdoc cref="MemoryBudget.AbortStalledFor"/>
    public void AbortStalledFor(long bytes)
    {
        _shared.AbortStalledFor(bytes);
        _reserve.AbortStalledFor(bytes);
    }
}
