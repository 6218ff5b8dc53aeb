using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.ComponentModel.DataAnnotations.Schema;
using System.Net;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ActorCluster.Client;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.Carts;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A member that no column can hold fails the start, and not the first stream that sets it.</summary>
public sealed class UnreadableMemberTests(SharedNode node) : DatabaseTest(node)
{
    internal interface IPolicy;

    [Theory]
    [InlineData(typeof(Shipping), "", "add [JsonDerivedType]")]
    [InlineData(typeof(IPolicy), "", "add [JsonDerivedType]")]
    [InlineData(typeof(Discount), "", "with a name for each subclass")]
    [InlineData(typeof(Leg?[]), "[].Shipping", "add [JsonDerivedType]")]
    [InlineData(typeof(IReadOnlySet<Shipping>), "[]", "add [JsonDerivedType]")]
    [InlineData(typeof(Payment), ".Policy", "add [JsonDerivedType]")]
    [InlineData(typeof(Dictionary<Article, int>), "", "Article cannot be a dictionary's key")]
    [InlineData(typeof(ReadOnlyDictionary<Article, int>), "", "Article cannot be a dictionary's key")]
    [InlineData(typeof(Dictionary<Colour, int>), "", "Colour cannot be a dictionary's key")]
    [InlineData(typeof(Dictionary<byte[], int>), "", "cannot be a dictionary's key")]
    [InlineData(typeof(Dictionary<Type, int>), "", "cannot be a dictionary's key")]
    [InlineData(typeof(List<Gift>), "[]", "cannot tell the cases of Gift apart")]
    [InlineData(typeof(Waypoint), ".Shipping", "add [JsonDerivedType]")]
    [InlineData(typeof(FrozenSet<string>), "", "choose another type")]
    [InlineData(typeof(FrozenDictionary<string, int>), "", "choose another type")]
    [InlineData(typeof(int[,]), "", "choose another type")]
    [InlineData(typeof(Type), "", "choose another type")]
    [InlineData(typeof(IPAddress), "", "give it a JSON converter")]
    public void An_unreadable_part_is_named_with_its_fix(Type type, string path, string fix)
    {
        var loss = UnreadableParts.Find(type, ValueSerializer.Default);

        Assert.Equal(path, loss?.Path);
        Assert.Contains(fix, loss?.Reason);
    }

    [Theory]
    [InlineData(typeof(Dictionary<Size, Colour>))]
    [InlineData(typeof(Dictionary<DayOfWeek, TimeOnly?>))]
    [InlineData(typeof(ImmutableDictionary<Guid, ImmutableArray<Article>>))]
    [InlineData(typeof(ReadOnlyDictionary<DateOnly, BigInteger>))]
    [InlineData(typeof(Dictionary<string, object>))]
    [InlineData(typeof((int, Uri, byte[], JsonElement, JsonNode, Version, Int128)))]
    [InlineData(typeof(Dictionary<string, JsonObject>))]
    [InlineData(typeof(Dictionary<string, JsonValue>))]
    [InlineData(typeof(Dictionary<string, Reward>))]
    [InlineData(typeof((Dictionary<Uri, int>, Dictionary<bool, int>, Dictionary<char, int>, Dictionary<DateTime, int>)))]
    [InlineData(typeof(Folder))]
    public void A_readable_type_is_accepted(Type type) => Assert.Null(UnreadableParts.Find(type, ValueSerializer.Default));

    [Fact]
    public void A_converter_in_the_clients_options_makes_a_type_readable()
    {
        var values = ValueSerializer.For(new(JsonSerializerOptions.Web) { Converters = { new AddressConverter() } });

        Assert.Null(UnreadableParts.Find(typeof(List<IPAddress>), values));
    }

    [Fact]
    public async Task The_start_names_each_member_that_no_column_can_hold()
    {
        var starting = StartWithAsync(model => model.AggregateTable<Delivery>());

        var message = (await Assert.ThrowsAsync<InvalidOperationException>(() => starting)).Message;
        Assert.Contains("cannot hold Delivery.Quantities, because Article cannot be a dictionary's key", message);
        Assert.Contains("cannot hold Stage.Legs[].Shipping, because Shipping cannot be read: add [JsonDerivedType]", message);
    }

    [Fact]
    public async Task A_member_without_a_column_needs_no_readable_type()
    {
        var app = await StartWithAsync(model => model.AggregateTable<Pickup>());

        using var scope = SpaceScope.Enter(Topic[..20]);
        await Cluster.Streams.Of<Pickup>().UpdateAsync("a", _ => [new Filled(7)]);
        await app.Get<DbProjections<ModelDb>>().WaitAsync<Pickup>();
        await using var db = app.NewContext<ModelDb>();
        Assert.Equal(7, (await db.Set<Pickup>().SingleAsync()).Number);
    }

    private async Task<Instance> StartWithAsync(Action<ModelBuilder> build)
    {
        var space = Topic[..20];
        await Cluster.Spaces.CreateAsync(space);
        return await StartAsync<ModelDb>(services =>
            services.AddAggregateTables<ModelDb>(space).ConfigureDbContext<ModelDb>(options => ModelDb.Use(options, build)));
    }

    internal readonly record struct Article(string Code);

    internal readonly record struct Leg(int Number, Shipping Shipping);

    internal union Gift(Voucher, Article);

    internal union Reward(Voucher, bool);

    internal union Waypoint(Leg, bool);

    internal abstract record Shipping;

    internal sealed record Express : Shipping;

    [JsonDerivedType(typeof(Card), "card")]
    internal abstract record Payment;

    internal sealed record Card(IPolicy Policy) : Payment;

    [JsonDerivedType(typeof(Voucher))]
    internal abstract record Discount;

    internal sealed record Voucher : Discount;

    [JsonConverter(typeof(ColourConverter))]
    internal sealed record Colour(string Name);

    [JsonConverter(typeof(SizeConverter))]
    internal sealed record Size(string Name);

    /// <summary>The reader creates none of its abstract members.</summary>
    internal sealed record Folder(string Name, List<Folder> Folders)
    {
        [JsonIgnore]
        public Shipping? Ignored { get; init; }

        public Shipping? Computed => Name == "" ? null : new Express();
    }

    internal sealed record Stage(int Number, Leg[] Legs);

    internal sealed record Delivery(Dictionary<Article, int> Quantities, Stage? Stage)
    {
        public static Delivery Create(Filled filled) => new([], new(filled.Number, []));
    }

    internal sealed class Pickup
    {
        public int Number { get; private set; }

        [NotMapped]
        public Shipping? Shipping { get; private set; }

        public void Apply(Filled filled)
        {
            Number = filled.Number;
            Shipping = new Express();
        }
    }

    private sealed class ColourConverter : JsonConverter<Colour>
    {
        public override Colour Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, Colour value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.Name);
    }

    private sealed class SizeConverter : JsonConverter<Size>
    {
        public override Size Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, Size value, JsonSerializerOptions options) => writer.WriteStringValue(value.Name);

        public override Size ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(reader.GetString()!);

        public override void WriteAsPropertyName(Utf8JsonWriter writer, Size value, JsonSerializerOptions options) =>
            writer.WritePropertyName(value.Name);
    }

    private sealed class AddressConverter : JsonConverter<IPAddress>
    {
        public override IPAddress Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            IPAddress.Parse(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, IPAddress value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());
    }
}
