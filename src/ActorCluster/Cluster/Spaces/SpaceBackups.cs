using System.Runtime.CompilerServices;
using ActorCluster.Backups;
using ActorCluster.Core.Spaces;
using ActorCluster.Settings;

namespace ActorCluster.Spaces;

/// <summary>
/// The spaces in a backup of the cluster. Each is a whole backup of its own, cut into side records, so they are of different moments.
/// </summary>
/// <param name="settings">The node's.</param>
/// <param name="seeds">The backups of spaces that are restored into the running cluster.</param>
internal sealed class SpaceBackups(NodeSettings settings, SeedFiles seeds)
{
    private const int PieceBytes = 1 << 20;

    private readonly Lock _gate = new();
    private BackupIndex? _index;

    /// <summary>Reads the plan at the first record, which is after the default log's state, so that no space in that is missing.</summary>
    public static async IAsyncEnumerable<SideRecord> ReadAllAsync(
        NodeSpaces? spaces, bool allowsStale, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var plan = spaces is null ? SpacePlan.Empty : await spaces.Plan.ReadAsync(Consistency.Local, cancellation);
        foreach (var space in plan.Spaces.Where(space => space.Layout.HasData))
        {
            await using var pieces = PiecesAsync(spaces!, space, allowsStale, cancellation).GetAsyncEnumerator(cancellation);
            while (await NextAsync(space, pieces) is { } record)
            {
                yield return record;
            }
        }
    }

    /// <summary>Answers <see cref="RelayProtocol.Backup"/>.</summary>
    public static async Task ServeAsync(Replica replica, RelayCall call)
    {
        var allowsStale = (await call.RequireAsync()).Span is [1];
        await (allowsStale ? replica.CatchUpAsync(call.Aborted) : replica.CatchUpAsync(Consistency.Linearizable, call.Aborted));
        await SideData.ReadAsync(replica, call.Aborted); // Logs what a restore would not bring back.
        await BackupWriter.WriteAsync(replica, async bytes =>
        {
            for (var at = 0; at < bytes.Length; at += PieceBytes)
            {
                await call.SendAsync(bytes[at..Math.Min(bytes.Length, at + PieceBytes)].ToArray());
            }
        });
    }

    /// <summary>Gives a replica its backup while its space is restored, and removes that file afterwards.</summary>
    /// <exception cref="IOException">This node has no backup of the space.</exception>
    public async Task PrepareAsync(Space space, NodeSettings replica)
    {
        var path = BackupRestore.PathOf(replica);
        if (space.Layout.Stage != SpaceStage.Restoring)
        {
            DiskNames.Delete(path);
        }
        else if (!File.Exists(path))
        {
            await (space.Seed is { } seed ? seeds.FetchAsync(seed, path) : ExtractAsync(space, path));
        }
    }

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> PiecesAsync(
        NodeSpaces spaces, Space planned, bool allowsStale, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (await spaces.Plan.FindServedAsync(planned.Name, cancellation) is not { } space || space.Id != planned.Id)
        {
            throw new ReadUnavailableException("it was deleted during the backup");
        }

        if (!allowsStale && SpaceHealth.StateOf(spaces, space) == "unavailable")
        {
            var nodes = string.Join(", ", space.Layout.Replicas.Select(seat => seat.Node));
            throw new ReadUnavailableException($"it has no majority of its replicas at {nodes}");
        }

        using var call = spaces.Access.Open(space, RelayProtocol.Backup);
        await call.SendAsync(new[] { allowsStale ? (byte)1 : (byte)0 });
        while (await call.ReceiveAsync(cancellation) is { } piece)
        {
            yield return piece;
        }
    }

    /// <summary>A failure becomes the space's last record, so that the backup goes on with the other spaces.</summary>
    private static async Task<SideRecord?> NextAsync(Space space, IAsyncEnumerator<ReadOnlyMemory<byte>> pieces)
    {
        try
        {
            return await pieces.MoveNextAsync() ? new(SideKind.Space, space.Name, space.Id, pieces.Current) : null;
        }
        catch (Exception cause) when (cause is RelayException or ReadUnavailableException)
        {
            return new MissingSpace(space.Name, cause.Message).ToRecord(space.Id);
        }
    }

    private async Task ExtractAsync(Space space, string path)
    {
        var (backup, pieces, bump) = Index();
        if (!pieces.Contains(space.Id))
        {
            throw new IOException("the restored backup lacks this space. Run 'space restore --replace' with another one, or delete it");
        }

        var (plain, bumped) = (path + ".extracting", path + ".bumping");
        await using (var file = OwnerOnly.OpenFile(plain, FileMode.Create))
        {
            foreach (var bytes in pieces[space.Id].SelectMany(piece => backup.Read(piece.From, piece.To)))
            {
                await file.WriteAsync(bytes);
            }

            file.FlushToDisk();
        }

        if (bump > 0)
        {
            await using var file = OwnerOnly.OpenFile(bumped, FileMode.Create);
            await BackupWriter.WriteAsync(RestoreSource.Of(new(plain)).BumpedBy(bump), bytes => file.WriteAsync(bytes).AsTask());
            file.FlushToDisk();
        }

        DiskNames.Move(bump > 0 ? bumped : plain, path);
        DiskNames.Delete(plain);
    }

    /// <summary>Checks the node's backup and finds the pieces in it, once for all spaces.</summary>
    private BackupIndex Index()
    {
        lock (_gate)
        {
            if (_index is null)
            {
                var backup = new BackupFile(BackupRestore.PathOf(settings));
                var end = backup.StateBytes;
                var records = backup.SideBlocks().Select(block => (Record: SideRecord.Decode(block), End: end += block.Length))
                    .ToLookup(each => each.Record.Kind, each => (each.Record.Version, From: each.End - each.Record.Data.Length, each.End));
                var missing = records[SideKind.MissingSpace].Select(each => each.Version).ToHashSet();
                var pieces = records[SideKind.Space].Where(each => !missing.Contains(each.Version))
                    .ToLookup(each => each.Version, each => (each.From, each.End));
                _index = new(backup, pieces, records[SideKind.SpaceBump].Sum(each => each.Version));
            }

            return _index;
        }
    }

    private sealed record BackupIndex(BackupFile File, ILookup<long, (long From, long To)> Pieces, long Bump);
}
