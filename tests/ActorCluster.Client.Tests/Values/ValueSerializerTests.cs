using System.Collections.ObjectModel;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ActorCluster.Client;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values.Serialization;
using Xunit;

namespace ActorCluster.Tests.Client.Values;

public sealed class ValueSerializerTests
{
    private static readonly ValueSerializer s_values = ValueSerializer.Default;

    private interface INamed
    {
        string Name { get; }
    }

    [Fact]
    public void A_value_that_would_not_come_back_is_refused_with_the_name_of_the_member()
    {
        var cycle = new Link();
        cycle.Next = cycle;
        (object Value, string Member)[] cases =
        [
            (new Box<Animal>(new Dog("Rex", 3)), "$.Item: a Dog would be kept only as a Animal, without Age"),
            (new Box<INamed>(new Dog("Rex", 3)), "Age"),
            (new { pets = Enumerable.Range(1, 2).Select(Animal (age) => new Dog("Rex", age)) }, "pets"),
            (new Box<object>(new Safe().Hide(7)), "$.Item._code"),
            (new Box<Opaque[]>([new(7)]), "$.Item[0].cents"),
            (new Taxed(100), "$.Price"),
            (new Filtered().Add(-1), "$.Items"),
            (new Page { Total = 9 }, "$.Total"),
            (new Box<StringBuilder>(new("text")), "$.Item"),
            (new Box<string>("\ud83d"), "$.Item"),
            (new Box<int[,]>(new int[1, 1]), "$.Item"),
            (new Box<Dictionary<Animal, int>>(new() { [new("Rex")] = 1 }), "$.Item"),
            (new Box<Money>(new(5, "EUR")), "$.Item.Currency"),
            (new { id = 1, Id = 2 }, "id"),
            (cycle, "$.Next.Next"),
        ];
        Assert.All(cases, each => Assert.Contains(each.Member, Assert.Throws<JsonException>(() => s_values.Write(each.Value)).Message));
    }

    [Fact]
    public void Values_that_the_web_defaults_wrote_completely_keep_their_JSON()
    {
        object[] values =
        [
            new { Total = 5, Day = DayOfWeek.Friday, Lines = new[] { new { Sku = "tea" } } },
            new Box<object>(new Dog("Rex", 3)), new Box<INamed>(new Animal("Rex")), new Priced().Set(5), new Wrapped { Total = 5 },
            new Dictionary<string, object?> { ["a"] = 1, ["b"] = null, ["c"] = new[] { "x" }, ["d"] = new Uri("http://a/b") },
            new JsonObject { ["A"] = 1 }, JsonElement.Parse("[1]"), new Aggregate().Raise(), "text", 1.5m, DayOfWeek.Friday,
            new Box<object[]>([new Version(1, 2), new ReadOnlyMemory<byte>([1]), new DateOnly(2030, 1, 2), KeyValuePair.Create(1, 2)]),
            new Box<Memory<int>>(new[] { 1 }), new Box<ReadOnlyCollection<int>>(new([1])), new Dictionary<DayOfWeek, int> { [0] = 1 },
            new Box<SortedSet<int>>(new([1, 2], Comparer<int>.Create((a, b) => b - a))), new Box<JsonElement?>(JsonElement.Parse("null")),
        ];
        Assert.All(values, value => Assert.Equal(JsonSerializer.Serialize(value, JsonSerializerOptions.Web), $"{s_values.Write(value)}"));
    }

    [Fact]
    public void A_member_that_cannot_be_restored_fails_the_read()
    {
        Assert.Contains("Priced.Total", Assert.Throws<NotSupportedException>(() => s_values.Read<Priced>("""{"total":5}""")).Message);
        Assert.Equal(0, s_values.Read<Priced>("""{"total":0}""")!.Total);
    }

    [Fact]
    public void A_state_must_be_readable_by_its_own_type()
    {
        Assert.Equal([1], s_values.Read<Filtered>(s_values.WriteReadable(new Filtered().Add(1)))!.Items);
        Assert.Contains("$.item", Assert.Throws<JsonException>(() => s_values.WriteReadable(new Box<INamed>(new Animal("a")))).Message);
        Assert.Contains("$.Item", Assert.Throws<JsonException>(() => s_values.WriteReadable(new Box<object>(new Animal("a")))).Message);
    }

    [Fact]
    public void A_private_field_of_an_abstract_record_is_data()
    {
        Assert.Equal("{}", $"{s_values.Write(new Invoice())}");
        Assert.Contains("$._stage", Assert.Throws<JsonException>(() => s_values.Write(new Invoice().Pay())).Message);
    }

    [Fact]
    public void A_value_that_occurs_twice_is_compared_in_both_places() =>
        Assert.Contains("$._saved", Assert.Throws<JsonException>(() => s_values.Write(new Draft { Lines = [1] }.Save())).Message);

    [Fact]
    public void A_type_that_can_never_be_read_fails_its_check() =>
        Assert.Contains("'cents'", Assert.Throws<JsonException>(() => s_values.Check(typeof(Opaque))).Message);

    [Fact]
    public void Ordinary_types_are_written_without_being_read_back() => Assert.All(
        [typeof(Animal), typeof(Link), typeof(List<(int, Guid?)>), new { a = DayOfWeek.Friday }.GetType()],
        type => Assert.True(PlainTypes.Includes(s_values.ContractOf(type))));

    [Fact]
    public void Options_can_allow_cycles_and_names_that_differ_in_case()
    {
        var values = ValueSerializer.For(new() { ReferenceHandler = ReferenceHandler.Preserve });
        var cycle = new Link();
        cycle.Next = cycle;
        var copy = values.Read<Link>(values.Write(cycle))!;
        Assert.Same(copy, copy.Next);
        Assert.Equal(new Twins { Id = 1, ID = 2 }, values.Read<Twins>(values.Write(new Twins { Id = 1, ID = 2 })));
    }

    [Fact]
    public void An_event_and_a_commit_keep_the_data_that_their_object_had()
    {
        var order = new Twin { Id = 1 };
        var made = NewEvent.Of("t", "k", order);
        var commit = new AtomicCommit().PutValue("k", order).StartSaga("d", order, "s");
        var body = CommitJson.Of(commit.Draft.ToRequest(s_values)).ToArray();
        order.Id = 2;
        Assert.Equal(body, CommitJson.Of(commit.Draft.ToRequest(s_values)).ToArray());
        Assert.Equal(new NewEvent("t", "k", """{"id":1}"""), made);
        Assert.Equal("""{"Id":1}""", $"{made.With(ValueSerializer.For(new())).Data}");
        Assert.Equal("3", $"{(made with { Data = "3" }).With(ValueSerializer.For(new())).Data}");
    }

    [Theory]
    [InlineData("""{"total":5}""", """{"total":5}""")]
    [InlineData("[1]", "[1]")]
    [InlineData("[urgent] call", "\"[urgent] call\"")]
    [InlineData("1234", "\"1234\"")]
    public void A_string_is_JSON_input_only_if_it_holds_an_object_or_an_array(string text, string json) =>
        Assert.Equal(json, $"{s_values.WriteInput(text)}");

    [Fact]
    public void Rows_fill_private_setters_tuples_and_simple_types()
    {
        var rows = SqlValues.Of(s_values);
        Assert.Equal(7, rows.Rows<Aggregate>(["event_count"], [[7L]])[0].EventCount);
        Assert.Equal([("a", true)], rows.Rows<(string, bool)>(["name", "paid"], [["a", 1L]]));
        Assert.Equal([1.5m, null], rows.Rows<decimal?>(["sum"], [["1.5"], [null]]));
        Assert.Contains("Twin.Id", Assert.Throws<JsonException>(() => rows.Rows<Twin>(["max(id)"], [[1L]])).Message);
    }

    private sealed record Box<T>(T Item);

    private record Animal(string Name) : INamed;

    private sealed record Dog(string Name, int Age) : Animal(Name);

    private sealed record Taxed(decimal Price)
    {
        public decimal Price { get; } = Price * 1.2m;
    }

    private record Twin
    {
        public int Id { get; set; }
    }

    private sealed record Twins : Twin
    {
        public int ID { get; set; }
    }

    private abstract record Stage;

    private sealed record Unpaid : Stage;

    private sealed record Paid : Stage;

    private sealed class Invoice
    {
        private Stage _stage = new Unpaid();

        public Invoice Pay()
        {
            _stage = _stage as Paid ?? new Paid();
            return this;
        }
    }

    private sealed class Draft
    {
        private int[]? _saved;

        public int[] Lines { get; set; } = [];

        public Draft Save()
        {
            _saved ??= Lines;
            return this;
        }
    }

    private sealed class Link
    {
        public Link? Next { get; set; }
    }

    private sealed class Page : List<int>
    {
        public int Total { get; set; }
    }

    private sealed class Opaque(int cents)
    {
        public override string ToString() => $"{cents}";
    }

    private sealed class Safe
    {
        private int _code;

        public Safe Hide(int code)
        {
            _code += code;
            return this;
        }
    }

    private sealed class Filtered
    {
        private readonly List<int> _items = [];

        public INamed Keeper { get; } = new Animal("Rex");

        public IEnumerable<int> Items => _items.Where(item => item > 0);

        public Filtered Add(int item)
        {
            _items.Add(item);
            return this;
        }
    }

    private sealed class Priced
    {
        private long _cents;

        public decimal Total => _cents / 100m;

        public Priced Set(int total)
        {
            _cents = total * 100;
            return this;
        }
    }

    private sealed class Wrapped
    {
        public int total;

        public int Total { get => total; set => total = value; }
    }

    private sealed class Aggregate
    {
        private readonly Lock _gate = new();
        private readonly List<string> _pending = [];
        private string? _cache;

        [JsonIgnore]
        public IReadOnlyList<string> Events => _pending;

        public int EventCount { get; private set; }

        public string Summary => _cache ??= $"{EventCount} events";

        public Aggregate Raise()
        {
            lock (_gate)
            {
                _pending.Add($"{++EventCount}");
                return this;
            }
        }
    }

    [JsonConverter(typeof(AmountOnly))]
    private sealed record Money(int Amount, string Currency);

    private sealed class AmountOnly : JsonConverter<Money>
    {
        public override Money Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => new(reader.GetInt32(), "USD");

        public override void Write(Utf8JsonWriter writer, Money value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.Amount);
    }
}
