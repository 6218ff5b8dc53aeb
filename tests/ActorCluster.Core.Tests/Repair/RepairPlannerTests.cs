using ActorCluster.Core.Repair;
using Xunit;
using static ActorCluster.Core.Repair.RepairStep;

namespace ActorCluster.Core.Tests.Repair;

public sealed class RepairPlannerTests
{
    private const long HourMs = 3_600_000;

    [Fact]
    public void A_bad_batch_is_fetched_without_a_copy_of_the_state()
    {
        var world = new RepairWorld { HasBadBatch = true };

        world.Run(5000);

        Assert.Equal([ScrubFiles, FetchBatches, WriteSnapshot, VerifyFiles, ReplaceOlderSnapshot, ScrubJournal], world.Steps);
    }

    [Fact]
    public void A_lost_state_is_rebuilt_from_batches_if_no_member_has_a_whole_one()
    {
        var world = new RepairWorld { PeersHaveState = false };
        world.LoseState();

        world.Run(5000);

        Assert.Equal([RefetchState, LoadSpare, FetchSpareBatches, ReplayLog, ScrubFiles], world.Steps.Take(5));
        Assert.True(world.IsIntact);
    }

    [Fact]
    public void A_replica_without_a_state_waits_for_silent_members_and_stops_if_all_have_its_damage()
    {
        var world = new RepairWorld { PeersHaveState = false, PeersHaveBatches = false };
        world.LoseState();

        world.Run(HourMs, disturb: () => true);
        Assert.False(world.IsStopped);

        world.Run(30_000);
        Assert.True(world.IsStopped);
    }

    [Fact]
    public void A_lone_replica_with_lost_events_writes_one_snapshot_and_still_repairs_its_journal()
    {
        var world = new RepairWorld { IsAlone = true, HasBadBatch = true, HasBadJournal = true };

        world.Run(HourMs);

        Assert.Single(world.Steps, WriteSnapshot);
        Assert.False(world.IsStopped || world.HasBadJournal);
        Assert.Equal("a file", world.Planner.Damage);
    }

    [Fact]
    public void Failing_reads_do_not_shorten_the_back_off_of_a_failing_repair()
    {
        var world = new RepairWorld { HasBadTable = true, PeersHaveState = false };

        while (world.NowMs < HourMs)
        {
            world.Planner.Hear(new DamageReport.Suspected());
            world.Run(1000);
        }

        Assert.InRange(world.Steps.Count(step => step == RefetchState), 10, 20);
    }

    [Fact]
    public void Under_any_seed_each_step_suits_the_state_and_all_damage_is_repaired_once_the_faults_end()
    {
        foreach (var seed in Tier.Seeds(0, Tier.Pick(300, 5000)))
        {
            var failure = Record.Exception(() => Simulate(seed));
            Assert.True(failure is null, $"seed {seed}: {failure}");
        }
    }

    private static void Simulate(int seed)
    {
        var random = new Random(seed);
        var isAutomatic = seed % 10 > 0;
        var world = new RepairWorld(isAutomatic);
        Action[] faults =
        [
            () => world.HasBadBatch = true,
            () => world.HasBadTable = true,
            () => world.HasBadJournal = true,
            () => world.PeersHaveBatches ^= true,
            () => world.PeersHaveState ^= true,
            () => world.Planner.Hear(new DamageReport.Suspected()),
            () => world.Planner.Hear(new DamageReport.StoreDamaged("a table")),
            () => world.Planner.Hear(new DamageReport.JournalDamaged("a segment")),
            world.ReplaceState,
            isAutomatic ? world.LoseState : world.ReplaceState,
        ];
        for (var turn = 0; turn < 40; turn++)
        {
            faults[random.Next(faults.Length)]();
            world.Run(random.Next(8000), () =>
            {
                faults.ElementAtOrDefault(random.Next(8 * faults.Length))?.Invoke();
                return random.Next(8) == 0;
            });
        }

        world.PeersHaveBatches = world.PeersHaveState = true;
        world.Run(HourMs / 4);

        Assert.True(!isAutomatic || world.IsStopped || (world.IsIntact && world.Planner.Damage is null), "damage is left");
    }
}
