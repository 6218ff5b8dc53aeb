using System.Security.Cryptography;
using ActorCluster.Core.Machine;

namespace ActorCluster.Backups;

/// <summary>Makes the bytes of a <see cref="BackupFile"/> from a node's state, while the node goes on.</summary>
internal static class BackupWriter
{
    public static async Task WriteAsync(IReplica replica, Func<ReadOnlyMemory<byte>, Task> write)
    {
        var copy = new StateCopy();
        try
        {
            await WriteAsync(NextAsync, write);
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
    public static async Task WriteAsync(ReplicatedState state, Func<ReadOnlyMemory<byte>, Task> write)
    {
        using var cursor = state.BeginSnapshot();
        await WriteAsync(() => Task.FromResult<IReadOnlyList<ReadOnlyMemory<byte>>>(cursor.Next() is { } block ? [block] : []), write);
    }

    private static async Task WriteAsync(Func<Task<IReadOnlyList<ReadOnlyMemory<byte>>>> next, Func<ReadOnlyMemory<byte>, Task> write)
    {
        var length = 0L;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        while (await next() is { Count: > 0 } blocks)
        {
            foreach (var block in blocks)
            {
                await AppendAsync(block);
            }
        }

        await AppendAsync(BackupFile.EndAfter(length));
        await write(hash.GetCurrentHash());

        Task AppendAsync(ReadOnlyMemory<byte> bytes)
        {
            hash.AppendData(bytes.Span);
            length += bytes.Length;
            return write(bytes);
        }
    }
}
