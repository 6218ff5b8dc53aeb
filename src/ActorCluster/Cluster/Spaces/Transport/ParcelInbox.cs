using ActorCluster.Background;
using ActorCluster.Core;
using ActorCluster.Replication.Peers;
using ActorCluster.Spaces.Replicas;
using Akka.Actor;

namespace ActorCluster.Spaces.Transport;

/// <summary>
/// Hands the items of parcels to the replicas, beats and calls that they are for. Remoting keeps the order of parcels, but loses some when
/// a connection breaks. Their numbers reveal that.
/// </summary>
internal sealed class ParcelInbox(
    ReplicaGroup cluster, Courier courier, NodeBeats beats, Relay relay, RelayServer server, HostedSpaces held, RunningTask ticking)
    : UntypedActor
{
    private readonly Dictionary<NodeId, long> _expected = [];

    protected override void OnReceive(object message)
    {
        if (message is not Parcel(var from, var to, var clusterId, var number, var items)
            || to != cluster.Self || clusterId != cluster.ClusterId)
        {
            return;
        }

        if (_expected.TryGetValue(from, out var expected) && number != expected)
        {
            relay.AbortWith(peer => peer == from);
        }

        if (number != expected && !Courier.IsFirst(number))
        {
            courier.Send(from, new(ParcelKind.Reset, 0));
        }

        _expected[from] = number + 1;
        for (var i = 0; i < items.Count; i++)
        {
            Take(from, items[i]);
        }
    }

    private void Take(NodeId from, ParcelItem item)
    {
        switch (item.Kind)
        {
            case ParcelKind.Envelope:
                held.Find((ulong)item.Id)?.Replica?.Deliver(item.Envelope!, Sender);
                break;
            case ParcelKind.Beat:
                var isNew = !beats.IsUp(from);
                if (beats.Take(from, item.Bytes).Wanted.Any(group => held.Find(group) is { Replica: null }) || isNew)
                {
                    ticking.Wake();
                }

                break;
            case ParcelKind.Reset:
                relay.AbortWith(peer => peer == from);
                break;
            case ParcelKind.Open:
                server.Accept(from, item);
                break;
            default:
                relay.Take(from, item);
                break;
        }
    }
}
