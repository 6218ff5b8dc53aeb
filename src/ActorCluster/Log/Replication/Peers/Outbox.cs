using ActorCluster.Client.Values;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Replication.Roles;
using Akka.Actor;
using Envelope = ActorCluster.Core.Raft.Envelope;

namespace ActorCluster.Replication.Peers;

/// <summary>
/// Collects the role's messages to other members until the role has handled the messages in its mailbox, and sends each member one
/// envelope. A large one is split at <see cref="MaxEnvelopeBytes"/>.
/// For example: two followers acknowledge a batch, and a read asks for the commit index; each follower gets one envelope.
/// </summary>
/// <param name="self">This member.</param>
/// <param name="peers">The addresses of the other members.</param>
/// <param name="clock">Measures how long a lost member is left alone.</param>
internal sealed class Outbox(NodeId self, PeerDirectory peers, ITimeProvider clock)
{
    /// <summary>Remoting drops an envelope that exceeds its frame. Only a single message may make an envelope larger than this.</summary>
    public const long MaxEnvelopeBytes = 4 << 20;

    private static readonly Backoff Pauses = Backoff.OfMilliseconds(50, 1000);

    private readonly Dictionary<NodeId, Unsent> _parcels = [];
    private readonly Dictionary<NodeId, (int Attempts, TimeSpan NextAt)> _lost = [];
    private readonly Dictionary<NodeId, BulkLane> _lanes = [];
    private Envelope? _lastReply;
    private bool _isFlushDue;

    /// <summary>The role's actor.</summary>
    public IActorRef Role { get; set; } = ActorRefs.Nobody;

    /// <summary>This member's identity, which every envelope carries.</summary>
    public MemberIdentity Identity { get; set; }

    /// <summary>How long this member's ticks are.</summary>
    public TimeSpan? Tick { get; set; }

    /// <summary>The time of day that the other members are told.</summary>
    public Func<long?> TimeToTell { get; set; } = () => null;

    /// <summary>
    /// The connection to a member is lost. Until it is heard again it is sent entries only now and then, so that a member that is down
    /// costs nothing.
    /// </summary>
    public void Lost(NodeId peer) => _lost[peer] = (0, TimeSpan.Zero);

    public void Heard(NodeId peer)
    {
        if (_lost.Count > 0)
        {
            _lost.Remove(peer);
        }
    }

    public void Add(Envelope envelope)
    {
        if (envelope.Message is AppendReply { Accepted: true, Stamps.SentAt.Value: not 0 })
        {
            // The reply to a commit notice often equals the reply before. Stamps change with each tick, so heartbeats are still answered.
            if (envelope == _lastReply)
            {
                return;
            }

            _lastReply = envelope;
        }

        // The rules treat an omitted message as lost, which they must handle anyway.
        if (envelope.Message is not (AppendRequest or SnapshotChunk) || MayTry(envelope.To))
        {
            var (parcel, bytes) = (To(envelope.To), BytesOf(envelope.Message));
            if (bytes > 0 && parcel.Bytes > 0 && parcel.Bytes + bytes > MaxEnvelopeBytes)
            {
                Flush(envelope.To, parcel);
                parcel = To(envelope.To);
            }

            parcel.Bytes += bytes;
            parcel.Messages.Add(envelope.Message);
        }
    }

    /// <summary>Hands commands to the leader of their term.</summary>
    public void Forward(NodeId leader, ForwardedCommands commands)
    {
        var parcel = To(leader);
        if (parcel.Commands is not null)
        {
            Flush(leader, parcel);
            parcel = To(leader);
        }

        parcel.Commands = commands;
    }

    /// <summary>Tells a member that its commands were not appended.</summary>
    public void Refuse(NodeId origin, RefusedCommands refused)
    {
        var parcel = To(origin);
        if (parcel.Refused is not null)
        {
            Flush(origin, parcel);
            parcel = To(origin);
        }

        parcel.Refused = refused;
    }

    /// <summary>Tells a member that a piece has arrived.</summary>
    public void SendReceipt(NodeId peer, long piece) => To(peer).Receipt = piece;

    public void TakeReceipt(NodeId peer, long piece) => _lanes.GetValueOrDefault(peer)?.Confirm(piece);

    /// <summary>Sends everything, also the pieces that wait for receipts.</summary>
    public void Drain()
    {
        Flush();
        foreach (var lane in _lanes.Values)
        {
            lane.Drain();
        }
    }

    /// <summary>Sends at once if the role has nothing else to do. Otherwise the messages in its mailbox may add to the envelopes.</summary>
    public void FlushSoon(bool isMailboxEmpty)
    {
        foreach (var lane in _lanes.Values)
        {
            lane.DrainIfStalled();
        }

        if (_parcels.Count == 0 || _isFlushDue)
        {
            return;
        }

        if (isMailboxEmpty)
        {
            Flush();
        }
        else
        {
            _isFlushDue = true;
            Role.Tell(RoleMessage.Flush.Instance, ActorRefs.NoSender);
        }
    }

    public void Flush()
    {
        _isFlushDue = false;
        foreach (var (to, parcel) in _parcels)
        {
            Flush(to, parcel);
        }
    }

    public static long BytesOf(RaftMessage message)
    {
        long bytes = message is SnapshotChunk chunk ? chunk.Length : 0;
        if (message is AppendRequest { Entries: var entries })
        {
            for (var i = 0; i < entries.Count; i++)
            {
                bytes += entries[i].Weight;
            }
        }

        return bytes;
    }

    private void Flush(NodeId to, Unsent parcel)
    {
        _parcels.Remove(to);
        var envelope = new PeerEnvelope(self, to, Identity, parcel.Messages, parcel.Commands, parcel.Refused) { Receipt = parcel.Receipt };
        if (!_lanes.TryGetValue(to, out var lane) && envelope.Weight > BulkLane.PieceBytes)
        {
            _lanes[to] = lane = new(Send, clock);
        }

        if (lane is null)
        {
            Send(envelope);
        }
        else
        {
            lane.Send(envelope);
        }
    }

    /// <summary>The role is the sender, because a member that is asked for its vote may not know this one.</summary>
    private void Send(PeerEnvelope envelope) => peers.Send(envelope with { UnixMs = TimeToTell(), Tick = Tick }, Role);

    private Unsent To(NodeId peer)
    {
        if (!_parcels.TryGetValue(peer, out var parcel))
        {
            _parcels[peer] = parcel = new Unsent();
        }

        return parcel;
    }

    private bool MayTry(NodeId peer)
    {
        if (_lost.Count == 0 || !_lost.TryGetValue(peer, out var lost))
        {
            return true;
        }

        var now = clock.HighResMonotonicClock;
        if (now < lost.NextAt)
        {
            return false;
        }

        _lost[peer] = (lost.Attempts + 1, now + Pauses.After(lost.Attempts + 1));
        return true;
    }

    private sealed class Unsent
    {
        public List<RaftMessage> Messages { get; } = [];

        public long Bytes { get; set; }

        public ForwardedCommands? Commands { get; set; }

        public RefusedCommands? Refused { get; set; }

        public long? Receipt { get; set; }
    }
}
