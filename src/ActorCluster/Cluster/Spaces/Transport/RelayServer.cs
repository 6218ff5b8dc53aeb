using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Replication.Peers;
using ActorCluster.Routing;
using ActorCluster.Spaces.Replicas;
using Akka.Event;

namespace ActorCluster.Spaces.Transport;

/// <summary>Serves the calls that nodes relay to this one. A call keeps its replica awake. Thread-safe.</summary>
internal sealed class RelayServer(
    NodeId self, Relay relay, Courier courier, ServedReplica ofDefault, HostedSpaces held, ReplicaUses uses, ILoggingAdapter logger)
{
    private readonly ConcurrentDictionary<RelayProtocol, Func<ServedReplica, RelayCall, Task>> _protocols = [];

    public void Offer(RelayProtocol protocol, Func<ServedReplica, RelayCall, Task> serve) => _protocols[protocol] = serve;

    public void Accept(NodeId from, ParcelItem open)
    {
        var (group, protocol, call) = relay.Accept(from, open);
        courier.Queue(() => ServeAsync(group, protocol, call).Observe("a relayed call", logger));
    }

    private async Task ServeAsync(ulong group, RelayProtocol protocol, RelayCall call)
    {
        var hasBegun = false;
        try
        {
            var replica = group == 0 ? null : held.Find(group) ?? throw Refusal("no longer holds the space, or not yet");
            var serve = _protocols.GetValueOrDefault(protocol) ?? throw Refusal($"holds the space, but serves no {protocol} clients");
            using var use = replica is null ? new(ofDefault, null) : await uses.BeginAsync(replica);
            hasBegun = true;
            await serve(use.Served, call);
            call.End();
        }
        catch (Exception cause)
        {
            var isExpected = cause is IOException or ReadUnavailableException or CommandFailedException or OperationCanceledException;
            logger.Log(isExpected ? LogLevel.DebugLevel : LogLevel.ErrorLevel, cause, "A relayed {0} call failed.", protocol);
            call.Abort(new(cause.Message, isUntouched: !hasBegun));
        }
        finally
        {
            call.Dispose();
        }

        ReadUnavailableException Refusal(string why) => new($"{self} {why}");
    }
}
