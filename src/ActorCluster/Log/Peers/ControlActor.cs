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
internal sealed class ControlActor(Func<Replica?> started) : UntypedActor
{
    /// <summary>Applications start actors in the same system, so this is no name that one of theirs may have.</summary>
    public const string Name = "actorcluster-control";

    public static Props Props(Func<Replica?> started) => Akka.Actor.Props.Create(() => new ControlActor(started));

    /// <summary>Lists a member's breakers, or moves one and lists that. Null if the member does not answer in time.</summary>
    public static async Task<BreakerStatus[]?> BreakersAsync(
        Replica replica, NodeId member, BreakerMove move, string breaker, CancellationToken cancellation) => member == replica.Name
        ? Move(replica, move, breaker)
        : await AskAsync<BreakerStatus[]>(replica, new Request(replica.ClusterId, member.Name, move, breaker), cancellation);

    /// <summary>Asks the leader to hand over to a voter. Null if it does not answer in time.</summary>
    public static async Task<TransferAnswer?> TransferAsync(Replica replica, NodeId leader, NodeId to, CancellationToken cancellation)
    {
        if (leader == replica.Name)
        {
            return await replica.Log.TransferLeadershipAsync(to).WaitAsync(cancellation);
        }

        return await AskAsync<Transfer>(replica, new Request(replica.ClusterId, leader.Name, Successor: to.Name), cancellation) is { } done
            ? new TransferAnswer(done.Outcome, done.Leader is null ? null : new NodeId(done.Leader), new(done.Term))
            : null;
    }

    protected override void OnReceive(object message)
    {
        // A node of another cluster may have taken a member's address.
        if (started() is { } replica && message is byte[] json && JsonSerializer.Deserialize<Request>(json) is { } request
            && request.Cluster == replica.ClusterId && request.Member == replica.Name.Name)
        {
            if (request.Successor is null)
            {
                Sender.Tell(JsonSerializer.SerializeToUtf8Bytes(Move(replica, request.Move, request.Breaker)));
                return;
            }

            _ = replica.Log.TransferLeadershipAsync(new NodeId(request.Successor)).PipeTo(
                Sender,
                success: done => JsonSerializer.SerializeToUtf8Bytes(new Transfer(done.Outcome, done.Leader?.Name, done.Term.Value)));
        }
        else
        {
            Unhandled(message);
        }
    }

    private static BreakerStatus[] Move(Replica replica, BreakerMove move, string breaker) => move switch
    {
        BreakerMove.Isolate => [replica.Breakers.Isolate(breaker)],
        BreakerMove.Reset => replica.Breakers.Reset(breaker) is { } reset ? [reset] : [],
        _ => [.. replica.Breakers.Status()],
    };

    private static async Task<T?> AskAsync<T>(Replica replica, Request request, CancellationToken cancellation)
        where T : class
    {
        if (replica.Peers.AddressOf(new NodeId(request.Member)) is not { } address)
        {
            return null;
        }

        try
        {
            return JsonSerializer.Deserialize<T>(await replica.System.ActorSelection($"{address}{replica.Scope.PathOf(Name)}")
                .Ask<byte[]>(JsonSerializer.SerializeToUtf8Bytes(request), replica.Settings.Requests.Timeout, cancellation));
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private sealed record Request(ulong Cluster, string Member, BreakerMove Move = default, string Breaker = "", string? Successor = null);

    private sealed record Transfer(TransferOutcome Outcome, string? Leader, long Term);
}
