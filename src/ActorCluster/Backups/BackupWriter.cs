using System.Security.Cryptography;
using ActorCluster.Core.Machine;
using ActorCluster.Settings;
using Akka.Event;

namespace ActorCluster.Backups;

/// <summary>Makes the bytes of a <see cref="BackupFile"/> from a node's state, while the node goes on.</summary>
internal static class BackupWriter
{
    /// <summary>Names the node's data that a backup lacks; empty if there is none. Logs it too: etcd's clients show no warning.</summary>
    public static async Task<string> WarnOfGapsAsync(ClusterNode node, CancellationToken cancellation)
    {
        string?[] kinds =
        [
            await node.Registers.MayHaveAnyAsync(cancellation) ? "registers" : null,
            await HasSharedAsync(node, cancellation) ? "shared data" : null,
            .. (await node.ReadModels.Controls.DescribeLossesAsync()).Select(model => $"old rows of {model}"),
        ];
        if (string.Join(" and ", kinds.OfType<string>()) is not { Length: > 0 } lacking)
        {
            return "";
        }

        var warning = $"the cluster has {lacking}, which a backup does not hold and a restore does not bring back";
        node.System.Log.Warning("A backup is made: {0}", warning);
        return warning;
    }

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

    private static async Task<bool> HasSharedAsync(ClusterNode node, CancellationToken cancellation)
    {
        try
        {
            // Without the file there is none, and asking would start its actors.
            return File.Exists(DataDirectory.SharedFile(node.Settings)) && (await node.Shared.NamesAsync(cancellation)).Count > 0;
        }
        catch (CommandFailedException)
        {
            // Shared data that cannot be read must not prevent a backup of the log.
            return true;
        }
    }
}
