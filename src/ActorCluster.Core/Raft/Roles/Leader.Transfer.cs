using ActorCluster.Core.Raft.Log;

namespace ActorCluster.Core.Raft;

/// <content>Leadership transfer (thesis §3.10), to a named voter or else to the most up-to-date one.</content>
internal sealed partial class Leader
{
    private Progress? _successor;
    private int _transferTicks;
    private int _flushTicks;
    private Progress? _preferredLeader;
    private int _calmTicks;
    private LogIndex _commitAtLastCheck;

    /// <inheritdoc/>
    public override NodeId? TransferringTo => _successor?.Peer;

    private bool IsFlushing => OwnMatch < Log.Last.Index;

    private int TicksUntilTransferDue
    {
        get
        {
            if (_successor is null)
            {
                var calm = _preferredLeader is null ? int.MaxValue : Member.Options.PriorityTransferDelayTicks - _calmTicks;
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

        _successor = to is { } named && Member.Configuration.Voters.Contains(named) ? Find(named) : to is null ? MostUpToDateVoter() : null;
        _transferTicks = 0;
        SendTimeoutNowIfCaughtUp();
        return this;
    }

    /// <summary>The voter with the highest match index among those that have replied recently. Priority breaks ties.</summary>
    private Progress? MostUpToDateVoter() =>
        _peers.Where(peer => Member.Configuration.Voters.Contains(peer.Peer) && !peer.IsSilent)
            .OrderByDescending(peer => peer.Match.Value).ThenByDescending(peer => Member.Options.PriorityOf(peer.Peer)).FirstOrDefault();

    /// <summary>
    /// Advances a leadership transfer by one tick: repeats the request to the successor at each heartbeat, and gives up after the minimum
    /// election timeout. A leader whose disk stalls starts a transfer by itself, and keeps retrying while the stall lasts, because the
    /// followers have its entries and can continue without it. If the flush completes meanwhile, the transfer continues like any other.
    /// </summary>
    private void TransferTick()
    {
        _flushTicks = IsFlushing ? _flushTicks + 1 : 0;
        _calmTicks++;
        var isCalm = _calmTicks >= Member.Options.PriorityTransferDelayTicks;
        if (Member.Options.Priorities.Count > 0 && (_calmTicks % Member.Options.HeartbeatTicks == 0 || isCalm))
        {
            FindPreferredLeader();
        }

        if (_successor is null)
        {
            isCalm = isCalm && _preferredLeader is not null && _calmTicks > 0;
            if (!isCalm && _flushTicks < Member.Options.MaxFlushStallTicks)
            {
                return;
            }

            (_flushTicks, _calmTicks) = (0, 0);
            Transfer(isCalm ? _preferredLeader!.Peer : null);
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
            SendTimeoutNowIfCaughtUp();
        }
    }

    /// <summary>
    /// Looks for a voter with a higher priority than this member. That voter becomes the successor only after it has kept up for
    /// <see cref="RaftOptions.PriorityTransferDelayTicks"/> without a break: it kept replying, and always had the entries that were
    /// committed a heartbeat earlier. The wait keeps an unstable member from moving leadership back and forth.
    /// </summary>
    private void FindPreferredLeader()
    {
        var best = _peers
            .Where(peer => Member.HasHigherPriority(peer.Peer) && Member.Configuration.IsVoter(peer.Peer)
                && !peer.IsSilent && peer.Match >= _commitAtLastCheck)
            .MaxBy(peer => Member.Options.PriorityOf(peer.Peer));
        if (best is null || best != _preferredLeader)
        {
            _calmTicks = 0;
        }

        (_preferredLeader, _commitAtLastCheck) = (best, Member.Commit);
    }

    /// <summary>Tells the successor to start an election once it has the whole log, which it needs to win.</summary>
    private void SendTimeoutNowIfCaughtUp()
    {
        if (_successor is not { } peer || peer.Match != Log.Last.Index)
        {
            return;
        }

        _lease.GiveUp();
        Outputs.Send(peer.Peer, new TimeoutNow(Term, Member.Time.Clock.Stamp));
    }
}
