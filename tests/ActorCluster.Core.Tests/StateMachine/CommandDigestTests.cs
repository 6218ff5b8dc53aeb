using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Tests.Events;
using ActorCluster.Core.Workflows;
using Xunit;

namespace ActorCluster.Core.Tests.StateMachine;

/// <summary>Which commits count as identical: the same message ID with different writes is a conflict.</summary>
public sealed class CommandDigestTests
{
    private static readonly NewEvent Placed = new("placed", "key", "{}"u8.ToArray()) { MessageId = "x" };
    private static readonly Put Write = new("k"u8.ToArray(), "v"u8.ToArray());
    private static readonly DeleteRange Delete = new(new("a"u8.ToArray(), "c"u8.ToArray()));
    private static readonly StartSaga Saga = new("s", "d", default, "{}"u8.ToArray(), ["a"]);
    private static readonly StartWorkflow Workflow = new("new", "flow", "1") { Version = "1" };
    private static readonly RaiseWorkflowEvent Raise = new("w", "paid", "1");
    private static readonly CancelDelayed Cancel = new("t", "key", "due");

    [Fact]
    public void A_put_with_another_key_or_other_options_is_a_conflict()
    {
        var empty = Write with { Value = default };

        AssertConflicts(empty, empty with { Key = "l"u8.ToArray() }, empty with { IgnoreValue = true }, empty with { IgnoreLease = true });
    }

    [Fact]
    public void A_delete_of_another_range_is_a_conflict() => AssertConflicts(
        Delete,
        new DeleteRange(Delete.Keys with { Key = "b"u8.ToArray() }),
        new DeleteRange(Delete.Keys with { End = "d"u8.ToArray() }));

    [Fact]
    public void A_start_of_another_saga_is_a_conflict() => AssertConflicts(Saga, Saga with { Id = "other" });

    [Fact]
    public void A_workflow_start_with_any_difference_is_a_conflict() => AssertConflicts(
        Workflow,
        Workflow with { Id = "other" },
        Workflow with { Name = "other" },
        Workflow with { Version = "2" },
        Workflow with { Input = "2" });

    [Fact]
    public void A_raised_event_with_any_difference_is_a_conflict() =>
        AssertConflicts(Raise, Raise with { Id = "new" }, Raise with { Name = "other" }, Raise with { Input = "2" });

    [Fact]
    public void A_cancellation_of_other_events_is_a_conflict() =>
        AssertConflicts(Cancel, Cancel with { Topic = "other" }, Cancel with { Key = "other" }, Cancel with { Type = "" });

    [Fact]
    public void A_second_event_with_another_topic_or_ID_is_a_conflict()
    {
        var second = new Publish("u", [Placed with { MessageId = "y" }]);
        var bus = CreateBus();
        bus.Do(Commit(Write, second));

        AssertOtherWrites(bus.Try(Commit(Write, second with { Topic = "v" })).Rejection);
        AssertOtherWrites(bus.Try(Commit(Write, second with { Events = [Placed with { MessageId = "z" }] })).Rejection);
    }

    /// <summary>
    /// Snapshots hold the digest, so a release that changes it refuses the repeats of earlier commits. The expected value is the FNV-1a
    /// hash of these records, in which a string has its length before it, and each number is a varint:
    /// <code>
    /// 1 "k" hash(value) 0 0 0
    /// 2 "a" "c"
    /// 4 "s"
    /// 5 hash(ID, name, version, input)
    /// 6 hash(ID, name, input)
    /// 7 hash(topic, key, type)
    /// 3 "t" "x" hash("placed" "key" hash(data))
    /// </code>
    /// </summary>
    [Fact]
    public void The_stored_digest_of_a_commit_is_the_same_in_every_release()
    {
        var bus = CreateBus();

        bus.Do(Commit(Write, Delete, Saga, Workflow, Raise, Cancel));

        var stored = bus.State.Context.Get<EventStore>().TopicOf("t").Known(Placed, bus.Now);
        Assert.Equal(0x366AD71D34284227UL, stored?.Digest.Command);
    }

    /// <summary>Has the key of <see cref="Write"/>, and the workflow instance of <see cref="Raise"/>.</summary>
    private static EventBus CreateBus()
    {
        var bus = new EventBus();
        bus.Agree();
        bus.Do(Write);
        bus.Do(new StartWorkflow(Raise.Id, "flow", null));
        return bus;
    }

    private static Operation[] Commit(params Operation[] effects) => [new RequireKeys([]), .. effects, new Publish("t", [Placed])];

    private static void AssertConflicts(Operation first, params Operation[] others)
    {
        var bus = CreateBus();
        bus.Do(Commit(first));

        Assert.All(others, other => AssertOtherWrites(bus.Try(Commit(other)).Rejection));
        Assert.Null(bus.Try(Commit(first)).Rejection);
    }

    private static void AssertOtherWrites(Rejection? rejection)
    {
        Assert.Equal(RejectionReason.Conflict, rejection?.Reason);
        Assert.Contains("by a request with other writes", rejection?.Message);
    }
}
