using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Forgetting;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.StateMachine.Archiving;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Tests.TestSupport;
using ActorCluster.Core.Tests.Timelines;
using ActorCluster.Core.Tests.Workflows;
using ActorCluster.Core.Workflows;
using Xunit;
using static ActorCluster.Core.Tests.Timelines.LinkRig;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Forgetting;

public sealed class ForgetTests
{
    private const string Secret = "SECRET";

    private readonly WorkflowRig _rig = NewRig();

    [Fact]
    public void It_purges_the_linked_and_the_named_instances_with_their_children_and_no_others()
    {
        Populate(_rig);
        var before = AllRows(_rig).Where(row => row.Contains(Secret, StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(before);

        var result = Forget("ann", "named", "missing");

        Assert.Equal(2, result.ErasedEvents);
        Assert.Equal(["child", "earlier-child", "named", "signaled", "started", "writer"], result.PurgedWorkflows.Order());
        Assert.Equal("of-bob of-order", InstancesOf(_rig));
        Assert.Equal(["orders"], result.Remains.Topics);
        Assert.Equal(["saga"], result.Remains.Sagas);
        Assert.True(result.Remains.HasKeyWrites);
        Assert.Equal(["", "bob", ""], KeysIn("people"));
        Assert.Equal(["7"], KeysIn("orders"));
        Assert.DoesNotContain(AllRows(_rig), row => row.Contains(Secret, StringComparison.Ordinal));

        // A node rewrites only the files of these ranges.
        var ranges = _rig.State.Context.Get<EventStore>().ErasedRows.Between(0, _rig.State.Applied.Index.Value)!;
        Assert.All(before, row => Assert.Contains(ranges, range => Covers(range, row)));
        Assert.DoesNotContain(ranges, range => AllRows(_rig).Any(row => row.Contains("bob") && Covers(range, row)));
    }

    [Theory]
    [InlineData(Secret, "")]
    [InlineData("another person", "first-child w")]
    public void It_follows_a_restart_with_the_same_input_and_no_other_use_of_the_ID(string input, string left)
    {
        _rig.Commit(new StartWorkflow("w", "flow", Secret), To("people", "ann"));
        _rig.Turn("w", Child(0, "first-child"), End());
        _rig.Turn("first-child", End());
        _rig.NowUnixMs++;
        _rig.Do(new StartWorkflow("w", "flow", input));
        _rig.Turn("w", End());

        Forget("ann");

        Assert.Equal(left, InstancesOf(_rig));
    }

    [Fact]
    public void It_purges_what_a_delayed_event_s_commit_or_a_dead_letter_s_handler_has_started()
    {
        _rig.Must(To("people", "ann"));
        _rig.Must(new ConfigureGroup("people", "g", new() { MaxAttempts = 1, DeadLetterTopic = "dead" }));
        _rig.Must(_rig.Take("people", outcome: Settlement.Refuse)!);
        _rig.Commit(_rig.Take("dead")!, new StartWorkflow("of-dead-letter", "flow", Secret));
        _rig.Commit(new StartWorkflow("of-delayed", "flow", Secret), To("people", "ann") with { DelayMs = 60_000 });
        _rig.Turn("of-dead-letter", End());
        _rig.Turn("of-delayed", End());

        Assert.Equal(["of-dead-letter", "of-delayed"], Forget("ann").PurgedWorkflows.Order());
    }

    [Fact]
    public void An_erasure_purges_no_instance()
    {
        Populate(_rig);
        var before = InstancesOf(_rig);
        _rig.Must(new EraseStream("people", "ann"));
        Assert.Equal(before, InstancesOf(_rig));
    }

    [Theory]
    [InlineData("running", "'w' of 'flow' is running")]
    [InlineData("problem", "'w' of 'flow' has a problem")]
    [InlineData("failure", "'w' of 'flow' has a problem")]
    [InlineData("activity", "'w' of 'flow' has an open activity")]
    [InlineData("child", "'c' of 'child' is pending")]
    public void It_changes_nothing_and_names_the_instance_that_is_in_the_way(string obstacle, string text)
    {
        _rig.Commit(new StartWorkflow("w", "flow", null), To("people", "ann"));
        _rig.Turn("w", obstacle switch
        {
            "running" => [],
            "problem" => [Activity(0, WorkflowNames.Stuck), End()],
            "failure" => [Failed("Broken", "it broke")],
            "activity" => [Activity(0), End()],
            _ => [Child(0, "c"), End()],
        });
        var rows = AllRows(_rig);

        var rejection = _rig.Apply(new RequireKeys([]), PutOf("k"), new ForgetStream("people", "ann", [])).Rejection;

        Assert.Equal(RejectionReason.Conflict, rejection?.Reason);
        Assert.Contains(text, rejection!.Message);
        Assert.Equal(rows, AllRows(_rig));
    }

    [Fact]
    public void A_named_parent_that_was_purged_still_leads_to_its_children()
    {
        _rig.Start("w");
        _rig.Turn("w", Child(0, "c"), End());
        _rig.Turn("c", End());
        _rig.Do(new PurgeWorkflow("w"));

        Assert.Equal(["c"], Forget("ann", "w").PurgedWorkflows);
    }

    [Fact]
    public void A_handler_that_forgets_its_own_event_leaves_no_link_to_it()
    {
        _rig.Must(To("people", "ann"));

        _rig.Commit(_rig.Take("people")!, new ForgetStream("people", "ann", []), To("notices"));

        Assert.Equal(["k"], KeysIn("notices"));
        Assert.Empty(_rig.LinkRows());
    }

    [Fact]
    public void A_repeated_commit_does_not_forget_the_next_stream_of_the_key()
    {
        var notice = new Publish("notices", [new NewEvent("", "", "1"u8.ToArray()) { MessageId = "x" }]);
        _rig.Commit(new ForgetStream("people", "ann", []), notice);
        _rig.Commit(new StartWorkflow("w", "flow", null), To("people", "ann"));

        _rig.Commit(new ForgetStream("people", "ann", []), notice);

        Assert.Equal(["ann"], KeysIn("people"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Discarded_dead_letters_go_also_if_they_are_older_than_the_index_or_made_of_dead_letters(bool isDeadTopicIndexed)
    {
        _rig.Must(new ConfigureTopic("dead", new() { IndexByKey = isDeadTopicIndexed }));
        _rig.Must(To("late", "ann"), To("late", "bob"), To("other", "ann"));
        FailAndDiscard("late", "dead");
        FailAndDiscard("other", "dead");
        FailAndDiscard("dead", deadLetterTopic: null);
        _rig.Must(new DeleteGroup("dead", "g"));
        _rig.Must(new ConfigureTopic("late", new() { IndexByKey = true }));

        _rig.Commit(new ForgetStream("late", "ann", []));

        Assert.Equal(["", "bob", "ann"], KeysIn("dead"));
        Assert.Equal(["", "bob", "ann"], KeysIn("dead.g.dead"));
    }

    [Fact]
    public void A_request_of_the_stream_is_refused_for_a_week()
    {
        _rig.Must(Request("ann", "r1"));
        Forget("ann");
        _rig.Restart();
        _rig.NowUnixMs += KeptRequests.KeptMs - 1;

        Assert.Contains("its stream was forgotten", _rig.Apply(Request("ann", "r1")).Rejection?.Message);
        _rig.Must(Request("bob", "r1"));
        _rig.Must(Request("ann", "r2"));
        _rig.NowUnixMs++;
        _rig.Must(Request("ann", "r1"));

        Forget("cy");
        Assert.DoesNotContain(AllRows(_rig), row => row[0] is (char)236 or (char)237);

        static Publish Request(string key, string id) =>
            new("people", [new NewEvent("", key, default) { Headers = new Dictionary<string, string> { ["actorcluster-request"] = id } }])
            {
                ExpectedVersions = [new(key, KeyVersionCheck.Any)],
            };
    }

    [Fact]
    public void A_restore_repeats_it_also_for_instances_that_were_running_or_were_purged_before_it()
    {
        var earlier = NewRig();
        Populate(earlier);
        earlier.Do(new StartWorkflow("named", "flow", Secret));
        _rig.Must(new OpenHistory("history"));
        Populate(_rig);
        _rig.Do(new PurgeWorkflow("signaled"));
        Forget("ann", "named");

        var erased = ForgettingLog.Repeat(earlier.State.Context, ErasureLog.After(_rig.State.Context.Store, index: 0, pageSize: 100));

        Assert.Equal(2, erased);
        Assert.Equal("of-bob of-order", InstancesOf(earlier));
        Assert.DoesNotContain(AllRows(earlier), row => row.Contains(Secret, StringComparison.Ordinal));
    }

    [Fact]
    public void A_reader_gets_only_the_erasures_after_its_last_one()
    {
        _rig.Must(To("people", "ann"), To("people", "bob"), To("people", "cy"));
        Forget("ann");
        var first = _rig.State.Applied.Index.Value;
        _rig.Must(To("people", "dee"));
        _rig.Must(new EraseStream("people", "bob"), new EraseStream("people", "cy"));
        Forget("dee");

        var page = _rig.Ask<NewErasures>(new NewErasuresQuery("people", first, MaxErasures: 1));

        Assert.True(page is { IsContinuation: true, HasMore: true, Erasures: [{ Version: 2, LastOffset: 4 }, _] });
        Assert.False(_rig.Ask<NewErasures>(new NewErasuresQuery("people", first + 1, 1)).IsContinuation);
    }

    [Fact]
    public void A_node_that_has_loaded_erasures_from_a_snapshot_does_not_know_their_rows()
    {
        _rig.Must(To("people", "ann"), To("people", "bob"));
        Forget("ann");
        var first = _rig.State.Applied.Index.Value;
        _rig.Restart();
        Forget("bob");
        var rows = _rig.State.Context.Get<EventStore>().ErasedRows;

        Assert.Null(rows.Between(0, first + 1));
        Assert.NotEmpty(rows.Between(first, first + 1)!);
    }

    private static WorkflowRig NewRig()
    {
        var rig = new WorkflowRig();
        rig.Connect();
        rig.Must(new ConfigureTopic("people", new() { IndexByKey = true }));
        return rig;
    }

    private static void Populate(WorkflowRig rig)
    {
        var ofAnn = new Publish("people", [new NewEvent("", "ann", Encoding.UTF8.GetBytes(Secret))]);
        var saga = new StartSaga("saga", "order", default, "{}"u8.ToArray(), ["step"]);
        rig.Commit(saga, new StartWorkflow("started", "flow", Secret), ofAnn);
        rig.Commit(new StartWorkflow("of-bob", "flow", null), To("people", "bob"));
        rig.Turn("started", Child(0, "earlier-child") with { Data = Secret }, new(WorkflowEventKind.Continued) { Data = Secret });
        rig.Turn("started", Child(0, "child") with { Data = Secret }, End());

        rig.Start("signaled");
        rig.Commit(rig.Take("people")!, new RaiseWorkflowEvent("signaled", "go", Secret));
        rig.Turn("signaled");
        rig.Start("writer");
        rig.Turn("writer", CommitAction(0, "key", ofAnn, To("orders", "7")));
        rig.Commit(rig.Take("orders")!, new StartWorkflow("of-order", "flow", null));
        rig.Do(new StartWorkflow("named", "flow", Secret));
        while (rig.Held() is [var turn, ..])
        {
            rig.Complete(turn, End(output: turn.Id.StartsWith("of-", StringComparison.Ordinal) ? null : Secret));
        }
    }

    private static string InstancesOf(WorkflowRig rig) =>
        string.Join(' ', rig.Ask<WorkflowPage>(new WorkflowsQuery(100)).Workflows.Select(each => each.Id).Order());

    /// <summary>The table's number and the key, a line break, and the value.</summary>
    private static List<string> AllRows(WorkflowRig rig) =>
    [
        .. from table in Enumerable.Range(1, 254)
           from row in rig.State.Context.Store.Rows(new Table((byte)table), [], [])
           select Encoding.Latin1.GetString([(byte)table, .. row.Key, (byte)'\n', .. row.Value]),
    ];

    private static bool Covers(RowRange range, string row)
    {
        var key = Encoding.Latin1.GetBytes(row[1..]).AsSpan();
        var isInstance = row[0] == Core.Workflows.Rows.WorkflowTables.Instances.Number;
        key = isInstance ? key[..key.IndexOf((byte)'\n')] : key;
        return row[0] == range.Table.Number && key.SequenceCompareTo(range.From) >= 0
            && (range.To.Length == 0 || key.SequenceCompareTo(range.To) < 0);
    }

    private StreamForgotten Forget(string key, params string[] workflowIds)
    {
        var stored = RetiredParts.Encode(new ForgetStream("people", key, workflowIds));
        var result = _rig.Apply(new RequireKeys([]), ForgetStream.Decode(stored));
        Assert.Null(result.Rejection);
        return (StreamForgotten)result.Results[1];
    }

    private void FailAndDiscard(string topic, string? deadLetterTopic)
    {
        _rig.Must(new ConfigureGroup(topic, "g", new() { MaxAttempts = 1, DeadLetterTopic = deadLetterTopic }));
        while (_rig.Take(topic, outcome: Settlement.Refuse) is { } refusal)
        {
            _rig.Must(refusal);
        }

        _rig.Must(new RedriveGroup(topic, "g", [], Discard: true));
    }

    private IEnumerable<string> KeysIn(string topic)
    {
        var log = _rig.State.Context.Get<EventStore>().TopicOf(topic).Log;
        return log.Between(log.First, log.Last).Select(each => each.Key);
    }
}
