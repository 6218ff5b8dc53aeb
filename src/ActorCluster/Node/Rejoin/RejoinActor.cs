using System.Text.Json;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Replication;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Rejoin;

/// <summary>
/// Answers a <see cref="RejoinRequest"/>. It comes by remoting, which only members may use, so it needs no login. A node can replace only
/// the member that has its name and its address, so a removed member does not return by itself.
/// </summary>
internal sealed class RejoinActor(Func<ClusterNode?> started) : UntypedActor
{
    public const string Name = "actorcluster-rejoin";

    public static Props Props(Func<ClusterNode?> started) => Akka.Actor.Props.Create(() => new RejoinActor(started));

    protected override void OnReceive(object message)
    {
        if (started() is { } node && message is byte[] json && JsonSerializer.Deserialize<RejoinRequest>(json) is { } request)
        {
            AnswerAsync(node, request with { Problem = null }, Sender.Path.Address).PipeTo(
                Sender,
                success: reply => JsonSerializer.SerializeToUtf8Bytes(reply),
                failure: cause => JsonSerializer.SerializeToUtf8Bytes(request with { Problem = cause.GetBaseException().Message }));
        }
        else
        {
            Unhandled(message);
        }
    }

    internal static async Task<RejoinRequest> AnswerAsync(ClusterNode node, RejoinRequest request, Address sender)
    {
        await node.CatchUpAsync(Consistency.Linearizable, CancellationToken.None);
        var (name, members) = (new NodeId(request.Name), node.Members);
        var member = members.Find(name);
        if (node.Peers.AddressOf(name) != sender || (request.OldId == 0 ? member is null : request.Cluster != node.ClusterId))
        {
            return request with { Problem = $"{node.Name} knows no member {name} at {request.Remoting}" };
        }

        if (request.OldId == 0)
        {
            return request with { Cluster = node.ClusterId, OldId = member!.Id, IsToVote = members.IsVoter(name) || member.IsToVote };
        }

        if (member is not null && member.Id != request.OldId)
        {
            var isDone = node.View.CommittedMembers.Find(name)?.Id == request.NewId;
            return request with { Problem = isDone ? null : $"{name} is being replaced" };
        }

        node.System.Log.Warning("{0} has a damaged journal, and is replaced with a new member of that name.", name);
        var replacement = new MemberInfo(name, request.NewId, request.Remoting, request.Client, request.Http, IsToVote: request.IsToVote);
        var problem = member is null ? null : await ChangeAsync(node, new ConfigurationChange.Remove(name));
        problem ??= await ChangeAsync(node, new ConfigurationChange.AddLearner(replacement));
        return request with { Problem = problem };
    }

    private static async Task<string?> ChangeAsync(ClusterNode node, ConfigurationChange change) =>
        await node.ChangeMembersAsync(change, CancellationToken.None) is { Outcome: not ChangeOutcome.Done } answer
            ? $"cannot {change}: {answer.Text}"
            : null;
}
