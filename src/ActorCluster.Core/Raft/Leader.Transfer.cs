namespace ActorCluster.Core.Raft;

/// <content>Hands its part over (thesis §3.10): to whom it is told, or to the follower whose log is nearest to its own.</content>
public sealed partial class Leader
{
    private Progress? _successor;
    private int _transferTicks;
    private int _flushTicks;
    private Progress? _rather;
    private int _calmTicks;
    private LogIndex _committedBefore;

    /// <inheritdoc/>
    public override NodeId? TransferringTo => _successor?.Peer;

    private bool IsFlushing => _persisted < Log.Last.Index;

    private int TicksUntilTransferDue
    {
        get
        {
            if (_successor is null)
            {
                var calm = _rather is null ? int.MaxValue : Member.Options.CalmTicks - _calmTicks;
                return IsFlushing ? Math.Min(Member.Options.MaxFlushStallTicks - _flushTicks, calm) : calm;
            }

            var heartbeat = Member.Options.HeartbeatTicks;
            return Math.Min(Member.Options.MinElectionTimeoutTicks - _transferTicks, heartbeat - (_transferTicks % heartbeat));
        }
    }

    private protected override Role Transfer(NodeId? to)
    {
        if (_successor is not null)
        {
            return this;
        }

        _successor = to is { } named && Member.Configuration.Voters.Contains(named) ? Find(named) : to is null ? Nearest() : null;
        _transferTicks = 0;
        AskSuccessor();
        return this;
    }

    /// <summary>The follower whose log is nearest to this one, of those that were heard lately.</summary>
    private Progress? Nearest() =>
        _peers.Where(peer => Member.Configuration.Voters.Contains(peer.Peer) && !peer.IsSilent)
            .OrderByDescending(peer => peer.Match.Value).ThenByDescending(peer => Member.Options.PriorityOf(peer.Peer)).FirstOrDefault();

    /// <summary>
    /// Asks again with each heartbeat; gives up after the time in which an election is over. A leader whose disk stalls begins by itself, again and again while it does: the others
    /// hold what it has appended, and can go on without it. Where its flush ends meanwhile this is a hand-over like any other.
    /// </summary>
    private void TransferTick()
    {
        _flushTicks = IsFlushing ? _flushTicks + 1 : 0;
        _calmTicks++;
        var isCalm = _calmTicks >= Member.Options.CalmTicks;
        if (Member.Options.Priorities.Count > 0 && (_calmTicks % Member.Options.HeartbeatTicks == 0 || isCalm))
        {
            LookForRather();
        }

        if (_successor is null)
        {
            isCalm = isCalm && _rather is not null && _calmTicks > 0;
            if (!isCalm && _flushTicks < Member.Options.MaxFlushStallTicks)
            {
                return;
            }

            (_flushTicks, _calmTicks) = (0, 0);
            Transfer(isCalm ? _rather!.Peer : null);
            return;
        }

        _transferTicks++;
        if (_transferTicks >= Member.Options.MinElectionTimeoutTicks)
        {
            _successor = null;
            AdvanceChange();
        }
        else if (_transferTicks % Member.Options.HeartbeatTicks == 0)
        {
            AskSuccessor();
        }
    }

    /// <summary>
    /// A voter that is to lead rather than this member: it gets the part once it has answered all the time and never lacked what was committed a heartbeat before, for so
    /// long that it is surely well. Whoever comes and goes does not move the leadership to and fro.
    /// </summary>
    private void LookForRather()
    {
        var best = _peers.Where(peer => Member.IsRather(peer.Peer) && Member.Configuration.IsVoter(peer.Peer) && !peer.IsSilent && peer.Match >= _committedBefore)
            .MaxBy(peer => Member.Options.PriorityOf(peer.Peer));
        if (best is null || best != _rather)
        {
            _calmTicks = 0;
        }

        (_rather, _committedBefore) = (best, Member.Commit);
    }

    /// <summary>Once the successor holds all of this log it may stand, and wins.</summary>
    private void AskSuccessor()
    {
        if (_successor is not { } peer || peer.Match != Log.Last.Index)
        {
            return;
        }

        _lease.GiveUp();
        Outputs.Send(peer.Peer, new TimeoutNow(Term, Member.Time.Clock.Stamp));
    }
}
