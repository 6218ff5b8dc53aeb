using System.Globalization;
using ActorCluster.Core;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Events;
using ActorCluster.Core.Schedules;
using ActorCluster.Events;
using ActorCluster.Sagas;
using ActorCluster.Schedules;
using ActorCluster.Tests.Seeded;
using ActorCluster.Workflows;
using Akka.Dispatch;
using Akka.Event;
using Xunit;
using Answer = ActorCluster.Machine.Wire.Answer;

namespace ActorCluster.Tests.Schedules;

/// <summary>Two schedules publish each second while faults strike. Each node also fires them now and then, like a deposed leader.</summary>
public sealed class SeededSchedulesTests
{
    private const string Invariant = "each occurrence fires once, in order";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(40);
    private static readonly ScheduleTiming[] Timings = [new("* * * * * *", "Asia/Kolkata"), new("", EveryMs: 1000)];

    public static IEnumerable<object[]> Runs =>
        from scenario in Tier.Pick<SeededScenario[]>(
            [SeededScenario.LeaderCrash], [SeededScenario.LeaderCrash, SeededScenario.Partitions, SeededScenario.Everything])
        from seed in Tier.Seeds(1, Tier.Pick(1, 5))
        select new object[] { scenario, seed };

    [Theory]
    [MemberData(nameof(Runs))]
    public void Each_occurrence_fires_once_under_faults(SeededScenario scenario, int seed) => Run(scenario, seed, wrongByMs: 0);

    [Theory, Long]
    [InlineData(-1000)]
    [InlineData(1000)]
    public void A_leader_that_misreads_the_progress_is_found(long wrongByMs)
    {
        // Reading too much progress shows only after an outage, which not every seed has.
        var failures = Enumerable.Range(1, 20).Select(seed => Record.Exception(() => Run(SeededScenario.Partitions, seed, wrongByMs)));
        Assert.Contains(Invariant, Assert.IsType<SeededFailure>(failures.FirstOrDefault(failure => failure is not null)).Message);
    }

    private static void Run(SeededScenario scenario, int seed, long wrongByMs) => SeededThread.Run(seed, random =>
    {
        var profile = SeededProfile.Draw(scenario, random) with { SnapshotEvery = 20, ChunkBytes = 4096 };
        var cluster = new SeededCluster(profile, random, new SeededTrace(null));
        var (loop, isPut) = (cluster.Loop, false);
        cluster.Network.Profile = NetworkProfile.Good;
        loop.Begin(async () => isPut = await PutAsync(cluster));
        Assert.True(loop.Run(() => isPut, Patience), "the schedules are created");
        cluster.Network.Profile = profile.Network;
        loop.Begin(cluster.Faults.RunAsync);
        loop.Begin(() => CompeteAsync(cluster, wrongByMs));
        loop.Run(() => false, TimeSpan.FromSeconds(20));
        cluster.Faults.End();
        var end = SeededScheduler.NowIn(loop);
        Assert.True(loop.Run(() => Timings.Index().All(each => TimesOf(cluster, each.Index).LastOrDefault() >= end), Patience), "no stall");
        Assert.True(cluster.Checks.Elections > 1 || scenario != SeededScenario.LeaderCrash, "the leader has changed");
        foreach (var times in Timings.Index().Select(each => TimesOf(cluster, each.Index)))
        {
            Assert.True(times.Count >= 18 && times.Zip(times.Skip(1)).All(two => (two.Second - two.First).TotalSeconds == 1), Invariant);
        }
    });

    private static List<DateTimeOffset> TimesOf(SeededCluster cluster, int schedule) =>
    [
        .. ((EventsResult)cluster.Checks.Model.Ask(new EventsQuery($"t{schedule}", Offset.First, 1000, int.MaxValue)).Result!).Events
            .Select(each => DateTimeOffset.Parse(each.Headers["scheduled-at"], CultureInfo.InvariantCulture)),
    ];

    private static async Task<bool> PutAsync(SeededCluster cluster)
    {
        for (var done = 0; done < Timings.Length; await cluster.Loop.Delay(TimeSpan.FromMilliseconds(100)))
        {
            var put = new PutSchedule($"s{done}", new(Timings[done], new(ActionKind.Event, $"t{done}"), Missed: MissedPolicy.All), "");
            if (cluster.Leader?.Running is { } node && await SucceedsAsync(() => node.Replica.Schedules.PutAsync(put, default)))
            {
                done++;
            }
        }

        return true;
    }

    private static async Task CompeteAsync(SeededCluster cluster, long wrongByMs)
    {
        while (true)
        {
            await cluster.Loop.Delay(TimeSpan.FromMilliseconds(cluster.Loop.Random.Next(1, 200)));
            if (cluster.AnyUp() is { Running: { } node } seeded)
            {
                // Its clock is ahead, so that it often decides before the leader does.
                var (replica, time) = (new Misreading(node.Replica, wrongByMs), new Ahead(new SchedulerTime(node.System.Scheduler)));
                var actions = new ScheduleActions(node.Replica, node.Replica.SagaService, node.Replica.WorkflowService, time);
                var runner = new ScheduleRunner(replica, actions, () => AuthState.Empty, time, NoLogger.Instance);
                cluster.Loop.Post(seeded.Process, new ActionRunnable(async () => await SucceedsAsync(() => runner.StepAsync(default))));
            }
        }
    }

    private static async Task<bool> SucceedsAsync(Func<Task> call)
    {
        try
        {
            await call();
            return true;
        }
        catch (Exception failure) when (GroupCalls.IsPassing(failure))
        {
            return false;
        }
    }

    private sealed class Ahead(TimeProvider time) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => time.GetUtcNow().AddMilliseconds(50);
    }

    /// <summary>Plants a bug: a schedule seems to have come more or less far than it has.</summary>
    private sealed class Misreading(IReplica node, long wrongByMs) : IReplica
    {
        public NodeId Name => node.Name;

        public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken token) => node.ExecuteAsync(command, token);

        public async Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken)
        {
            var answer = await node.ReadAsync(query, level, cancellationToken);
            var due = (DueSchedules)answer.Result!;
            var misread = due.Schedules.Select(each => each with { SettledUnixMs = each.SettledUnixMs + wrongByMs });
            return answer with { Result = due with { Schedules = [.. misread] } };
        }
    }
}
