using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Membership;
using ActorCluster.Members;
using ActorCluster.Peers;
using ActorCluster.Replication.Peers;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Rejoin;

/// <summary>
/// Answers a <see cref="RejoinRequest"/>. It comes by remoting, which only members may use, so it needs no login. A node can replace only
/// the member that has its name and its address, so a removed member does not return with its data. Only a node with an empty folder is
/// added without that, and only if both sides have <c>repair.join-when-empty</c>.
/// In a cluster with logins, it also needs a peer's certificate.
/// </summary>
internal sealed class RejoinAdmission(
    IReplica log,
    ReplicaGroup group,
    NodeView view,
    PeerDirectory peers,
    MemberChanges members,
    NodeSettings settings,
    ILoggingAdapter logger)
{
    public static readonly Question<RejoinRequest, RejoinRequest> Question =
        new("actorcluster-rejoin", TimeSpan.FromSeconds(3)) { IsFromOutside = true };

    public async Task<RejoinRequest> AnswerAsync(RejoinRequest request, Address sender)
    {
        await log.CatchUpAsync(Consistency.Linearizable, CancellationToken.None);
        var self = new MemberInfo(
            new NodeId(request.Name), request.NewId, request.Remoting, request.Client, request.Http, IsToVote: request.IsToVote);
        var isTrusted = settings.Tls.Peers is not null || !view.Auth.Current.State.IsEnabled;
        var mayAdd = request.MayAdd && settings.Repair.JoinsWhenEmpty && isTrusted;
        var isKnown = peers.AddressOf(self.Name) == sender;
        var isNew = mayAdd && group.Members.Find(self.Name) is null
            && HostPort.TryParse(self.Remoting, out var remoting) && MemberAddress.Of(settings, remoting) == sender;
        var advice = request.MayAdd && !isTrusted ? ": with logins and without tls.peers, add it with 'actorcluster member add'" : "";
        var unknown = request with { Problem = $"{group.Self} knows no member {self.Name} at {self.Remoting}{advice}" };
        if (!isKnown && !isNew)
        {
            return unknown;
        }

        if (request is { OldId: 0, IsAddition: false })
        {
            return MemberReplacement.Plan(group.Members, self, mayAdd) is var (planned, oldId)
                ? request with { Cluster = group.ClusterId, OldId = oldId, IsAddition = oldId == 0, IsToVote = planned.IsToVote }
                : unknown;
        }

        return request.Cluster == group.ClusterId
            ? request with { Problem = await ReplaceAsync(new MemberReplacement(self, request.OldId)) }
            : unknown;
    }

    /// <summary>Returns why the replacement is not done; null if it is.</summary>
    private async Task<string?> ReplaceAsync(MemberReplacement replacement)
    {
        var (name, changes) = (replacement.New.Name, replacement.ChangesIn(group.Members));
        if (changes.Count == 0)
        {
            return replacement.IsDoneIn(view.CommittedMembers) ? null : $"{name} is being replaced";
        }

        logger.Warning("{0} has no usable data, and asks to be a new member: {1}.", name, string.Join(", ", changes));
        foreach (var change in changes)
        {
            if (await members.ChangeAsync(change, CancellationToken.None) is { Outcome: not ChangeOutcome.Done } answer)
            {
                return $"cannot {change}: {answer.Text}";
            }
        }

        return null;
    }
}
