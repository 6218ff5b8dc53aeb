using System.Collections.Concurrent;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Testing;
using ActorCluster.Hosting;
using Xunit;

namespace ActorCluster.Tests.Client.Consumers;

public sealed class DispatchTests : ConsumerTestBase
{
    private const string Amount = """{"amount":5}""";

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public async Task A_handler_gets_no_other_class_of_the_application(bool skipsOthers, int deadLetters)
    {
        await using var host = await StartAsync(services =>
            services.AddConsumer<Recorder<Credited>>("t", "g", options => options.SkipOtherTypes = skipsOthers));
        await host.Cluster.AppendUncheckedAsync("t", "ann", 0, [new Credited(100), new Debited(30)]);
        await host.Clock.SettleAsync();

        Assert.Equal([new Credited(100)], Handled);
        Assert.Equal(deadLetters, (await host.Cluster.Topics.GetGroupAsync("t", "g"))!.DeadLetters);
    }

    [Fact]
    public async Task Objects_are_published_and_handled_without_a_type_string()
    {
        await using var host = await StartAsync(services => services
            .AddConsumer<Both>("t", "g").AddConsumer<Recorder<AccountEvent>>("base", "g").AddConsumer<Groups>("groups", "billing"));
        await host.Cluster.Topics.PublishLaterAsync("t", "ann", new Debited(2), TimeSpan.FromDays(1));
        await host.Cluster.Topics.PublishAsync("t", "ann", new Credited(1));
        await host.Cluster.Topics.PublishLaterAsync("base", "ann", new Debited(3), TimeSpan.FromDays(2));
        await host.Cluster.Topics.PublishLaterAsync("groups", "ann", new Debited(4), TimeSpan.FromDays(3));
        await host.Clock.AdvanceAsync(TimeSpan.FromDays(4));

        Assert.Equal([new Credited(1), new Debited(2), new Debited(3), "billing"], Handled);
    }

    [Theory]
    [InlineData("Credited", true)]
    [InlineData("", true)]
    [InlineData("credited", false)]
    [InlineData("Debited", false)]
    [InlineData("bank.payment", false)]
    public void The_only_method_gets_its_own_type_and_events_without_a_type(string type, bool isHandled) =>
        Assert.Equal(isHandled, Find<Recorder<Credited>>(new(type, "k", Amount)) is not null);

    [Fact]
    public async Task An_event_with_a_renamed_member_becomes_a_dead_letter()
    {
        await using var host = await StartAsync(services => services.AddConsumer<Recorder<Labeled>>("t", "g"));
        var renamed = new NewEvent(nameof(Labeled), "k", """{"amount":5,"customer":"ann"}""");
        await host.Cluster.Topics.PublishAsync("t", [renamed, NewEvent.For("other", new Labeled(5, null))]);
        await host.Clock.SettleAsync();

        Assert.Equal([new Labeled(5, null)], Handled);
        Assert.Equal(1, (await host.Cluster.Topics.GetGroupAsync("t", "g"))!.DeadLetters);
    }

    [Fact]
    public void The_most_specific_method_gets_an_event()
    {
        Assert.Equal(typeof(Credited), Find<Layered>(NewEvent.For("k", new Credited(1)))?.DataType);
        Assert.Equal(typeof(AccountEvent), Find<Layered>(NewEvent.For("k", new Debited(1)))?.DataType);
        Assert.Equal(typeof(JsonElement), Find<Layered>(NewEvent.For("k", new CrateStacked("a")))?.DataType);
        Assert.Null(Find<Both>(new("bank.payment", "k", Amount)));
        Assert.Null(Find<Both>(new("", "k", Amount)));
    }

    [Fact]
    public void A_method_gets_the_types_that_its_class_upcasts()
    {
        var old = NewEvent.For("k", new CrateStacked("a"));

        Assert.Equal(new CrateMoved("a", 1), Find<Recorder<CrateMoved>>(old)!.Reader!.Read(ClusterModelFactory.Event(old)));
    }

    [Fact]
    public void A_method_gets_a_class_of_another_project_than_its_handler_s() =>
        Assert.NotNull(Find<Recorder<FormatRequest>>(NewEvent.For("k", new FormatRequest("desk", 1))));

    [Fact]
    public void A_method_for_a_generic_class_gets_the_type_that_its_attribute_names() =>
        Assert.NotNull(Find<Recorder<Envelope<Credited>>>(NewEvent.For("k", new Envelope<Credited>(new(1)))));

    [Fact]
    public void An_object_without_a_class_of_its_own_is_refused()
    {
        object[] nameless = [new { amount = 1 }, "text", new[] { new Credited(1) }, NewEvent.Of("a", "k", 1), CancellationToken.None];

        Assert.All(nameless, data => Assert.Throws<ArgumentException>(() => NewEvent.For("k", data)));
    }

    [Fact]
    public void Two_subclasses_with_one_name_are_refused() => Assert.Contains(
        "two classes for events of type 'Opened'",
        Assert.Throws<ArgumentException>(() => Find<Recorder<Opening>>(NewEvent.For("k", new Carts.Opened("a")))).Message);

    [Fact]
    public void A_method_for_tombstones_gets_only_deletions()
    {
        Assert.NotNull(Find<Recorder<Tombstone>>(new("", "k", "null")));
        Assert.Null(Find<Recorder<Tombstone>>(new("", "k", Amount)));
    }

    private static HandlerMethod? Find<THandler>(NewEvent published) =>
        new UndeclaredMethods(typeof(THandler), HandlerMethod.AllOf(typeof(THandler))).Find(ClusterModelFactory.Event(published));

    private sealed record Labeled(decimal Amount, string? Coupon);

    [EventType("envelope")]
    private sealed record Envelope<T>(T Body);

    private record Opening;

    private static class Carts
    {
        public sealed record Opened(string Id) : Opening;
    }

    private static class Tickets
    {
        public sealed record Opened(string Id) : Opening;
    }

    private sealed record CrateStacked(string Shelf);

    private sealed record CrateMoved(string Shelf, int Count)
    {
        [Upcast]
        public static CrateMoved From(CrateStacked old) => new(old.Shelf, 1);
    }

    private sealed class Groups(ConcurrentQueue<object> handled) : ITopicHandler<Debited>
    {
        public Task HandleAsync(TopicEvent<Debited> received, CancellationToken cancellationToken)
        {
            handled.Enqueue(received.Group);
            return Task.CompletedTask;
        }
    }

    private sealed class Layered : ITopicHandler<JsonElement>, ITopicHandler<AccountEvent>, ITopicHandler<Credited>
    {
        public Task HandleAsync(TopicEvent<JsonElement> received, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task HandleAsync(TopicEvent<AccountEvent> received, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task HandleAsync(TopicEvent<Credited> received, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
