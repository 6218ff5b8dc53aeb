using ActorCluster.Core.Spaces;
using ActorCluster.Core.StateMachine;

namespace ActorCluster.Backups;

/// <summary>Makes a backup of one space from any backup.</summary>
internal static class SpaceExtract
{
    /// <summary>
    /// Chooses the backup's space: the one that was asked for, else its only one, else the one with the target's name. A replaced space
    /// keeps its users, so it gets another space's data only on request. A mistaken file would show them another tenant.
    /// </summary>
    /// <exception cref="FormatException">The backup does not hold it.</exception>
    public static string Choose(BackupSpaces held, string? asked, string target, bool replaces)
    {
        var name = asked ?? (held.IsSingle && !replaces ? held.Names[0] : target);
        if (held.Missing.FirstOrDefault(space => space.Name == name) is { } missing)
        {
            throw new FormatException($"{missing}. Use an earlier backup");
        }

        return held.Names.Contains(name)
            ? name
            : throw new FormatException($"the backup has no space '{name}': choose one of {string.Join(", ", held.Names)} (--from-space)");
    }

    /// <summary>Writes the bytes of a <see cref="BackupFile"/> whose state is that of the space.</summary>
    public static async Task WriteAsync(RestoreSource source, string space, Func<ReadOnlyMemory<byte>, Task> write)
    {
        if (space == source.Spaces.Names[0])
        {
            var state = source.Blocks.Where(block => !SideRecord.IsOne(block));
            await BackupWriter.WriteAsync(space == Space.Default ? state.Select(WithoutUsers) : state, write);
            return;
        }

        var pieces = source.Blocks.Where(block => block.Span is [(byte)SideKind.Space, ..]).Select(SideRecord.Decode);
        foreach (var piece in pieces.Where(piece => piece.Name == space))
        {
            await write(piece.Data);
        }
    }

    /// <summary>A space's administrator could read password hashes from its backups. The block stays, because blocks are counted.</summary>
    private static ReadOnlyMemory<byte> WithoutUsers(ReadOnlyMemory<byte> block) =>
        block.Span[0] == (byte)StateFormat.Block.Auth ? new byte[] { (byte)StateFormat.Block.Auth, 0, 0, 0, 0 } : block;
}
