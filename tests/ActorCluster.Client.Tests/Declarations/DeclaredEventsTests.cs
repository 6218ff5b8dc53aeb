using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Client;
using ActorCluster.Client.Testing;
using ActorCluster.Hosting;
using ActorCluster.Tests.Client.Consumers;
using Xunit;

namespace ActorCluster.Tests.Client.Declarations;

public sealed class DeclaredEventsTests : ConsumerTestBase
{
    [Topic("doors")]
    private interface IDoorEvent;

    [Topic("two words")]
    private interface IEmpty;

    [Topic("faulty")]
    private interface IFaulty;

    [Fact]
    public async Task A_handler_passes_over_declared_classes_and_fails_at_unknown_names()
    {
        await using var host = await StartAsync(services => services.AddConsumer<Porter>("g"));
        var topics = host.Cluster.Topics;
        await topics.PublishAsync("k", new DoorShut(1));
        await topics.PublishAsync("k", new DoorOpened(2));
        await topics.PublishAsync("doors", [new("DoorPainted", "other", """{"floor":3}"""), new("", "k", "null")]);
        await topics.PublishLaterAsync("k", new BellRung(4), TimeSpan.FromHours(1));
        await host.Clock.AdvanceAsync(TimeSpan.FromHours(2));

        Assert.Equal([new DoorOpened(2), new Tombstone("k"), new BellRung(4)], Handled);
        Assert.Equal(1, (await topics.GetGroupAsync("doors", "g"))!.DeadLetters);
        await Log.WaitForAsync("IDoorEvent has no class for the event 'DoorPainted'");
        var first = await topics.SubscribeAsync<DoorOpened>().FirstAsync();
        Assert.Equal(2, first.Offset);
        Assert.Throws<InvalidOperationException>(() => first.Commit.Put("k", "never sent"));
        await Assert.ThrowsAsync<JsonException>(async () => await topics.SubscribeAsync<DoorOpened>().ToListAsync());
    }

    [Fact]
    public async Task The_start_fails_with_all_mistakes_and_their_fixes()
    {
        var starting = StartAsync(services => services
            .AddEvents<IEmpty>().AddEvents<IFaulty>().AddEvents<Credited>().AddEvents<LampLit>()
            .AddConsumer<Recorder<Credited>>("a").AddConsumer<Recorder<DoorClosed>>("b").AddConsumer<Marked>("c")
            .AddAggregate<Unmakable>().AddAggregate<OfTwoTopics>());
        string[] expected =
        [
            "the [Topic] of IEmpty is 'two words'",
            "topic 'two words' has no events",
            "two classes for events of type 'Twin'",
            "[Upcast] BadUpcast.From must be static",
            "Wrapped`1 is generic",
            "Colliding",
            "Credited is not a declared event",
            "LampLit and LampDimmed both declare topic 'lamps'",
            "takes no declared event",
            "each DoorClosed is upcast: take a DoorShut",
            "put [EventType] on DoorOpened",
            "Unmakable needs a static Create",
            "Unmakable.Create never gets a DoorOpened",
            "Unmakable can never get a Credited",
            "Unmakable.Apply(DoorShut, Int32) can never be called",
            "OfTwoTopics takes events of IDoorEvent and BellRung",
        ];

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => starting);
        Assert.All(expected, line => Assert.Contains(line, refusal.Message));
    }

    [Fact]
    public void Only_a_declared_event_is_published_without_a_topic() =>
        Assert.Contains("[Topic", Assert.Throws<InvalidOperationException>(() => new AtomicCommit().Publish("k", new Credited(1))).Message);

    [Fact]
    public void An_event_is_not_read_as_another_declared_class()
    {
        Assert.Throws<JsonException>(() => ClusterModelFactory.Event(NewEvent.For("k", new DoorShut(1))).DataAs<DoorOpened>());
        Assert.Null(ClusterModelFactory.Event(new("", "k", "null")).DataAs<IDoorEvent>());
    }

    [Fact]
    public void An_undeclared_class_gets_its_upcasts_too_and_reads_other_types_as_before()
    {
        Assert.Equal(new(500), ClusterModelFactory.Event(NewEvent.For("k", new MovedMeters(5))).DataAs<Moved>());
        Assert.Equal(new(7), ClusterModelFactory.Event(new("other", "k", """{"centimeters":7}""")).DataAs<Moved>());
        Assert.Null(ClusterModelFactory.Event(new("MovedMeters", "k", "null")).DataAs<Moved>());
    }

    [Fact]
    public void A_workflow_subscription_takes_only_a_class_that_needs_no_code_to_read()
    {
        Assert.Equal(new("doors", "g", "w") { EventType = "DoorOpened" }, WorkflowSubscription.For<DoorOpened>("g", "w"));
        Assert.Throws<InvalidOperationException>(() => WorkflowSubscription.For<DoorShut>("g", "w"));
        Assert.Throws<InvalidOperationException>(() => WorkflowSubscription.For<IDoorEvent>("g", "w"));
    }

    private sealed record DoorOpened(int Floor) : IDoorEvent;

    private sealed record DoorClosed(int Floor) : IDoorEvent;

    private sealed record DoorShut(int Floor) : IDoorEvent
    {
        [Upcast]
        public static DoorShut From(DoorClosed old) => new(old.Floor);
    }

    private sealed record MovedMeters(int Meters);

    private sealed record Moved(int Centimeters)
    {
        [Upcast]
        public static Moved From(MovedMeters old) => new(100 * old.Meters);
    }

    [Topic("bells")]
    private sealed record BellRung(int Floor);

    [Topic("lamps")]
    private sealed record LampLit;

    [Topic("lamps")]
    private sealed record LampDimmed;

    private sealed record Twin : IFaulty;

    [EventType("Twin")]
    private sealed record OtherTwin : IFaulty;

    private sealed record Wrapped<T>(T Value) : IFaulty;

    private sealed record BadUpcast : IFaulty
    {
        [Upcast]
        public static int From(Twin old) => old.GetHashCode();
    }

    private sealed record Colliding(int Floor, [property: JsonPropertyName("floor")] int Level) : IFaulty;

    private sealed record Unmakable(int Floor)
    {
        public static Unmakable Create(DoorOpened opened, int offset) => new(opened.Floor + offset);

        public Unmakable Apply(DoorOpened opened) => this with { Floor = opened.Floor };

        public Unmakable Apply(Credited credited) => this;

        public Unmakable Apply(DoorShut shut, int times) => this;
    }

    private sealed class OfTwoTopics
    {
        public OfTwoTopics Apply(DoorOpened opened) => this;

        public OfTwoTopics Apply(BellRung rung) => this;
    }

    private sealed class Marked : ITopicHandler<DoorOpened>
    {
        [HandlesEventType("opened")]
        public Task HandleAsync(TopicEvent<DoorOpened> received, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Porter(ConcurrentQueue<object> handled)
        : Recorder<DoorOpened>(handled), ITopicHandler<BellRung>, ITopicHandler<Tombstone>
    {
        public Task HandleAsync(TopicEvent<BellRung> received, CancellationToken cancellationToken) => RecordAsync(received.Data);

        public Task HandleAsync(TopicEvent<Tombstone> received, CancellationToken cancellationToken) => RecordAsync(received.Data);
    }
}
