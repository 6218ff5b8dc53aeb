using System.Security.Cryptography;
using ActorCluster.Core.Machine;

namespace ActorCluster.Backups;

/// <summary>Makes the bytes of a <see cref="BackupFile"/> from a node's state, while the node goes on.</summary>
internal static class BackupWriter
{
    public static async Task WriteAsync(
        IReplica replica, Func<ReadOnlyMemory<byte>, Task> write, IAsyncEnumerable<SideRecord>? side = null)
    {
        var copy = new StateCopy();
        try
        {
            await WriteAsync(NextAsync, write, side);
        }
        finally
        {
            copy.IsGivenUp = true;
            await NextAsync();
        }

        async Task<IReadOnlyList<ReadOnlyMemory<byte>>> NextAsync() =>
            ((StatePiece)(await replica.ReadAsync(copy, Consistency.Local, CancellationToken.None)).Result!).Blocks;
    }

    /// <summary>The same for a state that no node has.</summary>
    public static Task WriteAsync(
        ReplicatedState state, Func<ReadOnlyMemory<byte>, Task> write, IAsyncEnumerable<SideRecord>? side = null) =>
        WriteAsync(BlocksOf(state), write, side);

    /// <summary>The same for a serialized state, which side records may follow.</summary>
    public static async Task WriteAsync(
        IEnumerable<ReadOnlyMemory<byte>> blocks, Func<ReadOnlyMemory<byte>, Task> write, IAsyncEnumerable<SideRecord>? side = null)
    {
        using var source = blocks.GetEnumerator();
        await WriteAsync(
            () => Task.FromResult<IReadOnlyList<ReadOnlyMemory<byte>>>(source.MoveNext() ? [source.Current] : []), write, side);
    }

    public static IEnumerable<ReadOnlyMemory<byte>> BlocksOf(ReplicatedState state)
    {
        using var cursor = state.BeginSnapshot();
        while (cursor.Next() is { } block)
        {
            yield return block;
        }
    }

    private static async Task WriteAsync(
        Func<Task<IReadOnlyList<ReadOnlyMemory<byte>>>> next, Func<ReadOnlyMemory<byte>, Task> write, IAsyncEnumerable<SideRecord>? side)
    {
        var (length, stateLength) = (0L, 0L);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        while (await next() is { Count: > 0 } blocks)
        {
            foreach (var block in blocks)
            {
                stateLength += SideRecord.IsOne(block) ? 0 : block.Length;
                await AppendAsync(block);
            }
        }

        await foreach (var record in side ?? AsyncEnumerable.Empty<SideRecord>())
        {
            await AppendAsync(record.Encode());
        }

        await AppendAsync(BackupFile.EndAfter(stateLength, length));
        await write(hash.GetCurrentHash());

        Task AppendAsync(ReadOnlyMemory<byte> bytes)
        {
            hash.AppendData(bytes.Span);
            length += bytes.Length;
            return write(bytes);
        }
    }
}
