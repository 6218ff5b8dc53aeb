using ActorCluster.Core;
using ActorCluster.Peers;

namespace ActorCluster.Members;

/// <summary>Transfers leadership from any member. Its application has no login at the leader, which may have no client address.</summary>
internal sealed class RemoteTransfer(IPeerCalls peers, TimeSpan timeout)
{
    private static readonly Question<Request, Response> Question =
        new("actorcluster-control", default) { Flag = nameof(Request.Successor) };

    public static void Answer(PeerCalls calls, MemberControl control) => calls.Answer(Question, async (request, _) =>
    {
        var done = await control.TransferLeadershipAsync(new NodeId(request.Successor));
        return new Response(done.Outcome, done.Leader?.Name, done.Term.Value);
    });

    /// <summary>Asks the leader to hand over to a voter. Null if it does not answer in time.</summary>
    public async Task<TransferAnswer?> AskAsync(NodeId leader, NodeId to)
    {
        var reply = await peers.AskAsync(leader, Question with { Timeout = timeout }, new(to.Name));
        return reply.Value is { } done ? new(done.Outcome, done.Leader is null ? null : new NodeId(done.Leader), new(done.Term)) : null;
    }

    private sealed record Request(string Successor);

    private sealed record Response(TransferOutcome Outcome, string? Leader, long Term);
}
