using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Machine;
using K4os.Compression.LZ4;

namespace ActorCluster.Backups;

/// <summary>Makes the bytes of a <see cref="BackupFile"/> from a node's state, while the node goes on.</summary>
internal static class BackupWriter
{
    /// <param name="replica">Has the state.</param>
    /// <param name="write">Takes each block and side record, then the padding, and then the checksum.</param>
    /// <param name="side">The data beside the log.</param>
    /// <param name="detach">If set, the blocks only name their batches. This takes each batch before its block, and may read it.</param>
    /// <param name="ancestry">See <see cref="ReplicaGroup.Ancestry"/>.</param>
    public static async Task WriteAsync(
        IReplica replica,
        Func<ReadOnlyMemory<byte>, Task> write,
        IAsyncEnumerable<SideRecord>? side = null,
        Func<DetachedBatch, Task>? detach = null,
        ulong? ancestry = null)
    {
        var batches = detach is null ? CopiedBatches.Stored : CopiedBatches.Detached;
        var copy = new StateCopy { Batches = batches, Compress = Lz4Length, Ancestry = ancestry };
        try
        {
            await WriteAsync(NextAsync, write, side, detach);
        }
        finally
        {
            copy.IsGivenUp = true;
            await NextAsync();
        }

        async Task<StatePiece> NextAsync() =>
            (StatePiece)(await replica.ReadAsync(copy, Consistency.Local, CancellationToken.None)).Result!;
    }

    /// <summary>The same for a state that no node has.</summary>
    public static async Task WriteAsync(
        ReplicatedState state,
        Func<ReadOnlyMemory<byte>, Task> write,
        IAsyncEnumerable<SideRecord>? side = null,
        Func<DetachedBatch, Task>? detach = null)
    {
        var copy = new StateCopy { Batches = detach is null ? CopiedBatches.Stored : CopiedBatches.Detached, Compress = Lz4Length };
        try
        {
            await WriteAsync(() => Task.FromResult((StatePiece)state.Ask(copy).Result!), write, side, detach);
        }
        finally
        {
            copy.Abort();
        }
    }

    /// <summary>The same for a serialized state, which side records may follow.</summary>
    public static async Task WriteAsync(
        IEnumerable<ReadOnlyMemory<byte>> blocks, Func<ReadOnlyMemory<byte>, Task> write, IAsyncEnumerable<SideRecord>? side = null)
    {
        using var source = blocks.GetEnumerator();
        await WriteAsync(() => Task.FromResult(new StatePiece(source.MoveNext() ? [source.Current] : [])), write, side, detach: null);
    }

    public static IEnumerable<ReadOnlyMemory<byte>> BlocksOf(ReplicatedState state)
    {
        using var cursor = state.BeginBackup(Lz4Length);
        while (cursor.Next() is { } block)
        {
            yield return block;
        }
    }

    private static int Lz4Length(ReadOnlySpan<byte> bytes) => LZ4Codec.Encode(bytes, new byte[LZ4Codec.MaximumOutputSize(bytes.Length)]);

    private static async Task WriteAsync(
        Func<Task<StatePiece>> next,
        Func<ReadOnlyMemory<byte>, Task> write,
        IAsyncEnumerable<SideRecord>? side,
        Func<DetachedBatch, Task>? detach)
    {
        using var end = new BackupEnd();
        while (await next() is { Blocks.Count: > 0 } piece)
        {
            foreach (var batch in piece.Detached)
            {
                await detach!(batch);
            }

            foreach (var block in piece.Blocks)
            {
                await write(end.Add(block));
            }
        }

        await foreach (var record in side ?? AsyncEnumerable.Empty<SideRecord>())
        {
            await write(end.Add(record.Encode()));
        }

        var (padding, checksum) = end.Complete();
        await write(padding);
        await write(checksum);
    }
}
