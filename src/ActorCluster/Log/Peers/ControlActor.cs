using System.Text.Json;
using ActorCluster.Breakers;
using ActorCluster.Core;
using Akka.Actor;

namespace ActorCluster;

/// <summary>
/// Lets the application that hosts another member control this one. That application has no login, and this node may have no client
/// address, so the request comes by remoting.
/// </summary>
/// <param name="started">Gives the node; null while it starts.</param>
internal sealed class ControlActor(Func<ClusterNode?> started) : UntypedActor
{
    /// <summary>Applications start actors in the same system, so this is no name that one of theirs may have.</summary>
    public const string Name = "actorcluster-control";

    public static Props Props(Func<ClusterNode?> started) => Akka.Actor.Props.Create(() => new ControlActor(started));

    /// <summary>Lists a member's breakers, or moves one and lists that. Null if the member does not answer in time.</summary>
    public static async Task<BreakerStatus[]?> BreakersAsync(
        ClusterNode node, NodeId member, BreakerMove move, string breaker, CancellationToken cancellation) => member == node.Name
        ? Move(node, move, breaker)
        : await AskAsync<BreakerStatus[]>(node, new Request(node.ClusterId, member.Name, move, breaker), cancellation);

    /// <summary>Asks the leader to hand over to a voter. Null if it does not answer in time.</summary>
    public static async Task<TransferAnswer?> TransferAsync(ClusterNode node, NodeId leader, NodeId to, CancellationToken cancellation)
    {
        if (leader == node.Name)
        {
            return await node.TransferLeadershipAsync(to).WaitAsync(cancellation);
        }

        return await AskAsync<Transfer>(node, new Request(node.ClusterId, leader.Name, Successor: to.Name), cancellation) is { } done
            ? new TransferAnswer(done.Outcome, done.Leader is null ? null : new NodeId(done.Leader), new(done.Term))
            : null;
    }

    protected override void OnReceive(object message)
    {
        // A node of another cluster may have taken a member's address.
        if (started() is { } node && message is byte[] json && JsonSerializer.Deserialize<Request>(json) is { } request
            && request.Cluster == node.ClusterId && request.Member == node.Name.Name)
        {
            if (request.Successor is null)
            {
                Sender.Tell(JsonSerializer.SerializeToUtf8Bytes(Move(node, request.Move, request.Breaker)));
                return;
            }

            _ = node.TransferLeadershipAsync(new NodeId(request.Successor)).PipeTo(
                Sender,
                success: done => JsonSerializer.SerializeToUtf8Bytes(new Transfer(done.Outcome, done.Leader?.Name, done.Term.Value)));
        }
        else
        {
            Unhandled(message);
        }
    }

    private static BreakerStatus[] Move(ClusterNode node, BreakerMove move, string breaker) => move switch
    {
        BreakerMove.Isolate => [node.Breakers.Isolate(breaker)],
        BreakerMove.Reset => node.Breakers.Reset(breaker) is { } reset ? [reset] : [],
        _ => [.. node.Breakers.Status()],
    };

    private static async Task<T?> AskAsync<T>(ClusterNode node, Request request, CancellationToken cancellation)
        where T : class
    {
        if (node.Peers.AddressOf(new NodeId(request.Member)) is not { } address)
        {
            return null;
        }

        try
        {
            return JsonSerializer.Deserialize<T>(await node.System.ActorSelection($"{address}{node.Scope.PathOf(Name)}")
                .Ask<byte[]>(JsonSerializer.SerializeToUtf8Bytes(request), node.Settings.Requests.Timeout, cancellation));
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private sealed record Request(ulong Cluster, string Member, BreakerMove Move = default, string Breaker = "", string? Successor = null);

    private sealed record Transfer(TransferOutcome Outcome, string? Leader, long Term);
}
