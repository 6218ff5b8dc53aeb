using ActorCluster.Core.Sagas;
using FsCheck;
using FsCheck.Fluent;
using Xunit;

namespace ActorCluster.Core.Tests.Sagas;

/// <summary>A runner that always does what is next, with outcomes as they come.</summary>
public class SagaProperties
{
    [Fact]
    public void Every_saga_ends_and_what_was_done_is_kept_or_undone_in_reverse() =>
        Prop.ForAll(Gen.Choose(1, 5).ToArbitrary(), Gen.Choose(0, 9).ListOf(100).ToArbitrary(), (steps, dice) =>
        {
            var store = new SagaStore();
            store.Apply(new StartSaga("s", "d", default, default, [.. Enumerable.Range(0, steps).Select(i => $"step {i}")]), 0);
            List<int> done = [], undone = [];
            var (failed, stuck) = (false, false);
            foreach (var die in dice)
            {
                var saga = store.Ask(new SagaQuery("s")).Result!.Saga;
                if (saga.IsEnded)
                    break;
                var undo = saga.Status != SagaStatus.Running;
                StepOutcome outcome = die switch
                {
                    0 => new StepOutcome.Failed("no"),
                    < 3 => new StepOutcome.Retry("later", 0),
                    _ => new StepOutcome.Succeeded(default),
                };
                (failed, stuck) = (failed || (die == 0 && !undo), stuck || (die == 0 && undo));
                if (die >= 3)
                    (undo ? undone : done).Add(saga.Step);
                Assert.Null(store.Check(new AdvanceSaga("s", saga.Step, saga.Attempt, undo, outcome)));
                store.Apply(new AdvanceSaga("s", saga.Step, saga.Attempt, undo, outcome), 0);
            }

            var end = store.Ask(new SagaQuery("s")).Result!.Saga;
            Assert.Equal(Enumerable.Range(0, done.Count), done);
            Assert.Equal(Enumerable.Reverse(done).Take(undone.Count), undone);
            if (end.IsEnded)
                Assert.Equal(stuck ? SagaStatus.Stuck : failed ? SagaStatus.Compensated : SagaStatus.Completed, end.Status);
            if (end.Status == SagaStatus.Compensated)
                Assert.Equal(done.Count, undone.Count);
            if (end.Status == SagaStatus.Completed)
                Assert.Equal(steps, done.Count);
        }).QuickCheckThrowOnFailure();

    [Fact]
    public void People_can_bring_every_saga_to_its_end_and_each_step_is_undone_once() =>
        Prop.ForAll(Gen.Choose(1, 6).ToArbitrary(), Gen.Choose(0, 5).ListOf(60).ToArbitrary(), (steps, dice) =>
        {
            var start = new StartSaga("s", "d", default, default, [.. Enumerable.Range(0, steps + 1).Select(i => $"step {i}")]);
            var store = new SagaStore();
            store.Apply(start, 0);
            for (var step = 0; step < steps; step++)
                store.Apply(new AdvanceSaga("s", step, 1, false, new StepOutcome.Succeeded(default)), 0);
            store.Apply(new AdvanceSaga("s", steps, 1, false, new StepOutcome.Failed("no")), 0);
            List<int> undone = [];

            // After the dice, each compensation that runs is put off, and each step at which the saga is stuck is undone by hand.
            foreach (var die in dice.Concat(Enumerable.Repeat(0, 3 * (steps + 1))))
            {
                var saga = store.Ask(new SagaQuery("s")).Result!.Saga;
                if (saga.Status == SagaStatus.Compensated)
                    break;
                StepOutcome outcome = (saga.Status, die) switch
                {
                    (SagaStatus.Stuck, 0) => new StepOutcome.Resumed { IsUndone = true },
                    (SagaStatus.Stuck, _) => new StepOutcome.Resumed(),
                    (_, < 2) => new StepOutcome.Failed("no") { IsPutOff = true },
                    (_, 2) => new StepOutcome.Failed("no"),
                    (_, 3) => new StepOutcome.Retry("later", 0),
                    _ => new StepOutcome.Succeeded(default),
                };
                if (outcome is StepOutcome.Succeeded or StepOutcome.Resumed { IsUndone: true })
                    undone.Add(saga.Step);
                var move = new AdvanceSaga("s", saga.Step, saga.Attempt, true, outcome);
                Assert.Null(store.Check(move));
                store.Apply(move, 0);
                Assert.NotNull(store.Check(move));
            }

            Assert.Equal(SagaStatus.Compensated, store.Ask(new SagaQuery("s")).Result!.Saga.Status);
            Assert.Equal(Enumerable.Range(0, steps), undone.Order());
        }).QuickCheckThrowOnFailure();
}
