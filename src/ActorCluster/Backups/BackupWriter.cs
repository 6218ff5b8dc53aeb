using System.Security.Cryptography;
using ActorCluster.Core.Machine;

namespace ActorCluster.Backups;

/// <summary>Makes the bytes of a <see cref="BackupFile"/> from a node's state, while the node goes on.</summary>
internal static class BackupWriter
{
    public static async Task WriteAsync(IReplica replica, Func<ReadOnlyMemory<byte>, Task> write)
    {
        var (copy, length) = (new StateCopy(), 0L);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        try
        {
            while (await NextAsync() is { Count: > 0 } blocks)
            {
                foreach (var block in blocks)
                {
                    await AppendAsync(block);
                }
            }
        }
        finally
        {
            copy.IsGivenUp = true;
            await NextAsync();
        }

        await AppendAsync(BackupFile.EndAfter(length));
        await write(hash.GetCurrentHash());

        async Task<IReadOnlyList<ReadOnlyMemory<byte>>> NextAsync() =>
            ((StatePiece)(await replica.ReadAsync(copy, Consistency.Local, CancellationToken.None)).Result!).Blocks;

        Task AppendAsync(ReadOnlyMemory<byte> bytes)
        {
            hash.AppendData(bytes.Span);
            length += bytes.Length;
            return write(bytes);
        }
    }
}
