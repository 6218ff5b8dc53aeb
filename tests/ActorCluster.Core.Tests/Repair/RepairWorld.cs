using ActorCluster.Core.Repair;
using Xunit;

namespace ActorCluster.Core.Tests.Repair;

/// <summary>A model of one replica's files and peers, which performs a planner's steps and checks that each makes sense.</summary>
internal sealed class RepairWorld
{
    private readonly bool _isAutomatic;
    private bool _isSpareLoaded;
    private bool _snapshotNamesBadFile;
    private long _peersLastUsefulMs;

    public RepairWorld(bool isAutomatic = true)
    {
        _isAutomatic = isAutomatic;
        Planner = new(isAutomatic, startMs: 0);
        Planner.Hear(new DamageReport.StateLoaded());
    }

    public RepairPlanner Planner { get; }

    public List<RepairStep> Steps { get; } = [];

    public long NowMs { get; private set; }

    public bool IsAlone { get; init; }

    public bool PeersHaveBatches { get; set; } = true;

    public bool PeersHaveState { get; set; } = true;

    public bool HasBadBatch { get; set; }

    public bool HasBadTable { get; set; }

    public bool HasBadJournal { get; set; }

    public bool IsStateLost { get; private set; }

    public bool IsStopped { get; private set; }

    public bool IsIntact => !(HasBadBatch || HasBadTable || HasBadJournal || IsStateLost || _snapshotNamesBadFile);

    public void LoseState()
    {
        HasBadBatch = true;
        IsStateLost = true;
        Planner.Hear(new DamageReport.StateLost());
    }

    /// <summary>The leader's snapshot does this too.</summary>
    public void ReplaceState()
    {
        HasBadBatch = HasBadTable = _snapshotNamesBadFile = false;
        Install();
    }

    /// <param name="durationMs">How long the world runs.</param>
    /// <param name="disturb">Runs during each step, and returns whether the step fails.</param>
    public void Run(long durationMs, Func<bool>? disturb = null)
    {
        for (var endMs = NowMs + durationMs; NowMs < endMs && !IsStopped;)
        {
            if (Planner.Next(NowMs) is not { } step)
            {
                Assert.True(Planner.DueMs > NowMs, "the planner waits although a round is due");
                NowMs = Math.Min(endMs, Planner.DueMs.Value);
                continue;
            }

            Check(step);
            Steps.Add(step);
            NowMs += 10;
            var result = step != RepairStep.Stop && disturb?.Invoke() == true ? new(StepOutcome.Failed) : Perform(step);
            _peersLastUsefulMs = step == RepairStep.RefetchState && result.Outcome != StepOutcome.NoGoodCopy ? NowMs : _peersLastUsefulMs;
            Planner.Complete(result, IsAlone, NowMs);
        }
    }

    private void Check(RepairStep step)
    {
        Assert.True(_isAutomatic || step == RepairStep.ScrubFiles, $"{step} without automatic repair");
        var needsLostState = step is RepairStep.LoadSpare or RepairStep.FetchSpareBatches or RepairStep.ReplayLog or RepairStep.Stop;
        Assert.True(step == RepairStep.RefetchState || needsLostState == IsStateLost, $"{step} does not suit the state");
        _isSpareLoaded &= IsStateLost;
        Assert.True(_isSpareLoaded || step is not (RepairStep.FetchSpareBatches or RepairStep.ReplayLog), $"{step} without a spare");
        Assert.True(step != RepairStep.Stop || IsAlone || NowMs - _peersLastUsefulMs > 20_000, "stopped although a peer might help");
    }

    private StepResult Perform(RepairStep step)
    {
        switch (step)
        {
            case RepairStep.ScrubFiles or RepairStep.VerifyFiles:
                return new(StepOutcome.Done, HasBadBatch || HasBadTable || _snapshotNamesBadFile ? "a file" : null);
            case RepairStep.ScrubJournal:
                return new(StepOutcome.Done, HasBadJournal ? "a segment" : null);
            case RepairStep.FetchBatches or RepairStep.FetchSpareBatches when HasBadBatch && (IsAlone || !PeersHaveBatches):
            case RepairStep.RefetchState when IsAlone || !PeersHaveState:
                return new(StepOutcome.NoGoodCopy);
            case RepairStep.FetchBatches or RepairStep.FetchSpareBatches:
                _snapshotNamesBadFile |= HasBadBatch;
                HasBadBatch = false;
                return new(HasBadTable ? StepOutcome.Failed : StepOutcome.Done);
            case RepairStep.WriteSnapshot or RepairStep.ReplaceOlderSnapshot:
                _snapshotNamesBadFile = false;
                break;
            case RepairStep.RefetchState:
                ReplaceState();
                break;
            case RepairStep.ReplaceJournal:
                HasBadJournal = false;
                break;
            case RepairStep.LoadSpare:
                _isSpareLoaded = true;
                break;
            case RepairStep.ReplayLog:
                _isSpareLoaded = false;
                Install();
                break;
            case RepairStep.Stop:
                IsStopped = true;
                break;
        }

        return new(StepOutcome.Done);
    }

    private void Install()
    {
        IsStateLost = false;
        Planner.Hear(new DamageReport.StateLoaded());
    }
}
