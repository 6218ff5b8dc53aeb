using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Replication.Peers;
using Akka.Actor;

namespace ActorCluster.Spaces.Transport;

/// <summary>
/// Carries the messages of all spaces between nodes. Items that are sent while the thread pool works off its queue share one
/// <see cref="Parcel"/>, so a busy node sends about as many network messages for many spaces as for one. Thread-safe.
/// </summary>
internal sealed class Courier(ReplicaGroup cluster, PeerDirectory peers, Random random, Action<Action> queue)
{
    private const string Name = "actorcluster-courier";
    private const int NumberBits = 40;
    private const int AloneAfter = 16;

    private readonly ConcurrentDictionary<NodeId, Link> _links = [];
    private IActorRef _inbox = ActorRefs.Nobody;
    private ulong _lastGroup;
    private long _inRow;

    /// <summary>Parcels carry heartbeats: see <see cref="NodePlatform.QueueUrgent"/>.</summary>
    public Action<Action> QueueFlush { get => field ?? queue; init; }

    /// <summary>Whether a parcel is the first that its sender's process has sent to this node.</summary>
    public static bool IsFirst(long number) => (number & ((1L << NumberBits) - 1)) == 0;

    /// <summary>Starts the <see cref="ParcelInbox"/>. Call this before anything is sent.</summary>
    public void Start(LogScope scope, Props inbox) => _inbox = scope.ActorOf(ActorChain.Join(inbox, scope.System), Name);

    /// <inheritdoc cref="NodePlatform.Queue"/>
    public void Queue(Action work) => queue(work);

    public void Send(NodeId to, ParcelItem item) => LinkTo(to).Add(item, isUrgent: false);

    /// <summary>A group that sends alone has nothing to share a parcel with, and does not wait.</summary>
    public void Send(ulong group, PeerEnvelope envelope)
    {
        var isAlone = Interlocked.Exchange(ref _lastGroup, group) == group ? Interlocked.Increment(ref _inRow) > AloneAfter : Restart();
        LinkTo(envelope.To).Add(new(ParcelKind.Envelope, (long)group, default, envelope), isAlone);

        bool Restart()
        {
            Volatile.Write(ref _inRow, 0);
            return false;
        }
    }

    private Link LinkTo(NodeId to) => _links.GetOrAdd(to, static (peer, courier) => courier.NewLink(peer), this);

    private Link NewLink(NodeId to) => new(this, to, cluster, peers, random);

    private sealed class Link(Courier courier, NodeId peer, ReplicaGroup cluster, PeerDirectory peers, Random random)
    {
        private readonly Lock _gate = new();
        private List<ParcelItem> _items = [];
        private long _bytes;
        private long _number = random.NextInt64(1 << 22) << NumberBits;
        private (Address? Address, IActorRef? Actor) _target;

        public void Add(ParcelItem item, bool isUrgent)
        {
            var weight = item.Weight;
            lock (_gate)
            {
                if (_bytes + weight > BulkLane.PieceBytes)
                {
                    Flush();
                }

                _items.Add(item);
                _bytes += weight;
                if (isUrgent)
                {
                    Flush();
                }
                else if (_items.Count == 1)
                {
                    courier.QueueFlush(FlushQueued);
                }
            }
        }

        private void FlushQueued()
        {
            lock (_gate)
            {
                Flush();
            }
        }

        private void Flush()
        {
            if (_items.Count > 0)
            {
                Target()?.Tell(new Parcel(cluster.Self, peer, cluster.ClusterId, _number++, _items), courier._inbox);
                (_items, _bytes) = ([], 0);
            }
        }

        private IActorRef? Target()
        {
            if (peer != cluster.Self && peers.AddressOf(peer) is var address && address != _target.Address)
            {
                _target = (address, peers.ActorOf(peer, $"/user/{Name}"));
            }

            return peer == cluster.Self ? courier._inbox : _target.Actor;
        }
    }
}
