namespace ActorCluster.Core.Raft.Log;

/// <summary>
/// Tracks a snapshot that this member is receiving chunk by chunk. It survives changes of role and term, so a new leader with the same file
/// can resume the transfer. After a process restart the transfer starts over, and skips the batches that have arrived.
/// </summary>
/// <param name="snapshot">The snapshot being received.</param>
internal sealed class IncomingSnapshot(SnapshotInfo snapshot)
{
    public SnapshotInfo Snapshot => snapshot;

    /// <summary>The term in which a leader last offered this snapshot.</summary>
    public Term OfferedIn { get; set; }

    /// <summary>The offset of the next chunk. The caller has all bytes before this offset.</summary>
    public long NextOffset { get; private set; }

    /// <summary>Whether the caller has the whole file and is verifying its checksum.</summary>
    public bool IsComplete => NextOffset == snapshot.EndOffset;

    /// <summary>
    /// Skips bytes that the caller already has. The first and the last chunk are never skipped, because they make the caller create and
    /// verify the file.
    /// </summary>
    public void Skip(Input.SnapshotSkipped skipped)
    {
        if (NextOffset > 0 && snapshot.IsSameFile(skipped.Snapshot))
        {
            NextOffset = Math.Max(NextOffset, Math.Min(skipped.Next, snapshot.EndOffset - 1));
        }
    }

    /// <summary>Accepts a chunk and returns the request to store it; null if it is not the next chunk.</summary>
    public StoreChunk? Take(SnapshotChunk chunk)
    {
        if (chunk.Offset != NextOffset || chunk.Data.Length == 0 || chunk.Data.Length > snapshot.EndOffset - NextOffset)
        {
            return null;
        }

        NextOffset += chunk.Data.Length;
        return new StoreChunk(snapshot, chunk.Offset, chunk.Data);
    }
}
