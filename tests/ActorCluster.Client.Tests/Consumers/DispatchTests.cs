using System.Collections.Concurrent;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Legacy.Consumers;
using ActorCluster.Client.Legacy.Topics;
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
        await host.Cluster.Streams.AppendAsync("t", "ann", 0, [new Credited(100), new Debited(30)]);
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
    [InlineData("Credited", Amount, true)]
    [InlineData("bank.payment", Amount, true)]
    [InlineData("", Amount, true)]
    [InlineData("debited", Amount, true)]
    [InlineData("Timer", Amount, true)]
    [InlineData("Terminated", Amount, true)]
    [InlineData(nameof(Both), Amount, true)]
    [InlineData(nameof(Groups), Amount, true)]
    [InlineData(nameof(CrateStacked), Amount, true)]
    [InlineData("Debited", Amount, false)]
    [InlineData("parcel.lost", Amount, false)]
    public void The_only_method_reads_foreign_types_but_no_other_class(string type, string data, bool isHandled) =>
        Assert.Equal(isHandled, Find<Recorder<Credited>>(new(type, "k", data)) is not null);

    [Fact]
    public void A_class_that_only_a_newer_version_has_is_not_read_as_a_known_one()
    {
        Assert.Null(Find<Recorder<Credited>>(From("ActorCluster.Client.Tests")));
        Assert.NotNull(Find<Recorder<Credited>>(From("Bank.Contracts")));

        static NewEvent From(string assembly) => new("AddedInVersion2", "k", Amount)
        {
            Headers = new Dictionary<string, string> { [ClassHeader.Name] = $"Shop.AddedInVersion2, {assembly}" },
        };
    }

    [Fact]
    public void A_string_typed_event_that_passes_on_the_headers_of_an_object_stays_foreign() => Assert.NotNull(
        Find<Recorder<Credited>>(new("bank.payment", "k", Amount) { Headers = NewEvent.For("k", new Debited(5)).Headers }));

    [Fact]
    public void A_view_reads_a_string_typed_event_that_has_the_name_of_a_class()
    {
        Assert.NotNull(Find<Recorder<AmountView>>(NewEvent.Of(nameof(Debited), "k", new Debited(5))));
        Assert.NotNull(Find<Recorder<AmountView>>(NewEvent.Of("parcel.lost", "k", new ParcelLost("here"))));
        Assert.Null(Find<Recorder<AmountView>>(NewEvent.For("k", new Debited(5))));
        Assert.Null(Find<Recorder<Stocked>>(NewEvent.Of(nameof(Debited), "k", new Debited(5))));
    }

    [Fact]
    public void An_event_is_not_read_as_another_class_with_its_name()
    {
        Assert.NotNull(Find<Recorder<Carts.Opened>>(NewEvent.For("k", new Carts.Opened("a"))));
        Assert.Null(Find<Recorder<Carts.Opened>>(NewEvent.For("k", new Tickets.Opened("a"))));
    }

    [Fact]
    public async Task Only_the_objects_of_the_application_are_checked_for_renamed_members()
    {
        await using var host = await StartAsync(services => services.AddConsumer<Recorder<Labeled>>("t", "g"));
        var foreign = new NewEvent(nameof(Labeled), "k", """{"amount":5,"customer":"ann"}""");
        await host.Cluster.Topics.PublishAsync("t", [foreign, foreign with { Headers = ClassHeader.HeadersOf(typeof(Labeled)) }]);
        await host.Clock.SettleAsync();

        Assert.Equal([new Labeled(5, null)], Handled);
        Assert.Equal(1, (await host.Cluster.Topics.GetGroupAsync("t", "g"))!.DeadLetters);
    }

    [Fact]
    public void An_appended_event_stays_with_its_class_after_its_members_were_renamed() => Assert.Null(
        Find<Recorder<Credited>>(new(nameof(CrateStacked), "k", Amount) { MessageId = $"{Guid.NewGuid():N}" }));

    [Fact]
    public void The_most_specific_method_gets_an_event()
    {
        Assert.Equal(typeof(Credited), Find<Layered>(NewEvent.For("k", new Credited(1)))?.DataType);
        Assert.Equal(typeof(AccountEvent), Find<Layered>(NewEvent.For("k", new Debited(1)))?.DataType);
        Assert.Equal(typeof(JsonElement), Find<Layered>(NewEvent.For("k", new CrateStacked("a")))?.DataType);
        Assert.Null(Find<Both>(new("bank.payment", "k", Amount)));
    }

    [Fact]
    public void A_method_gets_the_types_that_its_class_upcasts()
    {
        var old = NewEvent.For("k", new CrateStacked("a"));

        Assert.Equal(new CrateMoved("a", 1), Find<Recorder<CrateMoved>>(old)!.Reader!.Read(ClusterModelFactory.Event(old)));
    }

    [Fact]
    public void An_object_without_a_class_of_its_own_is_refused()
    {
        object[] nameless = [new { amount = 1 }, "text", new[] { new Credited(1) }, NewEvent.Of("a", "k", 1), CancellationToken.None];

        Assert.All(nameless, data => Assert.Throws<ArgumentException>(() => NewEvent.For("k", data)));
    }

    [Theory]
    [InlineData(true, "Shop.OrderShipped, Ordering", "skips events of type 'OrderShipped'")]
    [InlineData(true, "", "skips events of type 'OrderShipped'")]
    [InlineData(false, "Shop.OrderShipped, Ordering", "reads events of type 'OrderShipped' as AmountView")]
    public void An_event_of_another_name_is_skipped_on_request_or_else_read_and_warns_once(bool skips, string by, string warning)
    {
        var methods = new HandlerMethods(typeof(Recorder<AmountView>)) { SkipsOtherTypes = skips };
        var headers = new Dictionary<string, string> { [ClassHeader.Name] = by };
        var other = ClusterModelFactory.Event(new("OrderShipped", "k", Amount) { Headers = headers });
        List<string> warnings = [];

        Assert.All([other, other], each => Assert.Equal(skips, methods.Choose(each, warnings.Add) is null));
        Assert.NotNull(methods.Choose(ClusterModelFactory.Event(new(nameof(AmountView), "k", Amount)), warnings.Add));
        Assert.NotNull(methods.Choose(ClusterModelFactory.Event(new("", "k", Amount)), warnings.Add));
        Assert.Contains(warning, Assert.Single(warnings));
    }

    [Fact]
    public void Setting_headers_does_not_change_the_method()
    {
        var published = NewEvent.For("k", new Debited(5)) with { Headers = new Dictionary<string, string> { ["user"] = "ann" } };

        Assert.Equal("ann", published.Headers["user"]);
        Assert.Null(Find<Recorder<AmountView>>(published));
        Assert.Null(Find<Recorder<AmountView>>(published with { Headers = null }));
    }

    [Fact]
    public void A_method_for_a_base_class_gets_each_of_two_namesakes_as_its_own_class()
    {
        Assert.Equal(typeof(Carts.Opened), Find<Recorder<Opening>>(NewEvent.For("k", new Carts.Opened("a")))?.Reader?.Type);
        Assert.Equal(typeof(Tickets.Opened), Find<Recorder<Opening>>(NewEvent.For("k", new Tickets.Opened("a")))?.Reader?.Type);
    }

    [Fact]
    public void A_method_for_tombstones_gets_only_deletions()
    {
        Assert.NotNull(Find<Recorder<Tombstone>>(new("", "k", "null")));
        Assert.Null(Find<Recorder<Tombstone>>(new("", "k", Amount)));
    }

    private static HandlerMethod? Find<THandler>(NewEvent published) =>
        new HandlerMethods(typeof(THandler)).Find(ClusterModelFactory.Event(published));

    private sealed record AmountView(decimal Amount);

    private sealed record Labeled(decimal Amount, string? Coupon);

    private sealed record Stocked(decimal Amount);

    private sealed class Stock
    {
        public decimal Amount { get; private set; }

        public void Apply(Stocked stocked) => Amount += stocked.Amount;
    }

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

    [EventType("parcel.lost")]
    private sealed record ParcelLost(string Where);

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
