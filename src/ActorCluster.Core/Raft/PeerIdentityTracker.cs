namespace ActorCluster.Core.Raft;

/// <summary>
/// Whom a member has met, with what of it is on disk already. No vote and no acknowledgement that a peer gives at a start counts before that start is on disk: otherwise a crash
/// would let this member forget it, and take a copy of the peer's data for the right ones. What a peer asks is heard at once; what this member promises waits for the
/// disk anyway.
/// </summary>
/// <param name="knownPeers">What the journal says, and what is put out for it.</param>
internal sealed class PeerIdentityTracker(KnownPeers knownPeers)
{
    private readonly HashSet<ulong> _unwritten = [];
    private readonly HashSet<NodeId> _strangers = [];
    private long _putOut;
    private long _flushed;
    private long _lastMet;

    public KnownPeers All => knownPeers;

    /// <summary>A peer is met at another start than before; the event is for the journal.</summary>
    public JournalEvent.PeerStarted Meet(NodeId name, in MemberIdentity identity)
    {
        var started = new JournalEvent.PeerStarted(name, identity.MemberId, identity.DataId, identity.Boot);
        knownPeers.Apply(started);
        _unwritten.Add(identity.MemberId);
        _lastMet = _putOut + 1;
        return started;
    }

    /// <summary>Whether that a member has started still waits for the disk.</summary>
    public bool IsUnwritten(ulong memberId) => _unwritten.Count > 0 && _unwritten.Contains(memberId);

    /// <summary>A step has put something out for the journal.</summary>
    public void PutOut() => _putOut++;

    /// <summary>The oldest of what was put out is on disk.</summary>
    public void Flushed()
    {
        if (++_flushed >= _lastMet)
        {
            _unwritten.Clear();
        }
    }

    /// <summary>A member calls this one's cluster another. True where so many do that the others are no quorum: then it is this member that is in the wrong place.</summary>
    public bool IsStrangerTo(NodeId peer, Configuration configuration)
    {
        _strangers.Add(peer);
        return !configuration.IsQuorum(node => !_strangers.Contains(node));
    }

    /// <summary>A member of this one's own cluster was heard.</summary>
    public void Heard(NodeId peer)
    {
        if (_strangers.Count > 0)
        {
            _strangers.Remove(peer);
        }
    }
}
