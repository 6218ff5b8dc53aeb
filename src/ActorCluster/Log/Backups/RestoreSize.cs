using static ActorCluster.Core.StateMachine.StateFormat;

namespace ActorCluster.Backups;

/// <summary>The disk space that a restore needs.</summary>
/// <param name="BackupBytes">For the unpacked backup.</param>
/// <param name="IndexBytes">For the indexes of streams in all spaces, which a node builds at its first start. It is an estimate.</param>
internal sealed record RestoreSize(long BackupBytes, long IndexBytes)
{
    private const long MaxCompactionBytes = 1 << 30;

    /// <summary>Reads a whole backup.</summary>
    public static RestoreSize Of(IEnumerable<ReadOnlyMemory<byte>> blocks)
    {
        var backupBytes = 0L;
        var indexBytes = 0L;
        using var source = blocks.Select(Count).GetEnumerator();
        for (var reader = new BackupReader(source); reader.HasBlock;)
        {
            if (reader.PeekSpace() is { } space)
            {
                indexBytes += reader.ReadState(space.Version).Sum(IndexBytesIn);
                reader.ReadRest(space.Version);
            }
            else
            {
                indexBytes += IndexBytesIn(reader.Current);
                reader.Advance();
            }
        }

        return new(backupBytes, indexBytes);

        ReadOnlyMemory<byte> Count(ReadOnlyMemory<byte> block)
        {
            backupBytes += block.Length;
            return block;
        }
    }

    /// <exception cref="IOException">The restore does not fit.</exception>
    public void RequireRoom(string folder, long freeBytes)
    {
        // While the index grows, the store writes merged files before it deletes their sources.
        var forIndex = IndexBytes + Math.Min(IndexBytes / 4, MaxCompactionBytes);
        var needed = BackupBytes + forIndex;
        if (freeBytes < needed)
        {
            var detail = forIndex > 0 ? $" ({(forIndex >> 20) + 1} MiB of that for the index of streams)" : "";
            throw new IOException($"the restore needs {(needed >> 20) + 1} MiB in {folder}{detail}, but {freeBytes >> 20} MiB are free");
        }
    }

    private static long IndexBytesIn(ReadOnlyMemory<byte> block) =>
        KindOf(block) == Block.End && AdditionIn(block, Addition.IndexBytes) is { IsEmpty: false } content
            ? new CompactReader(content).Number()
            : 0;
}
