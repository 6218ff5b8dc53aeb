using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Replication;
using Akka.Actor;

namespace ActorCluster.Spaces;

/// <summary>
/// Carries the messages of all spaces between nodes. Items that are sent while the thread pool works off its queue share one
/// <see cref="Parcel"/>, so a busy node sends about as many network messages for many spaces as for one. Thread-safe.
/// </summary>
internal sealed class Courier
{
    private const string Name = "actorcluster-courier";
    private const int NumberBits = 40;
    private const int AloneAfter = 16;

    private readonly ConcurrentDictionary<NodeId, Link> _links = [];
    private readonly Replica _root;
    private readonly IActorRef _actor;
    private readonly SynchronizationContext? _seeded = SynchronizationContext.Current;
    private ulong _lastGroup;
    private long _inRow;

    public Courier(NodeSpaces spaces)
    {
        _root = spaces.Root;
        _actor = _root.System.ActorOf(Props.Create<Inbox>(this, spaces), Name);
    }

    public Akka.Event.ILoggingAdapter Log => _root.System.Log;

    /// <summary>Runs work after all that is queued already: on the thread pool, or in the context of a seeded run.</summary>
    public void Queue(Action work)
    {
        if (_seeded is null)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static run => run(), work, preferLocal: false);
        }
        else
        {
            _seeded.Post(_ => work(), null);
        }
    }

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

    private Link LinkTo(NodeId to) => _links.GetOrAdd(to, static (peer, courier) => new(courier, peer), this);

    private sealed class Link(Courier courier, NodeId peer)
    {
        private readonly Lock _gate = new();
        private List<ParcelItem> _items = [];
        private long _bytes;
        private long _number = courier._root.Environment.Random.NextInt64(1 << 22) << NumberBits;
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
                    courier.Queue(FlushQueued);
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
                var root = courier._root;
                Target(root)?.Tell(new Parcel(root.Name, peer, root.ClusterId, _number++, _items), courier._actor);
                (_items, _bytes) = ([], 0);
            }
        }

        private IActorRef? Target(Replica root)
        {
            if (peer != root.Name && root.Peers.AddressOf(peer) is var address && address != _target.Address)
            {
                _target = (address, root.Peers.ActorOf(peer, $"/user/{Name}"));
            }

            return peer == root.Name ? courier._actor : _target.Actor;
        }
    }

    /// <summary>Remoting keeps the order of parcels, but loses some when a connection breaks. Their numbers reveal that.</summary>
    private sealed class Inbox(Courier courier, NodeSpaces spaces) : UntypedActor
    {
        private readonly Dictionary<NodeId, long> _expected = [];

        protected override void OnReceive(object message)
        {
            if (message is not Parcel(var from, var to, var cluster, var number, var items)
                || to != courier._root.Name || cluster != courier._root.ClusterId)
            {
                return;
            }

            var isKnown = _expected.TryGetValue(from, out var expected);
            var isFirst = (number & ((1L << NumberBits) - 1)) == 0;
            if (isKnown && number != expected)
            {
                spaces.Relay.AbortWith(peer => peer == from);
            }

            if (number != expected && !isFirst)
            {
                courier.Send(from, new(ParcelKind.Reset, 0));
            }

            _expected[from] = number + 1;
            for (var i = 0; i < items.Count; i++)
            {
                spaces.Receive(from, items[i], Sender);
            }
        }
    }
}
