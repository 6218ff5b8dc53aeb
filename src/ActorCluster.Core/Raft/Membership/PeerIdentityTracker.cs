namespace ActorCluster.Core.Raft.Membership;

/// <summary>
/// Tracks the peer starts that this member has seen, and which of them are on disk. A peer's votes and acknowledgements count only once its
/// current start is on disk. Otherwise this member could forget the start in a crash and then accept an older copy of the peer's data. A
/// peer's requests are handled at once, because any promise that this member makes in reply waits for the disk anyway.
/// </summary>
/// <param name="knownPeers">The peer starts in the journal, including those that are not yet on disk.</param>
/// <param name="disk">Which journal writes are on disk.</param>
internal sealed class PeerIdentityTracker(KnownPeers knownPeers, DiskProgress disk)
{
    private readonly Dictionary<ulong, long> _writeOfLatestStart = [];
    private readonly HashSet<NodeId> _peersInOtherCluster = [];

    public KnownPeers All => knownPeers;

    /// <summary>Records a new start of a peer, and returns the event to write to the journal.</summary>
    public JournalEvent.PeerStarted RecordStart(NodeId name, in MemberIdentity identity)
    {
        var started = new JournalEvent.PeerStarted(name, identity.MemberId, identity.DataId, identity.Boot);
        knownPeers.Apply(started);
        _writeOfLatestStart[identity.MemberId] = disk.IssuedWrites + 1;
        return started;
    }

    /// <summary>Whether this peer's latest start is not yet on disk.</summary>
    public bool IsUnwritten(ulong memberId) => _writeOfLatestStart.GetValueOrDefault(memberId) > disk.ConfirmedWrites;

    /// <summary>
    /// Records that a peer reports a different cluster ID. Returns true if the members that have not done so are no longer a quorum, which
    /// means that this member is the one in the wrong cluster.
    /// </summary>
    public bool RecordClusterMismatch(NodeId peer, Configuration configuration)
    {
        _peersInOtherCluster.Add(peer);
        return !configuration.IsQuorum(node => !_peersInOtherCluster.Contains(node));
    }

    /// <summary>Records a message from a member of the same cluster.</summary>
    public void Heard(NodeId peer)
    {
        if (_peersInOtherCluster.Count > 0)
        {
            _peersInOtherCluster.Remove(peer);
        }
    }
}
