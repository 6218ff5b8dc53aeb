using System.Collections.Concurrent;
using System.Collections.ObjectModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Sagas.Typed;
using Xunit;

namespace ActorCluster.Tests.Sagas;

public sealed class StateJsonTests
{
    private readonly StateJson<Order> _json = new("order", null);

    [Fact]
    public void Input_and_steps_reach_a_private_setter()
    {
        const string Approved = """{"isApproved": true}""";
        Assert.True(_json.Read<Order>(Approved).IsApproved);
        Assert.True(_json.Merge(new Order(), Approved).IsApproved);
    }

    [Fact]
    public void A_null_stays_in_a_dictionary_that_can_hold_it()
    {
        var state = new StateJson<Dictionary<string, JsonElement>>("any", null).Merge([], """{"coupon": null}""");
        Assert.Equal(JsonValueKind.Null, state["coupon"].ValueKind);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_step_can_return_any_class_of_a_polymorphic_state(bool isStrict)
    {
        var json = new StateJson<Phase>("phase", isStrict ? JsonSerializerOptions.Strict : null);
        Phase[] phases = [new(), new Fresh("tea"), new Fresh(null), new Paid(0)];
        Assert.All(phases, before => Assert.All(phases, after => Assert.Equal(after, AfterStep(json, before, after))));
    }

    [Fact]
    public void A_step_can_remove_a_key_from_a_state_of_numbers() =>
        Assert.Empty(AfterStep<Dictionary<string, int>>(new("stock", null), new() { ["tea"] = 1 }, []));

    [Fact]
    public void A_string_that_holds_JSON_comes_back_as_that_string() => Assert.Equal("[1]", _json.Read<string>(_json.TextOf("[1]")));

    [Fact]
    public void A_removed_key_differs_from_a_null() => Assert.Equal(
        ["b"], AfterStep<Dictionary<string, string?>>(new("notes", null), new() { ["a"] = "", ["b"] = "" }, new() { ["b"] = null }).Keys);

    [Fact]
    public void A_property_that_is_written_differently_each_time_is_not_called_lost()
    {
        var json = new StateJson<Salted>("salted", null);
        Assert.Equal("a", (string?)json.WriteResult(new("a"))["text"]);
    }

    [Fact]
    public void A_stored_value_that_a_private_setter_cannot_take_is_found()
    {
        var failure = Assert.Throws<JsonException>(() => _json.Merge(new(), """{"isApproved": "by Ada"}"""));
        Assert.Contains("$.isApproved", failure.Message);
    }

    [Fact]
    public void A_false_that_the_options_would_leave_out_stays_false()
    {
        var options = new JsonSerializerOptions { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault };
        var json = new StateJson<Parcel>("parcel", options);
        var changes = StateJson<Parcel>.Changes(json.Write(new()), json.Write(new() { IsInsured = false }));
        Assert.False(json.Merge(json.Merge(new(), $"{changes}"), "{}").IsInsured);
    }

    [Fact]
    public void A_stack_keeps_its_order() =>
        Assert.Equal([3, 2, 1], new StateJson<Parcel>("parcel", null).Merge(new() { Stops = new([1, 2, 3]) }, "{}").Stops);

    [Fact]
    public void Collections_with_setters_keep_their_comparers_unless_that_would_cost_an_item()
    {
        var json = new StateJson<Parcel>("parcel", null);
        var parcel = json.Merge(new(), """{"fees": {"EUR": 2}, "tags": ["GIFT"]}""");
        Assert.Equal((true, true), (parcel.Fees.ContainsKey("eur"), parcel.Tags.Contains("gift")));
        parcel = json.Merge(new(), """{"fees": {"EUR": 2, "eur": 3}, "tags": ["GIFT", "gift"]}""");
        Assert.Equal((2, 2), (parcel.Fees.Count, parcel.Tags.Count));
    }

    [Theory]
    [InlineData(JsonIgnoreCondition.WhenWritingNull)]
    [InlineData(JsonIgnoreCondition.WhenWritingDefault)]
    public void A_property_that_a_step_has_cleared_stays_null_for_all_later_steps(JsonIgnoreCondition condition)
    {
        var json = new StateJson<Cart>("cart", new(JsonSerializerOptions.Web) { DefaultIgnoreCondition = condition });
        string[] outputs = ["""{"coupon": null}""", "{}", """{"items": 2}"""];
        Assert.Equal(new Cart(null, 2), outputs.Aggregate(new Cart(), json.Merge));
        Assert.Equal(new Cart("gift"), json.Merge(new Cart(null), """{"Coupon": "gift"}"""));
        Assert.True(json.WriteResult(new Cart(null)).ContainsKey("coupon"));
    }

    [Fact]
    public void Get_only_collections_keep_their_comparers()
    {
        var order = _json.Merge(new Order(), """{"rates": {"EUR": 2}, "tags": ["GIFT"]}""");
        Assert.Equal((2, true), (order.Rates["eur"], order.Tags.Contains("gift")));
    }

    [Fact]
    public void Other_get_only_collections_are_read_too()
    {
        var order = _json.Read<Order>("""{"lines": [1], "sizes": ["S"], "stock": {"A": 2}}""");
        Assert.Equal((1, true, 2), (order.Lines.Count, order.Sizes.Contains("s"), order.Stock.GetValueOrDefault("a")));
    }

    [Fact]
    public void A_queue_of_an_interface_is_not_dropped_silently() =>
        Assert.Contains("$.events[0]", Assert.Throws<NotSupportedException>(() => _json.Read<Order>("""{"events": [{}]}""")).Message);

    [Fact]
    public void Members_that_earlier_releases_ignored_stop_no_saga() =>
        Assert.Equal(3, new StateJson<Auction>("auction", null).Merge(new Auction(), """{"bids": 3}""").Bids);

    private static T AfterStep<T>(StateJson<T> json, T before, T after)
        where T : class => json.Merge(before, json.OutputOf(json.Write(before), after, mayListRemoved: true));

    [JsonDerivedType(typeof(Fresh), "fresh")]
    [JsonDerivedType(typeof(Paid), 2)]
    private record Phase;

    private sealed record Fresh(string? Sku) : Phase;

    private sealed record Paid(int Receipt) : Phase;

    private sealed record Salted(string Text)
    {
        public string Hash => $"{Guid.NewGuid()}{Text}";
    }

    private sealed record Cart(string? Coupon = "welcome", int Items = 0);

    private sealed class Parcel
    {
        public bool IsInsured { get; set; } = true;

        public Stack<int> Stops { get; set; } = [];

        public Dictionary<string, int> Fees { get; set; } = new(StringComparer.OrdinalIgnoreCase);

        public HashSet<string> Tags { get; init; } = new(StringComparer.OrdinalIgnoreCase);
    }

    private sealed class Order
    {
        public bool IsApproved { get; private set; }

        public Dictionary<string, int> Rates { get; } = new(StringComparer.OrdinalIgnoreCase);

        public Queue<IComparable> Events { get; } = [];

        public Collection<int> Lines { get; } = [];

        public SortedSet<string> Sizes { get; } = new(StringComparer.OrdinalIgnoreCase);

        public ConcurrentDictionary<string, int> Stock { get; } = new(StringComparer.OrdinalIgnoreCase);

        public HashSet<string> Tags { get; } = new(StringComparer.OrdinalIgnoreCase);
    }

    private sealed class Auction
    {
        public double Best = double.PositiveInfinity;

        public int Bids { get; set; }

        public string? Winner { get; private set => field = value ?? throw new FormatException("a winner needs a name"); }
    }
}
