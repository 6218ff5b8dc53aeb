using System.Runtime.CompilerServices;
using ActorCluster.Backups;
using ActorCluster.Core.Spaces;
using ActorCluster.Settings;

namespace ActorCluster.Spaces;

/// <summary>
/// The spaces in a backup of the cluster. Each is a whole backup of its own, cut into side records, so they are of different moments.
/// </summary>
/// <param name="settings">The node's.</param>
internal sealed class SpaceBackups(NodeSettings settings)
{
    private const int PieceBytes = 1 << 20;

    private readonly Lock _gate = new();
    private BackupIndex? _index;

    /// <summary>Reads the plan at the first record, which is after the default log's state, so that no space in that is missing.</summary>
    /// <exception cref="ReadUnavailableException">A space cannot be read. A backup without it would look complete.</exception>
    public static async IAsyncEnumerable<SideRecord> ReadAllAsync(
        NodeSpaces? spaces, bool allowsStale, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var plan = spaces is null ? SpacePlan.Empty : await spaces.Plan.ReadAsync(Consistency.Local, cancellation);
        foreach (var space in plan.Spaces.Where(space => space.Layout.HasData))
        {
            var served = await spaces!.Plan.FindServedAsync(space.Name, cancellation) ?? space;
            using var call = spaces.Access.Open(served, RelayProtocol.Backup);
            await call.SendAsync(new[] { allowsStale ? (byte)1 : (byte)0 });
            while (await NextAsync(space, call, cancellation) is { } piece)
            {
                yield return new(SideKind.Space, space.Name, space.Id, piece);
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
            File.Delete(path);
        }
        else if (!File.Exists(path))
        {
            await ExtractAsync(space, path);
        }
    }

    private static async Task<ReadOnlyMemory<byte>?> NextAsync(Space space, RelayCall call, CancellationToken cancellation)
    {
        try
        {
            return await call.ReceiveAsync(cancellation);
        }
        catch (RelayException cause)
        {
            throw new ReadUnavailableException($"space '{space.Name}' cannot be saved: {cause.Message}");
        }
    }

    private async Task ExtractAsync(Space space, string path)
    {
        var (backup, pieces, bump) = Index();
        if (!pieces.Contains(space.Id))
        {
            throw new IOException("the restored backup lacks this space. Restore another backup, or delete the space");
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

        File.Move(bump > 0 ? bumped : plain, path);
        File.Delete(plain);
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
                var pieces = records[SideKind.Space].ToLookup(each => each.Version, each => (each.From, each.End));
                _index = new(backup, pieces, records[SideKind.SpaceBump].Sum(each => each.Version));
            }

            return _index;
        }
    }

    private sealed record BackupIndex(BackupFile File, ILookup<long, (long From, long To)> Pieces, long Bump);
}
