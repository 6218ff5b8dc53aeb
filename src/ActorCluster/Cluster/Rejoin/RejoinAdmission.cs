using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Peers;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Rejoin;

/// <summary>
/// Answers a <see cref="RejoinRequest"/>. It comes by remoting, which only members may use, so it needs no login. A node can replace only
/// the member that has its name and its address, so a removed member does not return with its data. Only a node with an empty folder is
/// added without that, and only if both sides have <c>repair.join-when-empty</c>.
/// </summary>
internal static class RejoinAdmission
{
    public static readonly Question<RejoinRequest, RejoinRequest> Question =
        new("actorcluster-rejoin", TimeSpan.FromSeconds(3)) { IsFromOutside = true };

    public static void Answer(Replica replica) =>
        replica.PeerCalls.Answer(Question, async (request, asker) => await AnswerAsync(replica, request, asker.Address));

    public static async Task<RejoinRequest> AnswerAsync(Replica replica, RejoinRequest request, Address sender)
    {
        await replica.CatchUpAsync(Consistency.Linearizable, CancellationToken.None);
        var self = new MemberInfo(
            new NodeId(request.Name), request.NewId, request.Remoting, request.Client, request.Http, IsToVote: request.IsToVote);
        var mayAdd = request.MayAdd && replica.Settings.Repair.JoinsWhenEmpty;
        var isKnown = replica.Peers.AddressOf(self.Name) == sender;
        var isNew = mayAdd && replica.Members.Find(self.Name) is null
            && HostPort.TryParse(self.Remoting, out var remoting) && MemberAddress.Of(replica.Settings, remoting) == sender;
        var unknown = request with { Problem = $"{replica.Name} knows no member {self.Name} at {self.Remoting}" };
        if (!isKnown && !isNew)
        {
            return unknown;
        }

        if (request is { OldId: 0, IsAddition: false })
        {
            return MemberReplacement.Plan(replica.Members, self, mayAdd) is var (planned, oldId)
                ? request with { Cluster = replica.ClusterId, OldId = oldId, IsAddition = oldId == 0, IsToVote = planned.IsToVote }
                : unknown;
        }

        return request.Cluster == replica.ClusterId
            ? request with { Problem = await ReplaceAsync(replica, new MemberReplacement(self, request.OldId)) }
            : unknown;
    }

    /// <summary>Returns why the replacement is not done; null if it is.</summary>
    private static async Task<string?> ReplaceAsync(Replica replica, MemberReplacement replacement)
    {
        var (name, changes) = (replacement.New.Name, replacement.ChangesIn(replica.Members));
        if (changes.Count == 0)
        {
            return replacement.IsDoneIn(replica.View.CommittedMembers) ? null : $"{name} is being replaced";
        }

        replica.System.Log.Warning("{0} has no usable data, and asks to be a new member: {1}.", name, string.Join(", ", changes));
        foreach (var change in changes)
        {
            if (await replica.ChangeMembersAsync(change, CancellationToken.None) is { Outcome: not ChangeOutcome.Done } answer)
            {
                return $"cannot {change}: {answer.Text}";
            }
        }

        return null;
    }
}
