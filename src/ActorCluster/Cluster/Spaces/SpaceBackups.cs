using System.Runtime.CompilerServices;
using ActorCluster.Backups;
using ActorCluster.Backups.Incremental;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces;

/// <summary>
/// The spaces in a backup of the cluster. Each is a whole backup of its own, cut into side records, so they are of different moments.
/// </summary>
internal sealed class SpaceBackups(PlanView plans, SpaceAccess access, SpaceHealth health)
{
    private const int PieceBytes = 1 << 20;

    /// <summary>Reads the plan at the first record, which is after the default log's state, so that no space in that is missing.</summary>
    public async IAsyncEnumerable<SideRecord> ReadAllAsync(
        bool allowsStale, BackupDraft? draft, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var plan = await plans.ReadAsync(Consistency.Local, cancellation);
        foreach (var space in plan.Spaces.Where(space => space.Layout.HasData))
        {
            await using var pieces = PiecesAsync(space, allowsStale, draft, cancellation).GetAsyncEnumerator(cancellation);
            while (await NextAsync(space, pieces) is { } record)
            {
                yield return record;
            }
        }
    }

    /// <summary>Answers <see cref="RelayProtocol.Backup"/>.</summary>
    public static async Task ServeAsync(IReplica log, SideDataReader side, RelayCall call)
    {
        var request = await call.RequireAsync();
        var allowsStale = request.Span is [1];
        await (allowsStale ? log.CatchUpAsync(call.Aborted) : log.CatchUpAsync(Consistency.Linearizable, call.Aborted));
        await side.ReadAsync(call.Aborted); // Logs what a restore would not bring back.
        if (request.Span is [BaseRelay.Greeting])
        {
            await BaseRelay.ServeAsync(log, call);
            return;
        }

        await BackupWriter.WriteAsync(log, async bytes =>
        {
            for (var at = 0; at < bytes.Length; at += PieceBytes)
            {
                await call.SendAsync(bytes[at..Math.Min(bytes.Length, at + PieceBytes)].ToArray());
            }
        });
    }

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> PiecesAsync(
        Space planned, bool allowsStale, BackupDraft? draft, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (await plans.FindServedAsync(planned.Name, cancellation) is not { } space || space.Id != planned.Id)
        {
            throw new ReadUnavailableException("it was deleted during the backup");
        }

        if (!allowsStale && health.StateOf(space) == "unavailable")
        {
            var nodes = string.Join(", ", space.Layout.Replicas.Select(seat => seat.Node));
            throw new ReadUnavailableException($"it has no majority of its replicas at {nodes}");
        }

        using var call = access.Open(space, RelayProtocol.Backup);
        await call.SendAsync(new[] { draft is null ? Convert.ToByte(allowsStale) : BaseRelay.Greeting });
        var first = await call.RequireAsync(cancellation);
        if (draft is not null)
        {
            var writer = await draft.BeginAsync(space.Layout.Group);
            draft.Spaces.Add(new(space.Name, space.Id, await BaseRelay.ReceiveAsync(call, writer, cancellation)));
            yield break;
        }

        yield return first;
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
}
