using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit;
using Xunit;

namespace ActorCluster.Tests.Runtime;

public sealed class SleepingSchedulerSpec() : PatientTestKit(ConfigurationFactory.ParseString(
    "akka.scheduler.implementation = \"ActorCluster.SleepingScheduler, ActorCluster\""))
{
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Later = TimeSpan.FromMilliseconds(60);
    private static readonly TimeSpan Never = TimeSpan.FromDays(40);

    /// <summary>A machine that has slept shows it only in its own clocks.</summary>
    [Fact]
    public void Leases_of_reads_watch_the_clock_of_the_machine_and_not_the_time_of_the_cluster()
    {
        var tracker = new StalenessTracker(Sys.Scheduler, TimeSpan.FromSeconds(1), new(10, 50));
        var (clock, leader) = (ClusterClock.Of(Sys.Scheduler), new Core.NodeId("n2"));
        tracker.Look();
        clock.Hear(leader, clock.MachineUnixMs + 7_200_000);
        clock.Follow(leader);

        Assert.True(Sys.Scheduler.Now > DateTimeOffset.UtcNow.AddHours(1));
        Assert.True(tracker.Look().IsSteady);
    }

    [Fact]
    public void Timers_fire_in_the_order_of_their_times_and_never_early()
    {
        var begun = Sys.Scheduler.HighResMonotonicClock;
        Sys.Scheduler.ScheduleTellOnce(Never, TestActor, "never", TestActor);
        Sys.Scheduler.Advanced.ScheduleOnce(TimeSpan.Zero, () => TestActor.Tell("now"));
        Sys.Scheduler.ScheduleTellOnce(Soon, TestActor, "soon", TestActor);
        Sys.Scheduler.ScheduleTellOnce(Later, TestActor, "later", TestActor);

        ExpectMsg("now");
        ExpectMsg("soon");
        Assert.True(Sys.Scheduler.HighResMonotonicClock - begun >= Soon);
        ExpectMsg("later");
        Assert.True(Sys.Scheduler.HighResMonotonicClock - begun >= Later);
    }

    [Fact]
    public void Cancelled_timers_do_not_stay_in_memory_until_they_are_due()
    {
        Sys.Scheduler.ScheduleTellOnce(Never / 2, TestActor, "first in line", TestActor);
        var messages = Enumerable.Range(0, 10_000).Select(_ =>
        {
            var message = new object();
            Sys.Scheduler.ScheduleTellOnceCancelable(Never, TestActor, message, TestActor).Cancel();
            return new WeakReference(message);
        }).ToList();
        GC.Collect();

        Assert.InRange(messages.Count(message => message.IsAlive), 0, 2000);
    }

    [Fact]
    public void Repeated_timers_fire_until_they_are_cancelled()
    {
        var cancelable = Sys.Scheduler.ScheduleTellRepeatedlyCancelable(TimeSpan.Zero, Soon, TestActor, "again", TestActor);
        ExpectMsg("again");
        ExpectMsg("again");
        ExpectMsg("again");

        cancelable.Cancel();
        Sys.Scheduler.ScheduleTellOnce(Later, TestActor, "end", TestActor);
        FishForMessage<string>(message => message == "end");
        Sys.Scheduler.ScheduleTellOnce(Later, TestActor, "nothing between", TestActor);
        ExpectMsg("nothing between");
    }

    [Fact]
    public void Timers_that_fail_are_logged_and_the_others_go_on()
    {
        EventFilter.Exception<InvalidOperationException>().ExpectOne(() =>
            Sys.Scheduler.Advanced.ScheduleOnce(TimeSpan.Zero, () => throw new InvalidOperationException("a mistake")));

        Sys.Scheduler.ScheduleTellOnce(Soon, TestActor, "next", TestActor);
        ExpectMsg("next");
    }

    [Fact]
    public async Task Waits_end_with_the_actor_system()
    {
        var wait = Task.Delay(Never, new SchedulerTime(Sys.Scheduler));
        var scheduler = Sys.Scheduler;
        await Sys.Terminate();

        await wait.WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Throws<SchedulerException>(() => scheduler.Advanced.ScheduleOnce(Soon, () => { }));
    }
}
