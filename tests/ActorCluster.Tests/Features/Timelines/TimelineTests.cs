using ActorCluster.Core;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Schedules;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.Subscriptions;
using ActorCluster.Core.Tests.Timelines;
using ActorCluster.Core.Tests.Workflows;
using ActorCluster.Core.Workflows;
using ActorCluster.Timelines;
using Xunit;
using static ActorCluster.Core.Tests.Timelines.LinkRig;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Tests.Timelines;

/// <summary>Timelines of a replicated state without a node. Each dot is one level, and a star marks the subject.</summary>
public sealed class TimelineTests
{
    private readonly WorkflowRig _rig = new();

    public TimelineTests() => _rig.Connect();

    private TimelineSource Source => new(query => Task.FromResult(_rig.State.Ask(query).Result), null, "https://traces.test/{traceId}");

    [Fact]
    public async Task An_event_leads_through_its_handler_to_workflows_and_their_commits_and_back()
    {
        _rig.Commit(PutOf("order"), To("orders"));
        _rig.Commit(_rig.Take("orders")!, new StartWorkflow("w", "flow", null), To("bills"));
        _rig.Turn("w", Activity(0));
        _rig.Finish("w", 0, Failure());
        _rig.Turn("w", Activity(1), Child(2, "c"));
        _rig.Turn("c", CommitAction(0, "a"), CommitAction(1, "b", To("refunds")), Failed("Declined", "no"));

        string[] fromOrder =
        [
            "commit", ".*event orders #1", "..group g done", "...commit", "....workflow flow w running",
            ".....activity step failed Broken: it broke", ".....activity step waiting",
            ".....workflow child c failed Declined: no", "......commit", ".......key a put", "......commit", ".......event refunds #1",
            ".......key b put", "....event bills #1", ".key order put",
        ];
        Assert.Equal(fromOrder, Lines(await OfEventAsync("orders", 1)));
        var fromRefund = Lines(await OfEventAsync("refunds", 1));
        Assert.Equal(fromOrder.Where(line => !line.Contains("key a")).Select(Unmarked), fromRefund.Select(Unmarked));

        static string Unmarked(string line) => line.Replace("*", "");
    }

    [Fact]
    public async Task Each_attempt_has_its_own_time_and_many_attempts_displace_no_activity()
    {
        _rig.Start("w");
        _rig.Turn("w", Activity(0, "first"));
        _rig.Finish("w", 0, Result());
        var began = _rig.NowUnixMs;
        for (var attempt = 1; attempt <= 30; attempt++)
        {
            _rig.Turn("w", Activity(attempt));
            _rig.NowUnixMs += 1000;
            _rig.Finish("w", attempt, attempt < 30 ? Failure() : Result());
        }

        _rig.Turn("w", End());
        var timeline = await Timeline.OfAsync(Source, (await WorkflowStep.FindAsync(Source, "w"))!);

        var activities = timeline.Items.Where(item => item.Title is "first" or "step").ToList();
        Assert.Equal("first", activities[0].Title);
        Assert.Equal(
            Enumerable.Range(10, 21).Select(attempt => ((string?)$"attempt {attempt}", began + ((attempt - 1) * 1000))),
            activities.Skip(1).Select(item => (item.Note, item.At!.Value.ToUnixTimeMilliseconds())));
        Assert.Equal(["failed", "completed"], activities.TakeLast(2).Select(item => item.State));
    }

    [Fact]
    public async Task Each_group_shows_its_state_for_the_event()
    {
        _rig.Must(To("t", count: 2));
        _rig.Must(_rig.Take("t", "a")!);
        _rig.Must(_rig.Take("t", "b", Settlement.Refuse)!);
        Assert.Null(_rig.Take("t", "b"));
        _rig.Must(_rig.Take("t", "c", Settlement.DeadLetter)!);
        _rig.Take("t", "d");
        _rig.Must(new ConfigureGroup("t", "e", new()));
        _rig.Must(new PauseGroup("t", "e", true));
        _rig.Must(new ConfigureGroup("t", "f", new() { Filter = new() { KeyPrefix = "other" } }));

        Assert.Equal(
            [
                "event t #1", ".group a done", ".group b retrying boom", ".group c dead", "..*event t.c.dead #1 boom",
                ".group d running", ".group e waiting", ".group f filtered",
            ],
            Lines(await OfEventAsync("t.c.dead", 1)));
        var notes = (await OfEventAsync("t", 2)).Items.ToDictionary(item => item.Title, item => item.Note);
        Assert.Equal("behind #1 of the same key", notes["b"]);
        Assert.Equal("the group is paused, the group has no members", notes["e"]);
    }

    [Fact]
    public async Task A_dead_letter_names_its_group_and_its_original_after_those_are_gone()
    {
        const string Claim = "note the headers say that group g gave up on t #1";
        _rig.Must(To("t"));
        _rig.Must(_rig.Take("t", "g", Settlement.DeadLetter)!);

        _rig.Must(new DeleteGroup("t", "g"));
        Assert.Equal([$"{Claim}; that group is gone", ".*event t.g.dead #1 boom"], Lines(await OfEventAsync("t.g.dead", 1)));
        _rig.Must(new DeleteTopic("t"));
        Assert.Equal([$"{Claim}; that event is gone", ".*event t.g.dead #1 boom"], Lines(await OfEventAsync("t.g.dead", 1)));
    }

    [Fact]
    public async Task A_redrive_shows_only_at_the_events_that_it_has_reached_and_their_copies_are_dead_letters_no_more()
    {
        _rig.Must(To("t", count: 3));
        _rig.Must(_rig.Take("t", "g", Settlement.DeadLetter)!);
        _rig.Must(_rig.Take("t", "g", Settlement.DeadLetter)!);
        _rig.Must(_rig.Take("t")!);
        Assert.Equal(new TimelineRepair(RepairAction.Redrive) { Offset = 2 }, (await OfEventAsync("t", 2)).Items[1].Repairs!.Single());

        Act(new RedriveGroup("t", "g", [1]), "one");
        Assert.Equal(["event t #1", ".group g waiting", "..*event t.g.dead #1", "..operator redrive one"], await LinesAsync("t.g.dead", 1));
        Assert.Equal(["*event t #2", ".group g dead", "..event t.g.dead #2 boom"], await LinesAsync("t", 2));

        Act(new RedriveGroup("t", "g", [], Discard: true), "the rest");
        Act(new RedriveGroup("t", "g", []), "none");
        Assert.Equal(["*event t #1", ".group g waiting", "..operator redrive one"], await LinesAsync("t", 1));
        Assert.Equal(["*event t #2", ".group g done", "..operator discard the rest"], await LinesAsync("t", 2));
        Assert.Equal(["*event t #3", ".group g done"], await LinesAsync("t", 3));
        Assert.All((await OfEventAsync("t", 2)).Items, item => Assert.Null(item.Repairs));

        async Task<string[]> LinesAsync(string topic, long offset) => Lines(await OfEventAsync(topic, offset));
    }

    [Fact]
    public async Task A_failed_workflow_offers_a_rewind_and_has_the_key_of_its_order_but_not_the_actions_of_an_earlier_instance()
    {
        _rig.Do(new StartWorkflow("w", "flow", null));
        Act(new TerminateWorkflow("w", null), "earlier");
        _rig.NowUnixMs++;
        _rig.Must(To("orders", "1050"));
        _rig.Commit(_rig.Take("orders")!, new StartWorkflow("w", "flow", null) { Replaces = WorkflowStatuses.All });
        _rig.Turn("w", Activity(0));
        Assert.Null((await OfEventAsync("orders", 1)).Items[3].Repairs);
        _rig.Finish("w", 0, Failure());
        _rig.Turn("w", Failed("Declined", "no"));
        Assert.Equal("rewind", (await OfEventAsync("orders", 1)).Items[3].Repairs!.Single().Action);

        Act(new RewindWorkflow("w", null), "fixed");
        var timeline = await Timeline.OfAsync(Source, (await WorkflowStep.FindAsync(Source, "w"))!);
        var action = Assert.Single(timeline.Items, item => item.Kind == "operator");
        Assert.Equal(("1050", "rewind", "by Ann (oidc:7)", "fixed"), (timeline.Key, action.Title, action.Note, action.Reason));
    }

    [Fact]
    public async Task Only_the_parent_of_a_failed_child_offers_a_rewind()
    {
        _rig.Start("w");
        _rig.Turn("w", Child(0, "c"));
        _rig.Turn("c", Activity(0));
        _rig.Finish("c", 0, Failure());
        _rig.Turn("c", Failed("Declined", "no"));
        Assert.Null((await ItemOfAsync("c")).Repairs);

        _rig.Turn("w", Failed("Declined", "no"));
        Assert.Null((await ItemOfAsync("c")).Repairs);
        Assert.Equal("rewind", (await ItemOfAsync("w")).Repairs!.Single().Action);
    }

    [Fact]
    public async Task A_workflow_that_cannot_be_rewound_shows_the_obstacle_instead_of_the_button()
    {
        _rig.Start("w");
        _rig.Turn("w", Activity(0));
        _rig.Finish("w", 0, Failure());
        _rig.Turn("w", Activity(1, "refund"));
        _rig.Finish("w", 1, Result());
        _rig.Turn("w", Failed("Broken", "it broke"));

        var item = await ItemOfAsync("w");
        Assert.Null(item.Repairs);
        Assert.EndsWith("restart it instead", item.Note, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("x/y")]
    [InlineData("x%2Fy")]
    public async Task A_workflow_has_its_buttons_whatever_its_ID_holds(string id)
    {
        _rig.Start(id);
        _rig.Turn(id, Activity(0));
        _rig.Finish(id, 0, Failure());
        _rig.Turn(id, Failed("Broken", "it broke"));

        Assert.NotNull((await ItemOfAsync(id)).Repairs);
    }

    [Fact]
    public async Task Retries_of_two_tasks_are_two_actions()
    {
        _rig.Start("w");
        _rig.Turn("w", Activity(0), Activity(1));
        Act(new ResolveWork("w", WorkAction.Retry) { TaskId = 0 }, "");
        Act(new ResolveWork("w", WorkAction.Retry) { TaskId = 1 }, "");

        var timeline = await Timeline.OfAsync(Source, (await WorkflowStep.FindAsync(Source, "w"))!);
        var notes = timeline.Items.Where(item => item.Kind == "operator").Select(item => $"{item.Note}");
        Assert.Equal(["task=0, by Ann (oidc:7)", "task=1, by Ann (oidc:7)"], notes);
    }

    [Fact]
    public async Task A_dead_group_is_kept_among_more_groups_than_are_shown_although_its_name_is_last()
    {
        _rig.Must(To("t"));
        _rig.Must(_rig.Take("t", "z", Settlement.DeadLetter)!);
        for (var i = 0; i < TimelineStep.MaxEffects; i++)
        {
            _rig.Must(new ConfigureGroup("t", $"g{i}", new()));
        }

        Assert.Equal("z", (await OfEventAsync("t", 1)).Items.Last(item => item.Kind == "group").Title);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_Kafka_group_is_done_with_the_records_before_its_offset_in_their_partition(int partitions)
    {
        _rig.Must(new ConfigureTopic("t", new()));
        var layout = _rig.State.Context.Get<EventStore>().TopicOf("t").Partitions;
        if (partitions > 1)
        {
            layout.Grow(partitions);
        }

        _rig.Must(To("t", count: 2));
        layout.Commits.Commit("kafka", Enumerable.Range(0, partitions).Single(each => layout.NextOf(each) == 2), new(1, 2, 1, ""));
        Assert.Equal(".group kafka done", Lines(await OfEventAsync("t", 1))[1]);
        Assert.Equal(".group kafka waiting", Lines(await OfEventAsync("t", 2))[1]);
    }

    [Fact]
    public async Task A_delayed_event_keeps_its_cause_after_that_is_removed()
    {
        _rig.Must(To("t"));
        _rig.Commit(_rig.Take("t")!, To("later") with { DelayMs = 5 });
        Assert.Equal("...delayed later", Lines(await OfEventAsync("t", 1))[^1]);

        _rig.Must(new DeleteTopic("t"));
        _rig.NowUnixMs += 5;
        _rig.Must(new MaintainTopic("later"));
        Assert.Equal(["event t #1 removed", ".group g done", "..commit", "...*event later #1"], Lines(await OfEventAsync("later", 1)));
    }

    [Fact]
    public async Task A_subscription_starts_and_signals_and_a_later_instance_inherits_no_cause()
    {
        _rig.Must(To("t", count: 2));
        var received = (Received)_rig.Apply(new ReceiveEvents("t", "g", Subscription.Member, 2)).Results[0];
        EventEffect[] both = [new(1, new StartWorkflow("w", "flow", null)), new(2, new RaiseWorkflowEvent("w", "paid", null))];
        _rig.Must(new DeliverEvents("t", "g", received.Generation, "flow", both));
        Assert.Equal(
            ["event t #1", ".group g done", "..commit", "...*workflow flow w pending", "....signal paid from t #2"],
            await OfWorkflowAsync("w"));
        Assert.Equal("...signal paid to flow w", Lines(await OfEventAsync("t", 2))[^1]);

        _rig.Do(new StartWorkflow("w", "other", null) { Replaces = WorkflowStatuses.All });
        Assert.Equal(["*workflow other w pending"], await OfWorkflowAsync("w"));
        Assert.Equal("...workflow purged", Lines(await OfEventAsync("t", 1))[^1]);
    }

    [Fact]
    public async Task A_schedule_and_an_entity_are_causes()
    {
        _rig.Must(new PutSchedule("nightly", new(new("0 0 * * *"), new(ActionKind.Workflow, "flow")), ""));
        _rig.Must(new TriggerSchedule("nightly", "w"), new StartWorkflow("w", "flow", null));
        Assert.Equal("schedule nightly", (await OfWorkflowAsync("w"))[0]);

        _rig.Do(new SignalEntity("@cart@1", "buy", null));
        _rig.Turn("@cart@1", new(WorkflowEventKind.EntityCompleted), Child(0, "c"));
        Assert.Equal("entity @cart@1", (await OfWorkflowAsync("c"))[0]);
    }

    [Fact]
    public async Task An_event_links_to_its_trace_and_says_that_keys_may_be_compacted()
    {
        var id = new string('a', 32);
        _rig.Commit(PutOf("a"), PutOf("b"), To("t") with { Trace = TraceContext.Parse($"00-{id}-{id[..16]}-01", null) });
        _rig.Must(PutOf("a"));
        _rig.Must(new Compact(_rig.State.Revision));

        var timeline = await OfEventAsync("t", 1);
        Assert.Equal($"https://traces.test/{id}", timeline.Items[1].TraceUrl);
        Assert.Equal([".key b put", ".note revision 2 is compacted, so keys that were changed later are missing"], Lines(timeline)[2..]);
    }

    [Fact]
    public async Task A_long_chain_and_a_large_commit_are_cut_around_the_subject()
    {
        _rig.Must(To("t"));
        for (var i = 0; i < 30; i++)
        {
            _rig.Commit(_rig.Take("t")!, To("t"));
        }

        var chain = await OfEventAsync("t", 15);
        Assert.True(chain.HasEarlierCauses && chain.Items[^1].HasMore);
        Assert.Equal(("t #11", "t #20"), (chain.Items[0].Title, chain.Items[^1].Title));

        _rig.Commit(PutOf("a"), To("large", count: 1000));
        var large = await OfEventAsync("large", 900);
        Assert.True(large.Items[0].HasMore);
        Assert.Equal((23, ".*event large #900"), (large.Items.Count, Lines(large)[^1]));
    }

    private static string[] Lines(TimelineReply timeline) =>
    [
        .. from item in timeline.Items
           let words = new[] { item.Kind, item.Title, item.State, item.Error, item.Reason }.Where(word => !string.IsNullOrEmpty(word))
           select new string('.', item.Depth) + (item.IsSubject ? "*" : "") + string.Join(' ', words),
    ];

    /// <summary>Applies an operator's change with its audit record.</summary>
    private void Act(Operation operation, string reason)
    {
        IOperationSet kinds = operation is TopicChange ? new ActorCluster.Events.TopicKinds() : new ActorCluster.Workflows.WorkflowKinds();
        var change = kinds.Describe(operation)! with { OperatorReason = reason };
        var record = new AuditRecord(new(++_rig.NowUnixMs, 1, "n1"), new("oidc:7", "", "") { Name = "Ann" }, change, default);
        _rig.Must(operation, new AuditChanges(MaxRecords: 9, [(0, record)]));
    }

    private async Task<TimelineReply> OfEventAsync(string topic, long offset) =>
        await Timeline.OfAsync(Source, (await EventStep.FindAsync(Source, topic, offset))!);

    private async Task<TimelineItem> ItemOfAsync(string id) => (await WorkflowStep.FindAsync(Source, id))!.Item;

    private async Task<string[]> OfWorkflowAsync(string id) =>
        Lines(await Timeline.OfAsync(Source, (await WorkflowStep.FindAsync(Source, id))!));
}
