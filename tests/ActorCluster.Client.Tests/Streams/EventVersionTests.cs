using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Client;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values.Serialization;
using Xunit;

namespace ActorCluster.Tests.Client.Streams;

/// <summary>Events that an earlier version of the application stored.</summary>
public sealed class EventVersionTests(StreamsHost fixture) : StreamsSuite(fixture)
{
    [Theory]
    [InlineData(typeof(Renamed), """{"amount": 5}""", "$.Value")]
    [InlineData(typeof(Settable), """{"amount": 5, "owner": "ann"}""", "$.Value")]
    [InlineData(typeof(Settable), """{"value": 5, "name": "ann"}""", "$.Owner")]
    [InlineData(typeof(Forwarding), """{"amount": 5}""", "$.Value")]
    [InlineData(typeof(Forwarding), """{"sum": 5}""", "$.Value")]
    [InlineData(typeof(Renamed), """{"amount": "5.50"}""", "$.Value")]
    [InlineData(typeof(Forwarding<decimal>), """{"amount": 5}""", "$.Value")]
    [InlineData(typeof(ZeroByDefault), """{"amount": 5}""", "$.Value")]
    [InlineData(typeof(Optional), """{"amount": 5, "charge": 1}""", "$.Fee")]
    [InlineData(typeof(Nested), """{"lines": [{"value": 1}, {"amount": 5}]}""", "$.Lines[1].Value")]
    [InlineData(typeof(Nested), """{"lines": [], "byName": {"a": {"amount": 5}}}""", "$.ByName[0].Value")]
    [InlineData(typeof(Nested), """{"lines": [], "means": {"kind": "card", "number": "1"}}""", "$.Means.Last")]
    [InlineData(typeof(Nested), """{"lines": [], "price": {"amount": 5}}""", "$.Price.Cents")]
    public void A_renamed_member_is_an_error_that_names_it(Type type, string json, string path) =>
        Assert.Equal(path, Assert.Throws<JsonException>(() => ValueSerializer.Default.ReadEvent(json, type)).Path);

    [Theory]
    [InlineData(typeof(Optional), """{"Amount": 5}""")]
    [InlineData(typeof(Optional), """{"amount": 5, "by": "ann"}""")]
    [InlineData(typeof(Defaults), """{"amount": 5, "by": "ann"}""")]
    [InlineData(typeof(Settable), """{"value": 5}""")]
    [InlineData(typeof(Settable), """{"value": 5, "urgent": true}""")]
    [InlineData(typeof(Forwarding), """{"value": 5, "by": "ann"}""")]
    [InlineData(typeof(Settable), """{"value": 5, "name": null}""")]
    [InlineData(typeof(Settable), """{"value": 5, "owner": "ann", "by": "bob"}""")]
    [InlineData(typeof(Renamed), """{"value": 5, "by": "ann"}""")]
    [InlineData(typeof(Forwarding), """{"value": 5, "amount": 5, "net": 5}""")]
    [InlineData(typeof(Forwarding), """{"value": 0, "amount": 0, "net": 0}""")]
    [InlineData(typeof(Forwarding), """{"value": 5, "net": 4}""")]
    [InlineData(typeof(Aliased), """{"amount": 5}""")]
    [InlineData(typeof(CardMeans), """{"kind": "card"}""")]
    public void Added_and_removed_members_are_no_error(Type type, string json) =>
        Assert.IsType(type, ValueSerializer.Default.ReadEvent(json, type));

    [Fact]
    public async Task A_load_does_not_read_a_renamed_member_as_zero()
    {
        await AppendAsync(new NewEvent(nameof(Renamed), "k", """{"amount": 100}"""));
        var failure = await Assert.ThrowsAsync<JsonException>(LoadAsync<All<Renamed>>);
        Assert.Contains("at offset 1", failure.Message);
        Assert.Contains("[JsonPropertyName(\"amount\")]", failure.Message);
    }

    [Fact]
    public async Task Old_events_are_upcast_in_steps_and_from_raw_JSON()
    {
        await AppendAsync(new First(100), new Second(2), new Third(3, "USD"), new NewEvent("legacy", "k", "[4]"));
        Third[] expected = [new(1, "EUR"), new(2, "EUR"), new(3, "USD"), new(4, "DEM")];
        Assert.Equal(expected, (await LoadAsync<All<Third>>()).State!.Events);
        Assert.Equal<IPayment>(expected, (await LoadAsync<All<IPayment>>()).State!.Events);
        Assert.Equal(new(5, "EUR"), (await UpdateAsync<All<Third>>(_ => [new First(500)])).State!.Events[^1]);
    }

    [Fact]
    public async Task An_upcast_of_the_own_type_reads_both_shapes()
    {
        await AppendAsync(new NewEvent(nameof(Mixed), "k", """{"amount": 1}"""), new Mixed(2));
        Assert.Equal([new(1), new(2)], (await LoadAsync<All<Mixed>>()).State!.Events);
    }

    [Theory]
    [InlineData(typeof(NotStatic), "must be static")]
    [InlineData(typeof(Circular), "cycle")]
    [InlineData(typeof(SameName), "two classes")]
    public void A_malformed_upcast_is_an_error(Type type, string problem) =>
        Assert.Contains(problem, Assert.Throws<InvalidOperationException>(() => EventClass.Of(type)).Message);

    [Fact]
    public async Task An_event_with_many_kinds_of_members_comes_back_equal_under_any_key()
    {
        var sent = new Rich(new(long.MaxValue), 1e-28m, DateOnly.MaxValue, TimeSpan.MinValue, new CardMeans("1"), null, 0, "a\0b😀");
        foreach (var key in new[] { "a/b c+d&e=f%2F#?", " ", "..", "Ünï😀" })
        {
            await Cluster.AppendUncheckedAsync(Topic, key, 0, [sent]);
            Assert.Equal([sent], (await Cluster.Streams.Of<All<Rich>>(Topic).LoadAsync(key)).State!.Events);
        }
    }

    private interface IPayment;

    private sealed class All<T>
    {
        public List<T> Events { get; } = [];

        public void Apply(T data) => Events.Add(data);
    }

    private static class Euros
    {
        public sealed record Paid(decimal Amount);
    }

    private static class Cents
    {
        public sealed record Paid(decimal Amount);
    }

    [EventType("Paid")]
    private sealed record AnyPaid(decimal Amount);

    private sealed record Renamed(decimal Value);

    private sealed record Forwarding(decimal Value, decimal Fee)
    {
        public decimal Amount => Value;

        [JsonIgnore]
        public decimal Sum => Value;

        public decimal Net => Value - Fee;
    }

    private sealed record Forwarding<T>(T Value)
    {
        public T Amount => Value;
    }

    private sealed record ZeroByDefault(decimal Value = 0);

    private sealed record Aliased([property: JsonPropertyName("amount")] decimal Value);

    private sealed record Optional(decimal Amount, int? Fee);

    private sealed record Defaults(decimal Amount, string? Note = null, string Currency = "EUR");

    private sealed class Settable
    {
        public decimal Value { get; set; }

        public string Owner { get; set; } = "";

        public string Currency { get; init; } = "EUR";
    }

    private readonly record struct Money(long Cents);

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
    [JsonDerivedType(typeof(CardMeans), "card")]
    private abstract record Means;

    private sealed record CardMeans(string Last) : Means;

    private sealed record Nested(List<Renamed> Lines, Dictionary<string, Renamed>? ByName, Means? Means, Money? Price);

    private sealed record Rich(Money Price, decimal Tiny, DateOnly Day, TimeSpan Span, Means By, string? None, int? Zero, string Text);

    private sealed record First(int Cents) : IPayment;

    private sealed record Second(decimal Euros) : IPayment
    {
        [Upcast]
        private static Second From(First old) => new(old.Cents / 100m);
    }

    private sealed record Third(decimal Amount, string Currency) : IPayment
    {
        [Upcast]
        private static Third From(Second old) => new(old.Euros, "EUR");

        [Upcast("legacy")]
        private static Third From(JsonElement old) => new(old[0].GetDecimal(), "DEM");
    }

    private sealed record Mixed(decimal Value)
    {
        [Upcast(nameof(Mixed))]
        private static Mixed From(JsonElement json) =>
            new((json.TryGetProperty("amount", out var old) ? old : json.GetProperty("value")).GetDecimal());
    }

    private sealed record NotStatic
    {
        [Upcast]
        public NotStatic From(First old) => this;
    }

    private sealed record Circular
    {
        [Upcast]
        public static Circular From(Circular old) => old;
    }

    [EventType(nameof(First))]
    private sealed record SameName
    {
        [Upcast]
        public static SameName From(First old) => new();
    }
}
