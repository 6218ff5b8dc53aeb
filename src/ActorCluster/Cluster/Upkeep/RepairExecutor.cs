using ActorCluster.Background;
using ActorCluster.Core.Repair;
using ActorCluster.Settings;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>The parts that do the work of the steps. None of them decides which step follows.</summary>
internal sealed record RepairTools(FileRepair Files, JournalScrub Journal, StateRefetch Refetch, StateRebuild Rebuild);

/// <summary>Gives the <see cref="RepairPlanner"/> a replica's reports, and performs the steps that it orders.</summary>
internal sealed class RepairExecutor(
    RepairTools tools,
    NodeView view,
    LogMaintenance maintenance,
    MemberControl control,
    NodeFault fault,
    RepairSettings settings,
    TimeProvider time,
    ILoggingAdapter logger)
{
    private readonly Lock _gate = new();
    private readonly RepairPlanner _planner = new(settings.IsAutomatic, time.NowMs);
    private readonly StateDamage.RepairWriter _shown = new(view.Damage);

    /// <inheritdoc cref="RepairPlanner.HasScrubbed"/>
    public bool HasScrubbed => Ask(planner => planner.HasScrubbed);

    public void Start(BackgroundRunner runner)
    {
        var task = runner.Add(new("the repair of files", TaskRole.Replica, RunAsync) { ChangesFiles = true });
        view.Damage.Reported += report =>
        {
            Tell(planner => planner.Hear(report));
            task.Wake();
        };
    }

    private static StepResult DoneIf(bool isDone) => new(isDone ? StepOutcome.Done : StepOutcome.Failed);

    private async Task<NextRun> RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested && Ask(planner => planner.Next(time.NowMs)) is { } step)
        {
            var result = new StepResult(StepOutcome.Failed);
            try
            {
                result = await PerformAsync(step, stopping);
            }
            finally
            {
                Tell(planner => planner.Complete(result, view.IsAlone, time.NowMs));
            }
        }

        var leftMs = Ask(planner => planner.DueMs) - time.NowMs;
        return leftMs is null ? NextRun.WhenWoken : NextRun.After(TimeSpan.FromMilliseconds(Math.Max(1, leftMs.Value)));
    }

    private async Task<StepResult> PerformAsync(RepairStep step, CancellationToken stopping)
    {
        if (view.Damage.Fatal is null)
        {
            tools.Rebuild.Unload();
        }
        else if (step == RepairStep.RefetchState && view.Member.LeaderRules is not null)
        {
            control.RequestTransfer();
        }

        return step switch
        {
            RepairStep.ScrubFiles or RepairStep.VerifyFiles =>
                new(StepOutcome.Done, await tools.Files.ScrubAsync(view.Member.Snapshot, PaceAsync)),
            RepairStep.FetchBatches => new(await tools.Files.FetchAsync(stopping)),
            RepairStep.WriteSnapshot or RepairStep.ReplaceOlderSnapshot => DoneIf(await maintenance.SnapshotAsync()),
            RepairStep.RefetchState => new(await tools.Refetch.RunAsync(stopping)),
            RepairStep.ScrubJournal => new(StepOutcome.Done, await tools.Journal.FindDamageAsync(PaceAsync)),
            RepairStep.ReplaceJournal => DoneIf(await tools.Journal.ReplaceAsync()),
            RepairStep.LoadSpare => DoneIf(await tools.Rebuild.LoadAsync()),
            RepairStep.FetchSpareBatches => new(await tools.Rebuild.FetchAsync(stopping)),
            RepairStep.ReplayLog => new(await tools.Rebuild.ReplayAsync(stopping)),
            RepairStep.Stop => Stop(),
            _ => throw new ArgumentOutOfRangeException(nameof(step), step, "not a step of a repair"),
        };

        Task PaceAsync(int bytes) =>
            time.DelayAsync(Ask(planner => planner.IsUrgent) ? 0 : (int)(1000L * bytes / settings.ScrubBytesPerSecond), stopping);
    }

    private StepResult Stop()
    {
        fault.Report($"{view.Damage.Problem}, and no other member has a good copy: restore a backup", null, NodeFailureKind.Damaged);
        return new(StepOutcome.Done);
    }

    private T Ask<T>(Func<RepairPlanner, T> ask)
    {
        using var locked = _gate.EnterScope();
        return ask(_planner);
    }

    private void Tell(Action<RepairPlanner> tell)
    {
        using var locked = _gate.EnterScope();
        var before = _planner.Damage;
        tell(_planner);
        _shown.Show(_planner.Damage);
        if (before is not null && _planner.Damage is null)
        {
            logger.Warning("Repaired: {0}.", before);
        }
    }
}
