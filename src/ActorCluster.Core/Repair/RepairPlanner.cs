using static ActorCluster.Core.Repair.RepairStep;

namespace ActorCluster.Core.Repair;

/// <summary>
/// Decides how a replica's files are checked and repaired. It works in rounds, and tries the cheapest repair first.
/// <code>
/// intact         ScrubFiles ScrubJournal
/// a bad file     ScrubFiles FetchBatches WriteSnapshot VerifyFiles [RefetchState] ReplaceOlderSnapshot ScrubJournal
/// a bad journal  ReplaceJournal
/// a lost state   RefetchState [LoadSpare FetchSpareBatches ReplayLog]
/// </code>
/// Invariants:
/// <list type="number">
/// <item>One step runs at a time.</item>
/// <item>A replica stops only if its state is lost, and no member has a good copy.</item>
/// <item>Without automatic repair, no step changes a file.</item>
/// </list>
/// </summary>
internal sealed class RepairPlanner(bool isAutomatic, long startMs)
{
    private const long FirstScrubAfterMs = 2000;
    private const long MinScrubPauseMs = 10_000;
    private const long FirstRetryMs = 1000;
    private const long LongestRetryMs = 600_000;

    /// <summary>The other members may still repair their own damage.</summary>
    private const long HopelessForMs = 20_000;

    private Condition _state = Condition.Loading;
    private RepairStep? _running;
    private RepairStep? _following;
    private long _roundBeganMs;
    private long _roundEndedMs = startMs;
    private long _pauseMs = FirstScrubAfterMs;
    private int _failedRounds;
    private string? _ofFiles;
    private string? _ofStore;
    private string? _ofJournal;
    private bool _isSuspected;
    private bool _isRoundUrgent;
    private bool _isJournalDue;
    private bool _hasReplayFailed;
    private long? _hopelessSinceMs;

    private enum Condition
    {
        Loading,
        Working,
        Lost,
    }

    /// <summary>The known damage that has left the state working; null if there is none.</summary>
    public string? Damage => _ofFiles ?? _ofStore ?? _ofJournal;

    /// <summary>Whether a round has ended since the replica's start.</summary>
    public bool HasScrubbed { get; private set; }

    /// <summary>Whether a scrub should ignore its rate limit, because a repair waits for it.</summary>
    public bool IsUrgent => _isRoundUrgent || _isSuspected || _isJournalDue || _state == Condition.Lost;

    /// <summary>When the next round begins, unless a report comes first; null while the state loads.</summary>
    public long? DueMs => _state == Condition.Loading
        ? null
        : _roundEndedMs + (_isSuspected && _failedRounds == 0 ? Math.Min(_pauseMs, FirstRetryMs) : _pauseMs);

    /// <summary>Takes a report, also while a step runs.</summary>
    public void Hear(DamageReport report)
    {
        switch (report)
        {
            case DamageReport.Suspected:
                _isSuspected = true;
                break;
            case DamageReport.StoreDamaged(var problem):
                _ofStore = problem;
                _isSuspected = true;
                break;
            case DamageReport.JournalDamaged(var problem):
                _isJournalDue |= isAutomatic && _ofJournal is null;
                _ofJournal = problem;
                break;
            case DamageReport.LossAccepted:
                _isSuspected = true;
                _failedRounds = 0;
                break;
            case DamageReport.StateLost:
                _state = Condition.Lost;
                _pauseMs = FirstRetryMs;
                break;
            case DamageReport.StateLoaded:
                // The snapshots may still name a file that only the recovered state has got rid of.
                _isSuspected |= _state == Condition.Lost;
                _state = Condition.Working;
                _ofFiles = null;
                _ofStore = null;
                _hopelessSinceMs = null;
                _hasReplayFailed = false;
                break;
        }
    }

    /// <summary>The step to perform now, which the caller must <see cref="Complete"/>; null until <see cref="DueMs"/>.</summary>
    public RepairStep? Next(long nowMs)
    {
        if (_running is not null)
        {
            throw new InvalidOperationException($"invariant 1 of the repair planner: {_running} has not ended");
        }

        _running = _following is { } step && SuitsState(step) ? step : BeginRound(nowMs);
        _following = null;
        return _running;
    }

    /// <param name="result">How the running step has ended.</param>
    /// <param name="isAlone">Whether the log has no other member.</param>
    /// <param name="nowMs">A monotonic time.</param>
    public void Complete(StepResult result, bool isAlone, long nowMs)
    {
        var step = _running ?? throw new InvalidOperationException("invariant 1 of the repair planner: no step is running");
        _running = null;
        NoteFindings(step, result);
        _following = _state == Condition.Lost
            ? ContinueRecovery(step, result.Outcome, isAlone, nowMs)
            : ContinueRepair(step, result.Outcome, isAlone);
        _isRoundUrgent |= _following == VerifyFiles;
        if (_following is null)
        {
            EndRound(isAlone, nowMs);
        }
    }

    /// <summary>The state can be lost or replaced between two steps.</summary>
    private bool SuitsState(RepairStep step) => (step is LoadSpare or FetchSpareBatches or ReplayLog or Stop) == (_state == Condition.Lost);

    private RepairStep? BeginRound(long nowMs)
    {
        _roundBeganMs = nowMs;
        if (_isJournalDue && _state == Condition.Working)
        {
            return ReplaceJournal;
        }

        if (DueMs is not { } dueMs || nowMs < dueMs)
        {
            return null;
        }

        _isRoundUrgent = _isSuspected || Damage is not null;
        _isSuspected = false;
        return _state == Condition.Lost ? RefetchState : ScrubFiles;
    }

    private void NoteFindings(RepairStep step, StepResult result)
    {
        var isDone = result.Outcome == StepOutcome.Done;
        switch (step)
        {
            case ScrubFiles or VerifyFiles when isDone:
                _ofFiles = result.Damage;
                break;
            case ScrubJournal when isDone:
                _ofJournal = result.Damage;
                break;
            case ReplaceJournal:
                _isJournalDue = false;
                _ofJournal = isDone ? null : _ofJournal;
                break;
        }
    }

    private RepairStep? ContinueRepair(RepairStep step, StepOutcome outcome, bool isAlone) => step switch
    {
        _ when !isAutomatic => null,
        ScrubFiles or VerifyFiles when outcome != StepOutcome.Done => null,
        ScrubFiles when _ofFiles is not null => FetchBatches,
        ScrubFiles or FetchBatches when _ofStore is not null && !isAlone => RefetchState,

        // The first round's snapshot has saved the state, so that no restart replays entries that have read the lost events.
        FetchBatches when isAlone && outcome == StepOutcome.NoGoodCopy && _failedRounds > 0 => ScrubJournal,
        FetchBatches => WriteSnapshot,
        WriteSnapshot => VerifyFiles,
        VerifyFiles when _ofFiles is null => ReplaceOlderSnapshot,
        VerifyFiles when !isAlone => RefetchState,
        RefetchState when outcome == StepOutcome.Done => ReplaceOlderSnapshot,

        // Rules may have gone on without the events. A member that is added later must not apply those entries with them.
        ReplaceOlderSnapshot when isAlone => ReplaceJournal,
        ScrubFiles or VerifyFiles or RefetchState or ReplaceOlderSnapshot => ScrubJournal,
        ScrubJournal when _ofJournal is not null => ReplaceJournal,
        _ => null,
    };

    private RepairStep? ContinueRecovery(RepairStep step, StepOutcome outcome, bool isAlone, long nowMs)
    {
        switch (step, outcome)
        {
            case (RefetchState, not StepOutcome.Done):
                _hopelessSinceMs = outcome == StepOutcome.NoGoodCopy ? _hopelessSinceMs ?? nowMs : null;
                return LoadSpare;
            case (LoadSpare, StepOutcome.Done):
                return FetchSpareBatches;
            case (FetchSpareBatches, StepOutcome.Done) when !_hasReplayFailed:
                return ReplayLog;
            case (FetchSpareBatches, StepOutcome.Partial):
                _hopelessSinceMs = null;
                return null;
            case (ReplayLog, StepOutcome.NoGoodCopy):
                // The next round loads the spare state again, but only to serve the other members.
                _hasReplayFailed = true;
                return null;
            case (LoadSpare or FetchSpareBatches or ReplayLog, _) when _hopelessSinceMs is { } sinceMs:
                return isAlone || nowMs - sinceMs > HopelessForMs ? Stop : null;
            default:
                return null;
        }
    }

    private void EndRound(bool isAlone, long nowMs)
    {
        HasScrubbed = true;
        _roundEndedMs = nowMs;
        _isRoundUrgent = false;
        _failedRounds = Damage is null ? 0 : _failedRounds + 1;

        // A scrub runs for at most a tenth of the time. A lone member keeps that pace after failures, to notice a file that is put back.
        var scrubPauseMs = Math.Max(MinScrubPauseMs, 10 * (nowMs - _roundBeganMs));
        var retryMs = Math.Min(FirstRetryMs << Math.Clamp(_failedRounds - 1, 0, 10), isAlone ? scrubPauseMs : LongestRetryMs);
        _pauseMs = _state == Condition.Lost ? FirstRetryMs
            : _failedRounds > 0 ? retryMs
            : scrubPauseMs;
    }
}
