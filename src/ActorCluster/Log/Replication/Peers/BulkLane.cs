using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Replication.Requests;
using Akka.Actor;

namespace ActorCluster.Replication.Peers;

/// <summary>
/// Sends large envelopes to one member in pieces, a few at a time. Remoting copies each message several times, and a piece keeps those
/// copies out of the large object heap. Appends, snapshot chunks and bulk commands keep their order; all other messages overtake them.
/// </summary>
/// <param name="send">Hands an envelope to remoting.</param>
/// <param name="clock">Times the receipts.</param>
internal sealed class BulkLane(Action<PeerEnvelope> send, ITimeProvider clock)
{
    /// <summary>With remoting's headers, a piece fits the transport's buffer.</summary>
    public const int PieceBytes = 62 << 10;

    private readonly Queue<PeerEnvelope> _waiting = [];

    /// <summary>The numbers differ from those of an earlier start, so a receiver cannot join pieces of two processes.</summary>
    private readonly PieceWindow _window = new(new RequestIds(clock.Now.ToUnixTimeMilliseconds()).Take(1));

    /// <summary>The unsent parts of the first waiting envelope, the next one on top.</summary>
    private readonly Stack<ReadOnlyMemory<byte>> _parts = [];
    private int _offset;
    private int _totalBytes;

    public void Send(PeerEnvelope envelope)
    {
        if (_waiting.Count == 0 && envelope.Weight <= PieceBytes)
        {
            send(envelope);
            return;
        }

        var bulk = envelope.Commands is { IsBulk: true } ? envelope.Commands : null;
        List<RaftMessage> ordered = [.. envelope.Messages.Where(IsOrdered)];
        List<RaftMessage> urgent = [.. envelope.Messages.Where(message => !IsOrdered(message))];
        if (ordered.FindLast(message => message is AppendRequest) is AppendRequest append && _waiting.Count > 0)
        {
            urgent.Insert(0, HeartbeatFor(append, ordered));
        }

        var ahead = envelope with { Messages = urgent, Commands = bulk is null ? envelope.Commands : null };
        if (ahead is not { Messages: [], Commands: null, Refused: null, Receipt: null })
        {
            send(ahead);
        }

        if (ordered.Count > 0 || bulk is not null)
        {
            _waiting.Enqueue(new(envelope.From, envelope.To, envelope.Identity, ordered, bulk));
            SendWaiting(isPaced: true);
        }
    }

    public void Confirm(long receipt)
    {
        _window.Confirm(receipt, clock.HighResMonotonicClock);
        SendWaiting(isPaced: true);
    }

    /// <summary>Without receipts the member may be down or merely paused, so remoting gets the rest, and delivers or drops it.</summary>
    public void DrainIfStalled()
    {
        if (_waiting.Count > 0 && _window.IsStalled(clock.HighResMonotonicClock))
        {
            Drain();
        }
    }

    /// <summary>Sends everything without waiting for receipts.</summary>
    public void Drain()
    {
        SendWaiting(isPaced: false);
        _window.Reset();
    }

    private static bool IsOrdered(RaftMessage message) => message is AppendRequest or SnapshotChunk;

    /// <summary>
    /// An empty request that overtakes the waiting ones. It names the entry before them, which the member has: if entries 8 and 9 wait,
    /// a heartbeat after 9 would be rejected, and the leader would send them again. A heartbeat after 7 is accepted.
    /// </summary>
    private AppendRequest HeartbeatFor(AppendRequest latest, List<RaftMessage> added)
    {
        var unsent = _waiting.SelectMany(envelope => envelope.Messages).Concat(added).OfType<AppendRequest>();
        return latest with { Previous = unsent.First(append => append.Term == latest.Term).Previous, Entries = [] };
    }

    private void SendWaiting(bool isPaced)
    {
        while (_waiting.TryPeek(out var first))
        {
            if (_offset == 0 && first.Weight <= PieceBytes)
            {
                send(_waiting.Dequeue());
                continue;
            }

            if (isPaced && !_window.HasRoom)
            {
                return;
            }

            var piece = NextPieceOf(first);
            _offset += piece.Length;
            if (piece.IsLast)
            {
                _waiting.Dequeue();
                _parts.Clear();
                _offset = 0;
            }

            send(new(first.From, first.To, first.Identity, []) { Piece = piece });
        }
    }

    private EnvelopePiece NextPieceOf(PeerEnvelope envelope)
    {
        if (_offset == 0)
        {
            var encoded = CompactWriter.Gather(envelope, EnvelopeCoding.Write);
            _totalBytes = encoded.Sum(part => part.Length);
            encoded.Reverse();
            encoded.ForEach(_parts.Push);
        }

        List<ReadOnlyMemory<byte>> taken = [];
        for (var room = PieceBytes; room > 0 && _parts.TryPop(out var part); room -= part.Length)
        {
            if (part.Length > room)
            {
                _parts.Push(part[room..]);
                part = part[..room];
            }

            taken.Add(part);
        }

        return new(_window.Take(clock.HighResMonotonicClock), _offset, _totalBytes, taken);
    }
}
