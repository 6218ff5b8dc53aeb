using ActorCluster.Background;
using ActorCluster.Core.Raft;
using ActorCluster.Machine;
using ActorCluster.Tests.Seeded;
using Akka.Actor;
using Akka.Event;
using Xunit;

namespace ActorCluster.Tests.Background;

/// <summary>The runner on a seeded loop, which also fails a test if anything runs on another thread.</summary>
public sealed class BackgroundRunnerTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void A_task_runs_only_in_its_role() => Simulate(node =>
    {
        List<TaskRole> ran = [];
        foreach (var role in Enum.GetValues<TaskRole>().Except([TaskRole.LeaderEvenIfPaused]))
        {
            node.Runner.Add(BackgroundTask.Once("a task", role, () => ran.Add(role)));
        }

        node.Lead(term: 1, isSelf: false);
        Assert.Equal([TaskRole.Replica], ran);
        node.Serving.SetResult();
        node.Pass(1);
        node.Lead(term: 2);
        node.Lead(term: 2);
        node.Lead(term: 3);
        Assert.Equal([TaskRole.Replica, TaskRole.ServingReplica, TaskRole.Leader, TaskRole.Leader], ran);
    });

    [Theory]
    [InlineData(true, 4)]
    [InlineData(false, 0)]
    public void A_leaders_tasks_begin_again_when_a_snapshot_replaces_its_state(bool leads, int expectedRuns) => Simulate(node =>
    {
        var runs = 0;
        node.Runner.Add(BackgroundTask.Once("work", TaskRole.Leader, () => runs++));
        node.Runner.Add(BackgroundTask.Once("upkeep", TaskRole.LeaderEvenIfPaused, () => runs++));
        node.Lead(term: 1, isSelf: leads);

        node.Publish(new Contracts.StateReplaced());

        Assert.Equal(expectedRuns, runs);
    });

    [Fact]
    public void A_leaders_task_runs_only_while_the_replica_knows_that_it_is_not_paused() => Simulate(node =>
    {
        var work = RunsOf(TaskRole.Leader);
        var upkeep = RunsOf(TaskRole.LeaderEvenIfPaused);
        node.Lead(term: 1, serves: false);
        node.IsPaused = true;
        node.Lead(term: 1);
        Assert.Empty(work);

        foreach (var isPaused in new[] { false, true, false, false })
        {
            node.IsPaused = isPaused;
            node.Publish(new Core.Spaces.PauseChanged());
        }

        Assert.Equal([true, false], work.Select(run => run.IsCancellationRequested));
        Assert.False(Assert.Single(upkeep).IsCancellationRequested);

        List<CancellationToken> RunsOf(TaskRole role)
        {
            List<CancellationToken> runs = [];
            node.Runner.Add(new("a task", role, cancellation =>
            {
                runs.Add(cancellation);
                return Task.FromResult(NextRun.WhenWoken);
            }));
            return runs;
        }
    });

    [Fact]
    public void A_new_term_cancels_the_run_in_flight_and_waits_for_its_end() => Simulate(node =>
    {
        List<CancellationToken> runs = [];
        var end = new TaskCompletionSource<NextRun>();
        node.Runner.Add(new("a task", TaskRole.Leader, cancellation =>
        {
            runs.Add(cancellation);
            return runs.Count == 1 ? end.Task : Task.FromResult(NextRun.WhenWoken);
        }));
        node.Lead(term: 1);
        node.Lead(term: 2);
        Assert.True(Assert.Single(runs).IsCancellationRequested);
        end.SetException(new IOException("cut off"));
        node.Pass(1);
        Assert.Equal([true, false], runs.Select(run => run.IsCancellationRequested));
        Assert.Empty(node.Logged);
    });

    [Fact]
    public void Notifications_during_a_run_cause_one_more_run() => Simulate(node =>
    {
        var runs = 0;
        var end = new TaskCompletionSource<NextRun>();
        var task = node.Runner.Add(new("a task", TaskRole.Replica, _ => ++runs == 1 ? end.Task : Task.FromResult(NextRun.WhenWoken)));
        node.Runner.On<TopicAdvanced>(_ => task.Wake());
        node.Pass(1);
        node.Publish(new TopicAdvanced("a", 1));
        node.Publish(new TopicAdvanced("a", 2));
        end.SetResult(NextRun.WhenWoken);
        node.Pass(3600);
        Assert.Equal(2, runs);
    });

    [Fact]
    public void The_earliest_wake_up_wins() => Simulate(node =>
    {
        List<int> seconds = [];
        var task = node.Runner.Add(BackgroundTask.Every(10 * Second, "a task", TaskRole.Replica, () => seconds.Add(node.Seconds)));
        node.Pass(1);
        task.WakeAfter(2 * Second);
        task.WakeAfter(5 * Second);
        node.Pass(25);
        Assert.Equal([3, 13, 23], seconds);
    });

    [Fact]
    public void A_failing_task_backs_off_is_logged_once_and_shows_until_it_recovers() => Simulate(node =>
    {
        List<int> seconds = [];
        var isBroken = true;
        var task = node.Runner.Add(new("the sweep", TaskRole.Replica, _ =>
        {
            seconds.Add(node.Seconds);
            return isBroken ? throw new IOException("no disk") : Task.FromResult(NextRun.WhenWoken);
        })
        { Subject = "of topic a", Retry = new(Second, 8 * Second) });
        node.Pass(9);
        Assert.Empty(node.Runner.Warnings(withCauses: true));
        task.Wake();
        node.Pass(15);
        Assert.Equal([0, 1, 3, 7, 15, 23], seconds);
        Assert.Equal(["the sweep of topic a failed: no disk"], node.Runner.Warnings(withCauses: true));
        Assert.Equal(["the sweep failed"], node.Runner.Warnings(withCauses: false));
        Assert.Single(node.Logged);

        isBroken = false;
        node.Pass(10);
        Assert.Empty(node.Runner.Warnings(withCauses: true));
        isBroken = true;
        task.Wake();
        node.Pass(5);
        Assert.Equal(2, node.Logged.Count);
    });

    [Fact]
    public void A_missing_leader_is_reported_only_when_it_lasts() => Simulate(node =>
    {
        node.Runner.Add(new("the sweep", TaskRole.Replica, _ => throw new ReadUnavailableException("no leader")));
        node.Pass(50);
        Assert.Empty(node.Logged);
        Assert.Empty(node.Runner.Warnings(withCauses: true));
        node.Pass(50);
        Assert.Single(node.Logged);
        Assert.Equal(["the sweep failed: no leader"], node.Runner.Warnings(withCauses: true));
    });

    [Fact]
    public void A_run_without_an_end_recovers_by_lasting() => Simulate(node =>
    {
        node.Runner.Add(new("the sender", TaskRole.Replica, _ =>
            node.Seconds < 20 ? throw new IOException("refused") : new TaskCompletionSource<NextRun>().Task)
        { RecoversAfter = 15 * Second });
        node.Pass(30);
        Assert.NotEmpty(node.Runner.Warnings(withCauses: false));
        node.Pass(15);
        Assert.Empty(node.Runner.Warnings(withCauses: false));
    });

    [Fact]
    public void A_group_runs_one_task_for_each_wanted_key_within_the_term() => Simulate(node =>
    {
        List<(string Key, CancellationToken Token)> runs = [];
        string[] wanted = ["a", "b"];
        var group = new TaskGroup<string>(node.Runner, key => new("a member", TaskRole.Leader, cancellation =>
        {
            runs.Add((key, cancellation));
            return Task.FromResult(NextRun.WhenWoken);
        }));
        node.Runner.Add(BackgroundTask.Every(Second / 4, "the parent", TaskRole.Leader, cancellation =>
        {
            group.Follow(wanted, cancellation);
            return Task.CompletedTask;
        }));
        IEnumerable<string> Active() => runs.Where(run => !run.Token.IsCancellationRequested).Select(run => run.Key).Order();

        node.Lead(term: 1);
        wanted = ["b", "c"];
        node.Pass(1);
        Assert.Equal(["b", "c"], Active());
        Assert.Equal(3, runs.Count);
        node.Lead(term: 2, isSelf: false);
        Assert.Empty(Active());
        wanted = ["a", "c"];
        node.Lead(term: 3);
        Assert.Equal(["a", "c"], Active());
        Assert.Equal(5, runs.Count);
    });

    [Fact]
    public void A_test_clock_runs_only_the_tasks_that_follow_it() => Simulate(node =>
    {
        var (scrubs, due) = (0, 5000L);
        node.Runner.Add(BackgroundTask.Every(100 * Second, "the scrub", TaskRole.Replica, () => scrubs++));
        node.Runner.Add(new("the timers", TaskRole.Replica, _ => Task.FromResult(new NextRun(null, due))) { FollowsTestClock = true });
        node.Pass(1);
        due = 7000;
        (string, long)[] reported = [];
        node.Loop.Begin(async () => reported = await node.Runner.RunForTestClockAsync());
        node.Pass(1);
        Assert.Equal([("the timers", 7000L)], reported);
        Assert.Equal(0, scrubs);
    });

    [Fact]
    public void Tasks_outlive_a_failing_handler_and_end_with_the_replica() => Simulate(node =>
    {
        var runs = 0;
        var task = node.Runner.Add(BackgroundTask.Every(Second, "a task", TaskRole.Replica, () => runs++));
        node.Runner.On<TopicAdvanced>(_ => throw new InvalidOperationException("a bug"));
        node.Publish(new TopicAdvanced("a", 1));
        node.Pass(5);
        Assert.InRange(runs, 5, 6);
        node.Loop.Begin(() => node.System.Terminate());
        node.Pass(5);
        Assert.True(task.WhenEnded.IsCompletedSuccessfully);
        Assert.InRange(runs, 5, 6);
    });

    private static void Simulate(Action<Node> test)
    {
        for (var seed = 1; seed <= 3; seed++)
        {
            SeededThread.Run(seed, random => test(new Node(random)));
        }
    }

    private sealed class Node
    {
        public Node(Random random)
        {
            Loop = new SeededLoop(random, new SeededTrace(null));
            var process = new SeededProcess(Loop, "n1", random, new SeededDisk("n1"));
            System = process.Start(() => ActorSystem.Create("test", SeededNode.Setup));
            Runner = process.Start(() =>
            {
                System.EventStream.Subscribe(System.ActorOf(Props.Create<Witness>(Logged)), typeof(Warning));
                var runner = new BackgroundRunner(LogScope.Of(System), new InstantDisk(), () => IsPaused);
                runner.Start(Serving.Task);
                return runner;
            });
        }

        public SeededLoop Loop { get; }

        public ActorSystem System { get; }

        public BackgroundRunner Runner { get; }

        public TaskCompletionSource Serving { get; } = new();

        public List<Warning> Logged { get; } = [];

        public bool IsPaused { get; set; }

        public int Seconds => (int)Loop.Now.TotalSeconds;

        public void Lead(long term, bool isSelf = true, bool serves = true)
        {
            if (isSelf && serves)
            {
                Serving.TrySetResult();
            }

            Publish(new LeadershipChanged(new(isSelf ? "n1" : "n2"), new Term(term), isSelf));
        }

        public void Publish(object notification)
        {
            System.EventStream.Publish(notification);
            Pass(1);
        }

        public void Pass(int seconds)
        {
            var over = Loop.Delay(seconds * Second);
            Loop.Run(() => over.IsCompleted, 2 * seconds * Second);
        }
    }

    private sealed class Witness(List<Warning> logged) : UntypedActor
    {
        protected override void OnReceive(object message) => logged.Add((Warning)message);
    }
}
