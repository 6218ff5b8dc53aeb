using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Tests.Workflows;
using ActorCluster.Core.Workflows;
using Xunit;
using static ActorCluster.Core.Tests.Timelines.LinkRig;

namespace ActorCluster.Core.Tests.Timelines;

public sealed class LinkTests
{
    private static readonly string[] Topics = ["short", "indexed", "compacted", "consumed"];

    private readonly WorkflowRig _rig = new();

    [Fact]
    public void Plain_publishes_acknowledgements_and_starts_store_nothing()
    {
        _rig.Must(To("t", count: 100));
        _rig.Commit(To("t"), To("t"));
        _rig.Must(To("t") with { DelayMs = 10 });
        _rig.Commit(_rig.Take("t")!);
        _rig.Commit(PutOf("a"), PutOf("b"));
        _rig.Start("w");
        Assert.Empty(_rig.LinkRows());
    }

    [Fact]
    public void Entries_of_the_earlier_format_store_nothing()
    {
        var rig = new WorkflowRig(isRevised: false);
        rig.Agree(LogFormat.SafeDeployments);
        rig.Commit(To("a"), To("b"));
        Assert.Empty(rig.LinkRows());

        rig.Agree();
        rig.Commit(To("a"), To("b"));
        Assert.NotEmpty(rig.LinkRows());
    }

    [Fact]
    public void A_repeated_commit_adds_no_link()
    {
        var once = new Publish("t", [new NewEvent("", "", "1"u8.ToArray()) { MessageId = "x" }]);
        _rig.Commit(PutOf("a"), new StartWorkflow("w", "flow", null), once);
        var rows = _rig.LinkRows();
        _rig.Commit(PutOf("a"), new StartWorkflow("w", "flow", null), once);
        Assert.Equal(rows, _rig.LinkRows());
    }

    [Fact]
    public void No_link_names_a_key_a_purged_workflow_or_a_deleted_saga()
    {
        var saga = new StartSaga("ann-2", "order", default, "{}"u8.ToArray(), ["step"]);
        _rig.Commit(PutOf("ann"), new StartWorkflow("ann-1", "flow", null), saga, To("t", "ann"));
        Assert.Contains(_rig.LinkRows(), row => row.Contains("ann-1") && row.Contains("ann-2"));

        Purge(_rig, "ann-1");
        _rig.Must(new AdvanceSaga("ann-2", 0, 1, false, new StepOutcome.Succeeded(default)));
        _rig.Must(new DeleteSaga("ann-2"));
        Assert.DoesNotContain(_rig.LinkRows(), row => row.Contains("ann"));
    }

    [Fact]
    public void Key_writes_of_a_workflow_go_with_its_history()
    {
        _rig.Connect();
        _rig.Start("w");
        _rig.Turn("w", CommitAction(0, "a"));
        Assert.NotEmpty(_rig.LinkRows());
        _rig.Turn("w", new WorkflowEvent(WorkflowEventKind.Continued));
        Assert.Empty(_rig.LinkRows());
    }

    [Fact]
    public void The_links_of_a_long_topic_go_in_steps_that_the_leader_is_asked_for_also_after_a_restart()
    {
        _rig.Commit(PutOf("a"), To("t", count: TopicLinks.PageSize * TopicLinks.MaxPagesTrimmed * 3 / 2));
        _rig.Must(new DeleteTopic("t"));
        _rig.Restart();
        Assert.Equal([("t", 0L)], _rig.Ask<TopicDuties>(new TopicDutiesQuery()).Maintenance);

        _rig.Must(new MaintainTopic("t"));
        Assert.Empty(_rig.LinkRows());
        Assert.Empty(_rig.State.Context.Get<EventStore>().AllTopics);
    }

    [Fact]
    public void Exactly_the_events_that_exist_have_links_and_restarts_change_none()
    {
        foreach (var seed in Tier.Seeds(0, Tier.Pick(4, 100)))
        {
            Assert.True(Simulate(seed, restarts: false).SequenceEqual(Simulate(seed, restarts: true)), $"seed {seed}");
        }
    }

    /// <returns>The rows before all topics and instances are removed.</returns>
    private static List<string> Simulate(int seed, bool restarts)
    {
        var random = new Random(seed);
        var rig = new WorkflowRig();
        rig.Must(new ConfigureTopic("short", new() { MaxEvents = 30 }), new ConfigureTopic("indexed", new() { IndexByKey = true }));
        rig.Must(new ConfigureTopic("compacted", new() { Compact = true }));
        rig.Must(new ConfigureTopic("consumed", new() { RemoveConsumed = true }));
        for (var step = 1; step <= 150; step++)
        {
            Step(rig, random);
            if (step % 15 == 0)
            {
                Check(rig, seed);
            }

            if (restarts && step % 20 == 0)
            {
                rig.Restart();
            }
        }

        var rows = rig.LinkRows();
        Array.ForEach(Topics, topic => rig.Must(new DeleteTopic(topic)));
        Array.ForEach(["0", "1", "2"], id => Purge(rig, id));
        Assert.True(rig.LinkRows().Count == 0, $"seed {seed}: links outlive their events");
        return rows;
    }

    private static void Step(WorkflowRig rig, Random random)
    {
        var topic = Topics[random.Next(Topics.Length)];
        var name = $"{random.Next(3)}";
        var publish = To(Topics[random.Next(Topics.Length)], name, random.Next(1, 45)) with { DelayMs = random.Next(3) / 2 * 50_000 };
        switch (random.Next(8))
        {
            case 0 or 1 when rig.Take(topic) is { } acknowledgement:
                var start = new StartWorkflow(name, "flow", null) { Replaces = WorkflowStatuses.All };
                var signal = new RaiseWorkflowEvent($"{random.Next(3)}", "go", null) { IsOptional = true };
                rig.Commit(acknowledgement, start, signal, publish);
                break;
            case 2:
                rig.Must(new EraseStream("indexed", name));
                break;
            case 3:
                rig.Must(new CancelDelayed(topic, name, ""));
                break;
            case 4:
                Purge(rig, name);
                break;
            case 5:
                rig.NowUnixMs += 20_000;
                rig.Must(new MaintainTopic(topic));
                break;
            default:
                rig.Commit(PutOf(name), publish);
                break;
        }
    }

    private static void Check(WorkflowRig rig, int seed)
    {
        var store = rig.State.Context.Store;
        foreach (var topic in rig.State.Context.Get<EventStore>().AllTopics)
        {
            for (var offset = 1; offset <= topic.Log.Last; offset++)
            {
                var links = TopicLinks.At(store, topic.Name, offset);
                var published = links.Where(link => !link.IsHandler).SelectMany(link => LinkedCommit.Read(store, link.Commit).Parts);
                var origins = published.OfType<EventsPart>().Count(p => p.Topic == topic.Name && p.First <= offset && offset <= p.Last);
                var isRight = topic.Log.Find(offset) is { IsErased: false } ? origins == 1 : links.Count == 0;
                Assert.True(isRight, $"seed {seed}: offset {offset} of {topic.Name} has {links.Count} links");
            }
        }
    }

    private static void Purge(WorkflowRig rig, string id)
    {
        if (rig.Info(id) is not null)
        {
            rig.Do(new TerminateWorkflow(id, null));
            rig.Do(new PurgeWorkflow(id));
        }
    }
}
