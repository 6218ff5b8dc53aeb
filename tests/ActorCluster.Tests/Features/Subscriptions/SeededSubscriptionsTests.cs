using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Core.Subscriptions;
using ActorCluster.Core.Workflows;
using ActorCluster.Events;
using ActorCluster.Machine;
using ActorCluster.Subscriptions;
using ActorCluster.Tests.Seeded;
using ActorCluster.Workflows;
using Xunit;
using Operation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Tests.Subscriptions;

/// <summary>While faults strike, each event of a topic starts one instance, and is raised once and in order in another.</summary>
[Long]
public sealed class SeededSubscriptionsTests
{
    private const int Events = 40;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    public static IEnumerable<object[]> Runs =>
        from scenario in new[] { SeededScenario.LeaderCrash, SeededScenario.Partitions, SeededScenario.Everything }
        from seed in Tier.Seeds(1, 3)
        select new object[] { scenario, seed };

    [Theory]
    [MemberData(nameof(Runs))]
    public void Each_event_reaches_its_workflow_once(SeededScenario scenario, int seed) => SeededThread.Run(seed, random =>
    {
        var profile = SeededProfile.Draw(scenario, random) with { SnapshotEvery = 40, ChunkBytes = 4096 };
        var (cluster, isPublished) = (new SeededCluster(profile, random, new SeededTrace(null)), false);
        var model = cluster.Checks.Model;
        cluster.Loop.Begin(cluster.Faults.RunAsync);
        cluster.Loop.Begin(async () => isPublished = await PublishAsync(cluster));
        cluster.Loop.Run(() => isPublished, TimeSpan.FromSeconds(20));
        cluster.Faults.End();
        Assert.True(cluster.Loop.Run(() => isPublished && model.Counts.GroupPositions().All(IsAtEnd), Patience), "all is handed over");

        var inbox = WorkflowRows.Instance(model.Context.Store, "i")!.Inbox.Peek(model.Context.Store);
        var raised = inbox.Where(each => each.Kind == WorkflowEventKind.EventRaised).Select(each => each.Data);
        Assert.Equal(Enumerable.Range(1, Events).Select(number => $"{number}"), raised);
        Assert.Equal(Events + 1, ((WorkflowCounts)model.Ask(new WorkflowCountsQuery()).Result!).ByStatus[WorkflowStatus.Pending]);
        Assert.All(model.Counts.GroupPositions(), group => Assert.Equal(0, group.DeadLetters));
    });

    private static bool IsAtEnd(GroupPosition group) => group.Position.Value == Events;

    private static async Task<bool> PublishAsync(SeededCluster cluster)
    {
        await ExecuteAsync(
            cluster,
            WorkflowCommands.ToWire(new StartWorkflow("i", "w", null) { KeepsExisting = true }),
            SubscriptionKinds.ToWire(new PutSubscription(new("t", "starts", SubscriptionAction.Start, "w"), IsFromFirst: true)),
            SubscriptionKinds.ToWire(new PutSubscription(new("t", "signals", SubscriptionAction.Signal, "w"), IsFromFirst: true)));
        for (var number = 1; number <= Events; number++)
        {
            var next = new NewEvent("e", "i", Encoding.UTF8.GetBytes($"{number}")) { MessageId = $"{number}" };
            await ExecuteAsync(cluster, new Operation { Publish = EventsTranslation.ToWire(new Publish("t", [next])) });
        }

        return true;
    }

    /// <summary>Repeats a command at any node until one confirms it.</summary>
    private static async Task ExecuteAsync(SeededCluster cluster, params Operation[] operations)
    {
        while (true)
        {
            await cluster.Loop.Delay(TimeSpan.FromMilliseconds(cluster.Loop.Random.Next(1, 500)));
            if (cluster.AnyUp()?.Running is { } node)
            {
                var sent = node.Replica.ExecuteAsync(CommandBytes.Of(node.System.Scheduler.Now, operations), default);
                if (await cluster.Loop.Within(sent, TimeSpan.FromSeconds(1)) is { Failure: null })
                {
                    return;
                }
            }
        }
    }
}
