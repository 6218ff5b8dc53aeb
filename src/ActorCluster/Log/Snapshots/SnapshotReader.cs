using ActorCluster.Core.Raft;
using Akka.Actor;
using Akka.Event;
using Envelope = ActorCluster.Core.Raft.Envelope;

namespace ActorCluster.Snapshots;

/// <summary>
/// Reads pieces of a snapshot for one member that is sent it, on a dispatcher whose threads may block. The file stays open from piece to piece, so that it can be sent to its end
/// although newer ones have taken its place. A piece that cannot be read is answered with <see cref="Unusable"/>.
/// </summary>
internal sealed class SnapshotReader(ISnapshotFolder folder) : UntypedActor
{
    /// <summary>A deleted file takes disk space while it is open. The wait is long: a receiver pauses to check its own files.</summary>
    private static readonly TimeSpan IdleFor = TimeSpan.FromMinutes(10);

    private readonly SnapshotFiles _files = new(folder);
    private readonly ILoggingAdapter _log = LogScope.LoggerOf(Context);
    private (SnapshotInfo Info, SnapshotSource File)? _open;
    private bool _hasSentEnd;

    public static Props Props(ISnapshotFolder folder) =>
        Akka.Actor.Props.Create(() => new SnapshotReader(folder)).WithDispatcher(BlockingThreads.Dispatcher);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Envelope { Message: SnapshotChunk chunk } envelope:
                Context.SetReceiveTimeout(IdleFor);
                Sender.Tell(Fill(chunk) is { } filled ? envelope with { Message = filled } : new Unusable(chunk.Snapshot.Id));
                break;
            case ReceiveTimeout:
                Context.SetReceiveTimeout(null);
                Close();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected override void PostStop() => Close();

    private SnapshotChunk? Fill(SnapshotChunk chunk)
    {
        try
        {
            if (_open is not { } open || !open.Info.IsSameFile(chunk.Snapshot))
            {
                Close();
                open = (chunk.Snapshot, new SnapshotSource(folder, chunk.Snapshot.Id, LogDamage));
                _open = open;
                if (chunk.Snapshot.OffersRows)
                {
                    open.File.OfferRows(_log);
                }
            }

            if (open.File.Length != chunk.Snapshot.Size)
            {
                // It is cut off, or another file of the same name has taken its place.
                throw new IOException($"it has {open.File.Length} bytes instead of {chunk.Snapshot.Size}");
            }

            if (chunk.Offset == 0 && _hasSentEnd && !open.File.HasRightChecksum())
            {
                _log.Warning("{0} is damaged, and a member needs it", _files.PathOf(chunk.Snapshot.Id));
                return null;
            }

            _hasSentEnd = chunk.Offset + chunk.Length == chunk.Snapshot.EndOffset;
            return chunk with { Data = open.File.Read(chunk.Offset, chunk.Length) };
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            _log.Warning("{0} cannot be read for a member that needs it: {1}", _files.PathOf(chunk.Snapshot.Id), cause.Message);
            Close();
            return null;
        }
    }

    private void LogDamage(EventFile file) => _log.Error(
        "{0} is damaged, so a member that lacks it cannot catch up: let another member lead, then use 'actorcluster member repair' here",
        Path.Combine(folder.Path, file.Name));

    private void Close()
    {
        _open?.File.Dispose();
        (_open, _hasSentEnd) = (null, false);
    }

    /// <summary>The answer instead of a piece that cannot be read.</summary>
    public sealed record Unusable(SnapshotId Id) : INoSerializationVerificationNeeded;
}
