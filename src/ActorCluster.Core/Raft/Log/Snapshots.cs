namespace ActorCluster.Core.Raft;

/// <summary>Identifies a snapshot by its last included entry. Two snapshots with the same ID hold the same state (§7).</summary>
internal readonly record struct SnapshotId(EntryId Last)
{
    public override string ToString() => $"snapshot through {Last}";
}

/// <summary>Describes a snapshot file of the state machine.</summary>
/// <param name="Id">The snapshot's ID, which is its last included entry.</param>
/// <param name="At">
/// The configuration in effect at that entry. The snapshot must carry it, because compaction removes it from the log.
/// </param>
/// <param name="Size">The file's length in bytes; at least one.</param>
/// <param name="Checksum">CRC-32C of the whole file.</param>
internal sealed record SnapshotInfo(SnapshotId Id, Configuration At, long Size, uint Checksum)
{
    /// <summary>So many offsets of a transfer address the store's rows. The receiver skips nearly all of them.</summary>
    internal const long RowOffsets = 1L << 52;

    /// <summary>Whether a member may take single rows instead of the store's files. It is false until all members can.</summary>
    internal bool OffersRows { get; init; }

    /// <summary>The offset at which a transfer ends.</summary>
    internal long EndOffset => OffersRows ? Size + RowOffsets : Size;

    /// <summary>The last included entry.</summary>
    public EntryId Last => Id.Last;

    /// <summary>Whether both describe the same file, byte for byte. Two members' files of the same state may differ.</summary>
    public bool IsSameFile(SnapshotInfo other) =>
        Id == other.Id && Size == other.Size && OffersRows == other.OffersRows && Checksum == other.Checksum;

    public override string ToString() => $"{Id}, {Size} bytes, checksum {Checksum:x8}";
}

/// <summary>
/// A chunk of the leader's snapshot, to be written at its offset in a separate file. A chunk at offset zero starts that file over. After
/// the last chunk the shell makes the file durable, verifies its checksum and reports <see cref="Input.SnapshotReceived"/>.
/// </summary>
/// <param name="Snapshot">The snapshot that the chunk belongs to.</param>
/// <param name="Offset">
/// The chunk's offset in the file. It directly follows the previous chunk, unless the shell has skipped some bytes.
/// </param>
/// <param name="Data">The bytes.</param>
internal sealed record StoreChunk(SnapshotInfo Snapshot, long Offset, ReadOnlyMemory<byte> Data)
{
    /// <summary>Whether this chunk completes the file.</summary>
    public bool IsLast => Offset + Data.Length == Snapshot.EndOffset;
}
