using ActorCluster.Core.Raft.Log;

namespace ActorCluster.Core.Raft;

/// <content>The leader's checks of its members' data.</content>
internal sealed partial class Leader
{
    private protected override void Restarted(NodeId peer) => Find(peer)?.Restarted();

    /// <summary>
    /// Whether a peer's log lacks entries that the peer acknowledged to this leader before a restart. If so, the peer runs on an older copy
    /// of its data: the leader no longer counts its replies and sends it a refusal. For example, n2 acknowledges everything through index
    /// 9, restarts, and then rejects entry 7 because it lacks entry 6.
    /// </summary>
    private bool HasLost(Progress peer, AppendReply reply)
    {
        // A reply to a request of an earlier term has a match index of zero, which says nothing about the log.
        if (!reply.Accepted && reply.Match > LogIndex.Zero && reply.Match <= peer.MatchBeforeRestart)
        {
            peer.HasLostEntries = true;
        }

        if (peer.HasLostEntries)
        {
            Refuse(peer.Peer, RefusalReason.LostEntries, Member.SenderIdentity);
        }

        return peer.HasLostEntries;
    }

    /// <summary>
    /// Adds the learner's data ID to a promotion that has none, so that the vote is tied to the data with which the learner caught up.
    /// </summary>
    private ConfigurationChange WithDataId(ConfigurationChange change) =>
        change is ConfigurationChange.Promote { DataId: var data } promote && data == Guid.Empty
        && Member.Configuration.Find(promote.Name) is { } learner
            ? promote with { DataId = Member.Identities.All.DataOf(learner.Id) }
            : change;
}
