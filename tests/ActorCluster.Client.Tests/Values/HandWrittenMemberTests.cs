using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Client.Values.Serialization;
using Xunit;

namespace ActorCluster.Tests.Client.Values;

/// <summary>Classes whose declarations do not say what their getters and constructors do.</summary>
public sealed class HandWrittenMemberTests
{
    private static readonly ValueSerializer s_values = ValueSerializer.Default;

    [Fact]
    public void An_ignored_property_covers_only_the_field_that_it_shows()
    {
        Assert.Equal("{}", $"{s_values.WriteReadable(new Journal().Raise())}");
        Assert.Equal("$._notes", RefusedPath(new Journal().Raise().Note()));
    }

    [Fact]
    public void A_type_that_cannot_be_read_is_written_only_if_its_getters_show_all_fields()
    {
        Assert.Equal("""{"full":"a b"}""", $"{s_values.Write(new Person("a", "b", 0))}");
        Assert.Equal("$.pin", RefusedPath(new Person("a", "b", 7)));
    }

    [Theory]
    [InlineData("""{"amount":2,"cents":250,"tags":["a"]}""")]
    [InlineData("""{"tags":["a"],"cents":250,"amount":2}""")]
    public void A_view_does_not_overwrite_the_field_of_a_settable_property(string json) =>
        Assert.Equal("""{"amount":2,"cents":250,"tags":["a"]}""", $"{s_values.WriteReadable(s_values.Read<Price>(json)!)}");

    [Fact]
    public void A_computed_member_may_have_changed_if_it_shows_no_private_data() =>
        Assert.Equal(3, s_values.Read<Bill>("""{"days":3,"isOverdue":true,"summary":"3 days"}""")!.Days);

    [Fact]
    public void A_getter_that_shows_private_data_through_a_method_fails_the_read() =>
        Assert.Contains("Counter.Total", Assert.Throws<NotSupportedException>(() => s_values.Read<Counter>("""{"total":5}""")).Message);

    [Theory]
    [InlineData("""{"balance":5}""")]
    [InlineData("""{"interest":5}""")]
    [InlineData("""{"isRefunded":true}""")]
    public void A_getter_that_subtracts_or_compares_private_numbers_fails_the_read(string json) =>
        Assert.Throws<NotSupportedException>(() => s_values.Read<Wallet>(json));

    [Fact]
    public void A_refused_read_or_write_names_the_remedy()
    {
        Assert.Contains("[JsonIgnore]", Assert.Throws<NotSupportedException>(() => s_values.Read<Counter>("""{"total":5}""")).Message);
        Assert.Contains("[JsonInclude]", Assert.Throws<JsonException>(() => s_values.Write(new Journal().Note())).Message);
    }

    [Fact]
    public void A_getter_with_the_type_of_a_private_field_fails_the_read() =>
        Assert.Throws<NotSupportedException>(() => s_values.Read<Account>("""{"days":3,"since":"2020-01-01T00:00:00Z"}"""));

    [Fact]
    public void A_private_field_that_no_getter_of_its_type_shows_fails_the_write() =>
        Assert.Equal("$._owner", RefusedPath(new Account { Parts = 1 }.Assign()));

    [Theory]
    [InlineData("""{"days":3,"isOverdue":true}""")]
    [InlineData("""{"days":3,"daysPerPart":1}""")]
    public void A_getter_may_change_or_throw_beside_private_fields_of_other_types(string json) =>
        Assert.Equal(3, s_values.Read<Account>(json)!.Days);

    [Fact]
    public void A_record_that_changes_an_argument_is_refused_at_any_depth()
    {
        s_values.Write(new Discounted(5));
        Assert.Equal("$.Price", RefusedPath(new Discounted(500)));
        Assert.Equal("$.lines[1].Price", RefusedPath(new { lines = new Discounted[] { new(5), new(500) } }));
        Assert.Equal("$[0].Price", RefusedPath(new Dictionary<string, Discounted> { ["a"] = new(500) }));
    }

    private static string? RefusedPath(object value) => Assert.Throws<JsonException>(() => s_values.Write(value)).Path;

    private sealed record Discounted(int Price)
    {
        public int Price { get; init; } = Price > 100 ? Price - 10 : Price;
    }

    private sealed class Journal
    {
        private readonly List<string> _pending = [];
        private readonly List<string> _notes = [];
        private int _changes;

        [JsonIgnore]
        public IEnumerable<string> Events => _pending.AsReadOnly();

        [JsonIgnore]
        public bool IsChanged => _changes > 0;

        [JsonIgnore]
        public Guid Token => Guid.NewGuid();

        public Journal Raise()
        {
            _pending.Add($"{++_changes}");
            return this;
        }

        public Journal Note()
        {
            _notes.Add("1");
            return this;
        }
    }

    private sealed class Person(string first, string last, int pin)
    {
        public string Full => $"{first} {last}";

        public override string ToString() => $"{pin}";
    }

    private sealed class Price
    {
        private readonly List<string> _tags = [];
        private int _amount;

        public int Amount => _amount / 100;

        public int Cents { get => _amount; set => _amount = value; }

        public IReadOnlyList<string> Tags => _tags;
    }

    private sealed class Bill
    {
        private readonly List<string> _log = [];
        private readonly decimal _rate = 0.2m;
        private long _touches;
        private bool _isDirty;
        private string? _text;
        private int _term;

        public int Days { get => _term; set => _term = value; }

        public bool IsOverdue => Days > 30;

        public string Summary => _text ??= $"{Days} days";

        public void Touch() => _isDirty |= _log.Count > _rate * _touches++;
    }

    private sealed class Account
    {
        private string? _owner;
        private DateTime? _openedAt;

        public int Days { get; set; }

        public int Parts { get; set; }

        public bool IsOverdue => Days > 30;

        public int DaysPerPart => Days / Parts;

        public DateTime? Since => _openedAt;

        public Account Assign()
        {
            _owner ??= "Ada";
            return this;
        }

        public void Open() => _openedAt = DateTime.UnixEpoch;
    }

    private sealed class Wallet
    {
        private int _paid;
        private int _spent;
        private int _rate;

        public int Balance => _paid - _spent;

        public int Interest => _rate * (_paid - _spent);

        public bool IsRefunded => _spent == 42;

        public void Fill() => _paid = _spent = _rate = 1;
    }

    private sealed class Counter
    {
        private int _count;
        private long _cents;

        public int Total => Sum();

        public void Add() => _cents += _count++;

        private int Sum() => (int)(_count * _cents / 100);
    }
}
