using ActorCluster.Core.Raft;

namespace ActorCluster.Core.Paxos;

/// <summary>
/// Follows the members. Before a proposer proposes anything in an era it has a majority of the voters of every era enter it, and learns
/// from them which eras there are. From then on nothing can be chosen in an earlier one.
/// </summary>
/// <param name="options">The measures.</param>
/// <param name="outbox">Takes the messages.</param>
/// <param name="proposals">They are suspended while it is closed.</param>
/// <param name="relocation">Goes on whenever it opens.</param>
/// <param name="opened">Is called when it opens.</param>
internal sealed class EraGate(PaxosOptions options, ProposerOutbox outbox, Proposals proposals, Relocation relocation, Action opened)
{
    private readonly HashSet<Voter> _entered = [];
    private readonly HashSet<Voter> _settledBy = [];
    private readonly List<Era> _log = [];
    private Floor _floor = Floor.None;
    private Stage _stage;
    private long _due;

    private enum Stage
    {
        /// <summary>Nobody has asked for anything, or no member is known.</summary>
        Closed,

        /// <summary>A majority is asked for the eras that there are.</summary>
        Asking,

        /// <summary>The voters are told to enter the last one.</summary>
        Entering,

        /// <summary>Registers can be read and written.</summary>
        Open,
    }

    /// <summary>The eras that count.</summary>
    public Eras Eras { get; private set; } = Eras.None;

    /// <summary>Whether registers can be read and written.</summary>
    public bool IsOpen => _stage == Stage.Open;

    public bool IsSettledForAll => Eras.IsSettled && Eras.Current!.IsQuorum(_settledBy);

    /// <summary>Whether the log has named members.</summary>
    public bool HasMembers => Own is not null;

    /// <summary>The last era that the log names.</summary>
    private Era? Own => _log.Count == 0 ? null : _log[^1];

    /// <summary>Whether the log has voters that the last era does not have.</summary>
    private bool IsBehind =>
        Own is { } own && (Eras.Current is not { } current || (own.Index > current.Index && !own.HasSameVoters(current)));

    /// <summary>The log has committed a configuration.</summary>
    public void Configure(Era era)
    {
        if (Own?.HasSameVoters(era) == true)
        {
            return;
        }

        _log.RemoveAll(known => known.Index < Eras.Settled);
        _log.Add(era);
        if (IsBehind)
        {
            relocation.Reopen();
        }

        // The voter that it waits for may be the one that was removed.
        if (_stage == Stage.Asking || (_stage == Stage.Entering && IsBehind))
        {
            _stage = Stage.Closed;
        }

        if (_stage != Stage.Closed || proposals.Active > 0 || relocation.IsWanted)
        {
            Open();
        }
    }

    /// <summary>Sees to it that proposals can be made in the last era.</summary>
    public void Open()
    {
        if (Own is null || (_stage == Stage.Open && !IsBehind))
        {
            relocation.Advance(this);
            return;
        }

        if (_stage is Stage.Asking or Stage.Entering)
        {
            return;
        }

        Close();
        _stage = Stage.Asking;
        AskForEras();
    }

    /// <summary>A voter says that the earlier eras count no more.</summary>
    public void Settle(Floor floor)
    {
        _floor = _floor.Raise(floor.Ballot, floor.Version);
        if (!Eras.IsSettled)
        {
            Eras = Eras.SettledAt(Eras.Index);
        }
    }

    /// <summary>A voter says which eras it knows.</summary>
    public void Take(Voter from, Entered entered)
    {
        var (before, heard) = (Eras, entered.Eras);
        _floor = _floor.Raise(entered.Floor.Ballot, entered.Floor.Version);
        Eras = Eras.Merge(heard);
        if (Eras.Index != before.Index)
        {
            _settledBy.Clear();
            relocation.Reopen();
        }

        if (before.Settled == LogIndex.Zero && Eras.Settled > LogIndex.Zero && !Eras.IsSettled)
        {
            // There are registers after all.
            relocation.Reopen();
        }

        if (heard.IsSettled && heard.Index == Eras.Index)
        {
            _settledBy.Add(from);
        }

        switch (_stage)
        {
            case Stage.Closed:
                break;
            case Stage.Asking:
                _entered.Add(from);
                if (Own!.IsQuorum(_entered))
                {
                    EnterLast();
                }

                break;
            case Stage.Entering or Stage.Open when Eras.All.Any(era => before.All.All(known => known.Index != era.Index)):
                Close();
                EnterLast();
                break;
            case Stage.Entering or Stage.Open when heard.Index < Eras.Index:
                outbox.Send([from], new Enter(Eras) { Floor = _floor });
                break;
            case Stage.Entering when Eras.IsSettled && !before.IsSettled:
                _entered.Add(from);
                AskForEras();
                break;
            default:
                _entered.Add(from);
                OpenIfEntered();
                break;
        }
    }

    /// <summary>What was asked now is not asked again before its time.</summary>
    public void WaitForAnswers() => _due = outbox.Now + options.ResendTicks;

    /// <summary>Asks again where there was no answer.</summary>
    public void Tick()
    {
        if (outbox.Now < _due)
        {
            return;
        }

        WaitForAnswers();
        if (_stage == Stage.Entering && Eras.Settled == LogIndex.Zero && Eras.Current!.IsQuorum(_entered))
        {
            // The first use waits for all voters. A dead one can be removed as before that use: a majority knows of no register.
            relocation.End();
        }

        if (_stage is Stage.Asking or Stage.Entering)
        {
            AskForEras();
        }
        else if (_stage == Stage.Open && relocation.IsUnderWay)
        {
            relocation.Repeat(this);
        }
        else if (_stage == Stage.Open && !IsSettledForAll && proposals.Active > 0)
        {
            // Another proposer may have settled it.
            outbox.Send(Eras.Voters, new Enter(Eras) { Floor = _floor });
        }
        else if (relocation.IsWanted && !relocation.IsDone)
        {
            Open();
        }
    }

    private void AskForEras()
    {
        WaitForAnswers();
        if (_stage == Stage.Asking)
        {
            outbox.Send(Own!.Voters.Except(_entered), new Enter(Eras.None));
        }
        else
        {
            outbox.Send(Eras.Voters.Except(Eras.IsSettled ? _settledBy : _entered), new Enter(Eras) { Floor = _floor });
        }
    }

    /// <summary>What is under way begins again with phase 1 once it is open again.</summary>
    private void Close()
    {
        _entered.Clear();
        relocation.Abandon();
        proposals.Suspend();
    }

    private void EnterLast()
    {
        if (Eras.Current is null && proposals.Active == 0)
        {
            // A majority has never heard of a register.
            _stage = Stage.Closed;
            relocation.End();
            _entered.Clear();
            return;
        }

        if (IsBehind)
        {
            var later = _log.Where(era => era.Index > Eras.Index).ToList();
            Eras = later.Aggregate(Eras, (eras, era) => eras.Current?.HasSameVoters(era) == true ? eras : eras.With(era));
            _settledBy.Clear();
        }

        _stage = Stage.Entering;
        _entered.Clear();
        if (Eras.IsSettled)
        {
            _entered.UnionWith(_settledBy);
        }

        AskForEras();
        OpenIfEntered();
    }

    private void OpenIfEntered()
    {
        if (_stage == Stage.Open)
        {
            relocation.Advance(this);
            return;
        }

        if (Eras.Settled == LogIndex.Zero)
        {
            // None of them knows that registers were ever open: there is none yet.
            var current = Eras.Current!;
            if (current.HasFoundersOnly ? current.IsQuorum(_entered) : current.IsAll(_entered))
            {
                Eras = Eras.SettledAt(Eras.Index);
                AskForEras();
            }

            return;
        }

        if (Eras.IsSettled ? !IsSettledForAll : !Eras.IsCovered(_entered))
        {
            return;
        }

        _stage = Stage.Open;
        opened();
        relocation.Advance(this);
    }
}
