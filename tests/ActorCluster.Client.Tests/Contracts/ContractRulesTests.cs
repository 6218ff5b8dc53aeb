using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Client;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Values.Serialization;
using Xunit;
using static ActorCluster.Tests.Client.Contracts.Orders;
using BuildContract = ActorCluster.Client.Hosting.Contracts.Contract;

namespace ActorCluster.Tests.Client.Contracts;

public sealed class ContractRulesTests
{
    private static readonly HashSet<string> NothingDeclared = [];

    private enum Moved { Placed, Paid, Canceled = 7 }

    private enum KeptName { Placed, Paid, [JsonStringEnumMemberName("Canceled")] Withdrawn }

    [Theory]
    [InlineData(typeof(int), typeof(decimal?), "")]
    [InlineData(typeof(long), typeof(int), "x: int64 becomes int32")]
    [InlineData(typeof(int?), typeof(int), "x: int32? becomes int32")]
    [InlineData(typeof(decimal), typeof(double), "x: decimal becomes double")]
    [InlineData(typeof(Guid?), typeof(string), "")]
    [InlineData(typeof(string), typeof(Guid), "x: string becomes guid")]
    [InlineData(typeof(double), typeof(decimal), "x: double becomes decimal")]
    [InlineData(typeof(long), typeof(double), "x: int64 becomes double")]
    [InlineData(typeof(DateTime), typeof(DateTimeOffset), "x: datetime becomes datetimeoffset")]
    [InlineData(typeof(int[]), typeof(ImmutableList<long>), "")]
    [InlineData(typeof(int[]), typeof(ImmutableHashSet<int>), "x: list becomes set")]
    [InlineData(typeof(int), typeof(List<int>), "x: int32 becomes list")]
    [InlineData(typeof(int), typeof(JsonElement), "x: int32 becomes opaque")]
    [InlineData(typeof(Box<int>), typeof(Converted), "x: object becomes opaque")]
    [InlineData(typeof(Status), typeof(Moved), "x: Canceled was 2, is 7")]
    [InlineData(typeof(Status), typeof(KeptName), "")]
    [InlineData(typeof(IReadOnlySet<Status?>), typeof(List<Inserted.Status?>), "x[]: 2 was Canceled, is Shipped")]
    [InlineData(typeof(Dictionary<int, Status>), typeof(ReadOnlyDictionary<string, Reused.Status>), "x[]: 2 was Canceled, is Shipped")]
    [InlineData(typeof(Dictionary<Status, int>), typeof(Dictionary<Inserted.Status, int>), "")]
    [InlineData(typeof(Dictionary<Status, int>), typeof(Dictionary<Reused.Status, int>), "x{}: Canceled is removed")]
    [InlineData(typeof(ByName<Status>), typeof(ByName<Inserted.Status>), "")]
    [InlineData(typeof(Box<Status>), typeof(ByName<Status>), "")]
    [InlineData(typeof(Box<Status>), typeof(ByName<Inserted.Status>), "x.value: 2 was Canceled, is Shipped")]
    [InlineData(typeof(Tree<int>), typeof(Tree<bool>), "x.value: int32 becomes boolean")]
    [InlineData(typeof(Box<int>), typeof(Demanding), "x.note: is new and has no default")]
    [InlineData(typeof(Box<int>), typeof(Computing), "")]
    [InlineData(typeof(Computing), typeof(Tree<int>), "x.children: is new and has no default")]
    [InlineData(typeof(Payment), typeof(Tender), "x#card is removed")]
    [InlineData(typeof(Payment), typeof(Labeled), "x.$type is removed")]
    [InlineData(typeof(Box<int>), typeof(Abstract), "x.$type: is new and has no default")]
    [InlineData(typeof(Chain), typeof(Box<string>), "x.value: recursive becomes string")]
    [InlineData(typeof(Box<string>), typeof(Chain), "x.value: string becomes recursive")]
    [InlineData(typeof(Chain), typeof(Box<Chain>), "")]
    [InlineData(typeof(Money?), typeof(Money), "x: object? becomes object")]
    [InlineData(typeof(Money?), typeof(Box<int>), "")]
    [InlineData(typeof(Box<int>), typeof(Initialized), "")]
    [InlineData(typeof(Box<int>), typeof(Stamped), "x.id: is new and has no default")]
    [InlineData(typeof(Box<(int, int)>), typeof(Sized), "")]
    [InlineData(typeof(Sized), typeof(Turned), "x.value: (Width, Height) becomes (Height, Width)")]
    [InlineData(typeof(PaidByDefault), typeof(CanceledByDefault), "x.value: the default changes")]
    public void A_type_replaces_another(Type before, Type after, string intent) =>
        Assert.Equal(intent, IntentsOf(ContractOf(after), ContractHistory.Empty.After(ContractOf(before), NothingDeclared)));

    [Fact]
    public void An_enum_that_the_options_store_by_name_may_shift()
    {
        var values = ValueSerializer.For(new() { Converters = { new JsonStringEnumConverter() } });
        var history = ContractHistory.Empty.After(ContractOf(typeof(Status), values), NothingDeclared);

        Assert.Equal("", IntentsOf(ContractOf(typeof(Inserted.Status), values), history));
        Assert.Equal("x: Canceled is removed", IntentsOf(ContractOf(typeof(RenamedValue.Status), values), history));
    }

    [Fact]
    public void A_naming_policy_changes_an_enum_s_stored_names()
    {
        var plain = ValueSerializer.For(new() { Converters = { new JsonStringEnumConverter() } });
        var shouting = ValueSerializer.For(new() { Converters = { new JsonStringEnumConverter(JsonNamingPolicy.SnakeCaseUpper) } });
        var history = ContractHistory.Empty.After(ContractOf(typeof(Status), plain), NothingDeclared);

        Assert.Equal("x: Placed becomes PLACED, and 2 more", IntentsOf(ContractOf(typeof(Status), shouting), history));
    }

    [Fact]
    public void A_rollback_forgets_no_member()
    {
        var history = new[] { typeof(Box<int>), typeof(Initialized), typeof(Box<int>) }
            .Aggregate(ContractHistory.Empty, (earlier, type) => earlier.After(ContractOf(type), NothingDeclared));

        Assert.Equal("x.tags is removed", IntentsOf(ContractOf(typeof(Box<long>)), history));
    }

    [Fact]
    public void An_added_member_stays_optional()
    {
        var history = new[] { typeof(Box<int>), typeof(Noted) }
            .Aggregate(ContractHistory.Empty, (earlier, type) => earlier.After(ContractOf(type), NothingDeclared));

        Assert.Equal("x.note: becomes required", IntentsOf(ContractOf(typeof(AlwaysNoted)), history));
    }

    [Fact]
    public void A_history_that_unpacks_without_end_is_damaged()
    {
        var huge = ContractHistory.Empty with { Accepted = [new string('a', 33 << 20)] };

        Assert.Contains("too large", Assert.Throws<ActorClusterException>(() => ContractHistory.Decode(huge.Encode())).Message);
    }

    [Fact]
    public void A_topic_that_returns_is_compared_with_the_last_build_that_had_it()
    {
        var history = ContractHistory.Empty.After(ContractOf(typeof(Box<int>)), NothingDeclared).After(new([], []), NothingDeclared);

        Assert.Equal("x.value: int32 becomes string", IntentsOf(ContractOf(typeof(Box<string>)), history));
    }

    [Fact]
    public void A_recorded_history_stays_readable()
    {
        const string Recorded =
            "H4sIAAAAAAACA5VOsQ6CQAz9l87EHCinx2ZAFw0hDi6EoRwdIAcYOIwJ8d+9wqCrHZr3+l7bN8MVRwvRDLe+tyODF7dL3VUQQV82pC14kOGwqpsnmol+LNRN"
            + "rTPcebw4BEQ5ZAY1VVB44C8U64UETGLsNBlW31wepNjyal44fNSaHtaJzqjUScZir7bB7pxIX6pDmITCV3wpndqShjXwN9N/vz/ufqYN/QAAAA==";
        var history = ContractHistory.Decode(Recorded);

        Assert.True(history.HasAccepted(ContractOf(typeof(Box<Status>))));
        Assert.Equal("x.value: 2 was Canceled, is Shipped", IntentsOf(ContractOf(typeof(Box<Reused.Status>)), history));

        // The two differ only in a default, which that release has not recorded.
        Assert.False(history.After(ContractOf(typeof(Box<Status>)), NothingDeclared).HasAccepted(ContractOf(typeof(PaidByDefault))));
    }

    /// <summary>The model is the list of all deployed enums.</summary>
    [Fact]
    public void No_accepted_build_gives_a_stored_number_another_name()
    {
        foreach (var seed in Tier.Seeds(1, Tier.Pick(20, 500)))
        {
            var random = new Random(seed);
            var history = ContractHistory.Empty;
            List<string[]> deployed = [];
            for (var step = 0; step < 20; step++)
            {
                string[] names = [.. Enumerable.Range(0, random.Next(1, 6)).Select(at => random.Next(6) == 0 ? $"B{at}" : $"A{at}")];
                var values = names.Index().ToDictionary(each => $"{each.Index}", each => new[] { each.Item });
                var build = new BuildContract(new() { ["x"] = new(Shape.Enum) { Values = values } }, []);
                var isSafe = deployed.TrueForAll(old => old.Zip(names).All(pair => pair.First == pair.Second));
                Assert.True(isSafe == (!IntentsOf(build, history).Contains(" was ")), $"seed {seed}, step {step}");
                if (isSafe)
                {
                    deployed.Add(names);
                    history = ContractHistory.Decode(history.After(build, NothingDeclared).Encode());
                    Assert.Same(history, history.After(build, NothingDeclared));
                }
            }
        }
    }

    private static BuildContract ContractOf(Type type, ValueSerializer? values = null) =>
        new(new() { ["x"] = Shapes.Of(type, values ?? ValueSerializer.Default) }, []);

    private static string IntentsOf(BuildContract build, ContractHistory history) =>
        string.Join("; ", ContractRules.ChangesOf(build, history).Select(change => change.Intent));

    private sealed record Box<T>(T Value);

    private sealed record ByName<T>([property: JsonConverter(typeof(JsonStringEnumConverter))] T Value);

    private sealed record Tree<T>(T Value, List<Tree<T>> Children);

    private sealed record Demanding(int Value)
    {
        public required string Note { get; init; }
    }

    private sealed record Noted(int Value, string? Note);

    private sealed record AlwaysNoted(int Value, [property: JsonRequired] string? Note);

    private sealed record PaidByDefault(Status Value = Status.Paid);

    private sealed record CanceledByDefault(Status Value = Status.Canceled);

    private sealed record Initialized(int Value)
    {
        public List<string> Tags { get; init; } = [];
    }

    private sealed record Stamped(int Value)
    {
        public Guid Id { get; init; } = Guid.NewGuid();
    }

    private sealed record Sized((int Width, int Height) Value);

    private sealed record Turned((int Height, int Width) Value);

    private sealed record Computing(int Value)
    {
        public int Twice => 2 * Value;
    }

    [JsonDerivedType(typeof(Card), "card")]
    private record Payment;

    private sealed record Card : Payment;

    [JsonDerivedType(typeof(Credit), "credit")]
    private record Tender;

    private sealed record Credit : Tender;

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
    [JsonDerivedType(typeof(LabeledCard), "card")]
    private record Labeled;

    private sealed record LabeledCard : Labeled;

    [JsonDerivedType(typeof(Concrete), "concrete")]
    private abstract record Abstract(int Value);

    private sealed record Concrete(int Value) : Abstract(Value);

    private sealed class Chain
    {
        public Chain? Value { get; init; }
    }

    private readonly record struct Money(int Value);

    [JsonConverter(typeof(OwnConverter))]
    private sealed record Converted(string Text);

    private sealed class OwnConverter : JsonConverter<Converted>
    {
        public override Converted Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => new(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, Converted value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.Text);
    }
}
