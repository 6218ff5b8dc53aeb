using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations.Schema;
using System.Linq.Expressions;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.Carts;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>How an aggregate's members are mapped, with and without the application's own configuration.</summary>
public sealed class ComplexMappingTests(SharedNode node) : DatabaseTest(node)
{
    private static readonly Dictionary<string, Action<EntityTypeBuilder<Parcel>>> s_ownMappings = new()
    {
        ["complex"] = parcels =>
        {
            parcels.ComplexProperty(parcel => parcel.Label);
            parcels.ComplexProperty(parcel => parcel.Fee);
            parcels.ComplexCollection(parcel => parcel.Stops, stops => stops.ToJson());
            parcels.ComplexCollection(parcel => parcel.Items, items => items.ToJson());
        },
        ["owned"] = parcels =>
        {
            parcels.OwnsOne(parcel => parcel.Label);
            parcels.OwnsMany(parcel => parcel.Stops, stops => stops.HasKey("Id"));
            parcels.OwnsMany(parcel => parcel.Items, items => items.ToJson().OwnsOne(item => item.Weight));
        },
    };

    private static readonly Dictionary<string, Func<ComplexMappingTests, Task>> s_shapes = new()
    {
        ["struct"] = test => test.RoundTripAsync(new Money(1.5m, "EUR"), box => box.Value.Amount > 1),
        ["empty struct"] = test => test.RoundTripAsync(default(Pair<string>), box => box.Value.One == null),
        ["nullable struct"] = test => test.RoundTripAsync<Money?>(new(1.5m, "EUR"), box => box.Value!.Value.Amount > 1),
        ["null struct"] = test => test.RoundTripAsync<Money?>(null, box => !box.Value.HasValue),
        ["struct in a class"] = test => test.RoundTripAsync(new Address("Oslo", null, new(1, 2)), box => box.Value.Place.Longitude > 1),
        ["class in a struct"] = test => test.RoundTripAsync(new Pair<Label?>(new("a", "b"), null), box => box.Value.One != null),
        ["struct in a struct"] = test => test.RoundTripAsync(new Pair<Place>(new(1, 2), new(3, 4)), box => box.Value.Other.Latitude > 2),
        ["structs in a struct in a class"] = test => test.RoundTripAsync(new Item<Pair<Place>>(new(new(1, 2), new(3, 4)), 1)),
        ["typed IDs in a struct in a class"] = test =>
            test.RoundTripAsync(new Item<Pair<Code>>(new(new("a"), new("b")), 1), box => box.Value.Weight.Other.Text == "b"),
        ["structs in a list's item"] = test =>
            test.RoundTripAsync<List<Item<Pair<Money?>>>>([new(new(new(1.5m, "EUR"), null), 1)], box => box.Value.Count == 1),
        ["list in a list"] = test => test.RoundTripAsync<IList<Item<List<Label>>>>(
            [new([new("a", "b")], 1), new([], 2)], box => box.Value.Any(item => item.Weight.Any(label => label.Name == "a"))),
        ["all null"] = test => test.RoundTripAsync(new Label(null!, null!), box => box.Value != null),
        ["null list"] = test => test.RoundTripAsync<List<Label>?>(null),
        ["typed ID"] = test => test.RoundTripAsync<Shelf?>(new(3), box => box.Value == new Shelf(3)),
        ["typed IDs"] = test => test.RoundTripAsync<IReadOnlyList<Sku>>([new("a")], box => box.Value.Contains(new Sku("a"))),
        ["times"] = test => test.RoundTripAsync<DateTimeOffset[]>([Noon], box => box.Value.Contains(Noon)),
        ["validated"] = test => test.RoundTripAsync(new Validated(new("a", "b"), 2), box => box.Value.Cents == 200),
        ["recursive"] = test => test.RoundTripAsync(new Link(1, new(2, null)), box => box.Value.Number == 1),
        ["read-only list"] = test => test.RoundTripAsync<IReadOnlyList<Label>>(new List<Label> { new("a", "b") }),
        ["immutable list"] = test => test.RoundTripAsync(ImmutableList.Create(new Label("a", "b"))),
        ["dictionary"] = test => test.RoundTripAsync(new Dictionary<string, Money> { ["a"] = new(1.5m, "EUR") }),
        ["address"] = test => test.RoundTripAsync(new Uri("urn:a")),
        ["tuple"] = test => test.RoundTripAsync((1, "a")),
    };

    private static readonly ConcurrentDictionary<int, object?> s_boxed = new();
    private static int s_boxes;

    public static TheoryData<string> Shapes => [.. s_shapes.Keys];

    private string Space => Topic[..20];

    [Theory]
    [Long]
    [MemberData(nameof(Shapes))]
    public Task A_member_of_any_shape_comes_back_as_it_was(string shape) => s_shapes[shape](this);

    [Fact]
    public Task A_typed_IDs_constructor_does_not_run_on_the_stored_value() => RoundTripAsync(new Price(1), box => box.Value.Cents == 100);

    [Fact]
    public Task An_unset_struct_around_a_string_is_stored() =>
        RoundTripAsync(default(Code), box => box.Value == default && box.Value.Text == null);

    [Fact]
    public Task A_getter_may_return_a_view_of_its_field() =>
        RoundTripAsync(new Basket([new("a", "b")]), box => box.Value.Labels.Any(label => label.Name == "a"));

    [Fact]
    public Task A_null_inside_a_typed_ID_parks_its_stream() => AssertRefusedAsync(new Sku(null!), "holds a Sku whose Code is null");

    [Fact]
    public Task A_typed_ID_that_the_database_would_cut_parks_its_stream() =>
        AssertRefusedAsync(new Sku("a\0".PadRight(513, 'x')), IsPostgres ? "0x00" : "U+0000");

    [Fact]
    public async Task A_string_that_the_database_would_cut_also_parks_a_stream_that_passes_through_SaveChanges()
    {
        var storing = StoreAsync("a\0".PadRight(513, 'x'), boxes => boxes.Property<int>("AddedColumn"));

        Assert.Contains(IsPostgres ? "0x00" : "U+0000", (await Assert.ThrowsAsync<ActorClusterException>(() => storing)).Message);
    }

    [Fact]
    public Task A_getter_that_changes_its_fields_value_parks_the_stream() =>
        AssertRefusedAsync(new Doubled(2), "Doubled.Total returns another value than its field _total");

    [Fact]
    public Task A_getter_that_filters_its_list_parks_the_stream() =>
        AssertRefusedAsync(new Basket([new("", "b")]), "Basket.Labels returns another value than its field _labels");

    [Fact]
    public async Task A_query_that_needs_a_typed_IDs_own_code_throws()
    {
        var mail = new Email("ann@example.org");
        var limit = new Grade(2);
        Func<IQueryable<Box<Pupil>>, object?>[] queries =
        [
            boxes => boxes.Count(box => box.Value.Mail == mail),
            boxes => boxes.Count(box => box.Value.Mail.Equals(mail)),
            boxes => boxes.GroupBy(box => box.Value.Mail).Count(),
            boxes => boxes.Count(box => box.Value.Grade > limit),
            boxes => boxes.OrderBy(box => box.Value.Grade).ToList(),
            boxes => boxes.Sum(box => (double)box.Value.Grade),
        ];
        await using var db = await StoreAsync(new Pupil(new("Ann@example.org"), new(1)));
        var rows = db.Set<Box<Pupil>>();

        Assert.All(queries, query => Assert.Contains("as in .Value", Assert.Throws<InvalidOperationException>(() => query(rows)).Message));
        Assert.Equal(1, await rows.CountAsync(box => box.Value.Mail != null && box.Value.Grade != limit && box.Value.Grade.Value < 2));
    }

    [Fact]
    public async Task A_query_that_a_provider_would_get_wrong_throws()
    {
        var shift = new Shift(GuidOf(1), new(10, 0), [1, 2]);
        Dictionary<string, Func<IQueryable<Box<List<Shift>>>, object?>> queries = new()
        {
            ["Shift.Start is stored as JSON text"] = boxes => boxes.Count(box => box.Value.Any(each => each.Start == shift.Start)),
            ["Shift.Badge is stored as JSON text"] = boxes => boxes.Count(box => box.Value.Any(each => each.Badge.Length == 2)),
            ["a blank Shift"] = boxes => boxes.Select(box => box.Value.FirstOrDefault()).ToList(),
            ["upper case"] = boxes => boxes.Count(box => box.Value.Any(each => each.Worker.ToString() == "a")),
        };
        await using var db = await StoreAsync<List<Shift>>([shift]);
        var rows = db.Set<Box<List<Shift>>>();

        Assert.All(
            queries.Where(query => !IsPostgres || query.Key != "upper case"),
            query => Assert.Contains(query.Key, Assert.Throws<InvalidOperationException>(() => query.Value(rows)).Message));
        Assert.Equivalent(shift, (await rows.SingleAsync(box => box.Value.Any(each => each.Worker == shift.Worker))).Value[0]);
    }

    [Theory]
    [InlineData("complex")]
    [InlineData("owned")]
    public async Task The_applications_own_complex_and_owned_types_replace_the_tables_mapping(string kind)
    {
        var app = await StartWithAsync(model => s_ownMappings[kind](model.AggregateTable<Parcel>()));
        using var scope = SpaceScope.Enter(Space);
        await FillAsync<Parcel>(app, 1);
        var state = await FillAsync<Parcel>(app, 60);

        await using var db = app.NewContext<ModelDb>();
        var found = await db.Set<Parcel>().SingleAsync(parcel => parcel.Label.Name == "n60" && parcel.Stops.Any(stop => stop.Name == "s1")
            && parcel.Items.Any(item => item.Weight.Percent > 50));
        Assert.Equivalent(state, found, strict: true);
        found.Stops[0].Name = "changed";
        await Assert.ThrowsAsync<InvalidOperationException>(() => db.SaveChangesAsync());
    }

    [Fact]
    public async Task A_field_without_a_column_is_initialized_and_the_initial_values_of_the_others_do_not_survive()
    {
        var app = await StartWithAsync(model => model.AggregateTable<Route>());
        using var scope = SpaceScope.Enter(Space);
        var state = await FillAsync<Route>(app, 1);

        await using var db = app.NewContext<ModelDb>();
        Assert.Equivalent(state, await db.Set<Route>().SingleAsync(route => route.Stops.Count == 2), strict: true);
    }

    [Fact]
    public void SQL_Server_gets_a_binary_collation_exact_decimals_and_long_durations()
    {
        var options = OptionsOf(model => model.AggregateTable<Cart>())
            .UseAggregateTables().ReplaceService<IDatabaseProvider, NamedAsSqlServer>();
        using var db = new ModelDb(options.Options);
        var carts = db.GetService<IDesignTimeModel>().Model.FindEntityType(typeof(Cart))!;

        Assert.Equal("Latin1_General_100_BIN2", carts.GetProperty("SourceKey").GetCollation());
        Assert.Equal("Latin1_General_100_BIN2", carts.GetProperty(nameof(Cart.Gift)).GetCollation());
        Assert.Equal(10, carts.FindComplexProperty(nameof(Cart.Total))!.ComplexType.GetProperty(nameof(Money.Amount)).GetScale());
        Assert.Equal(typeof(long), carts.GetProperty(nameof(Cart.Window)).GetValueConverter()!.ProviderClrType);
    }

    [Fact]
    public void A_context_without_the_services_says_what_it_lacks()
    {
        using var db = new ModelDb(OptionsOf(model => model.AggregateTable<Cart>()).Options);
        Assert.Contains("UseAggregateTables()", Assert.Throws<InvalidOperationException>(() => db.Model).Message);
    }

    [Fact]
    public async Task A_columns_default_does_not_replace_a_zero_in_SaveChanges()
    {
        Action<ModelBuilder> build = model => model.AggregateTable<Parcel>().HasKey(parcel => parcel.Id);
        build += model => model.Entity<Parcel>().Property(parcel => parcel.Number).HasDefaultValue(5);
        var app = await StartWithAsync(build);
        using var scope = SpaceScope.Enter(Space);
        await FillAsync<Parcel>(app, 0);

        await using var db = app.NewContext<ModelDb>();
        Assert.Equal(0, (await db.Set<Parcel>().SingleAsync()).Number);
    }

    [Fact]
    public async Task A_foreign_key_from_the_table_does_not_cascade_in_silence()
    {
        await using var db = new ModelDb(OptionsOf(model => KeyOf(model)).UseAggregateTables().Options);
        Assert.Equal(DeleteBehavior.Restrict, db.Model.FindEntityType(typeof(Parcel))!.GetForeignKeys().Single().DeleteBehavior);

        var starting = StartWithAsync(model => KeyOf(model).OnDelete(DeleteBehavior.Cascade));
        Assert.Contains("DeleteBehavior.Restrict", (await Assert.ThrowsAsync<InvalidOperationException>(() => starting)).Message);

        static ReferenceCollectionBuilder KeyOf(ModelBuilder model) =>
            model.AggregateTable<Parcel>().HasOne<Depot>().WithMany().HasForeignKey(parcel => parcel.Number);
    }

    private static DbContextOptionsBuilder<ModelDb> OptionsOf(Action<ModelBuilder> build) =>
        ModelDb.Use(new DbContextOptionsBuilder<ModelDb>().UseSqlite().EnableServiceProviderCaching(false), build);

    private async Task<Instance> StartWithAsync(Action<ModelBuilder> build)
    {
        await Cluster.Spaces.CreateAsync(Space);
        return await StartAsync<ModelDb>(services =>
            services.AddAggregateTables<ModelDb>(Space).ConfigureDbContext<ModelDb>(options => ModelDb.Use(options, build)));
    }

    private async Task<T> FillAsync<T>(Instance app, int number)
        where T : class
    {
        var stored = await Cluster.Streams.Of<T>().UpdateAsync("a", _ => [new Filled(number)]);
        await app.Get<DbProjections<ModelDb>>().WaitAsync<T>().WaitAsync(LocalCluster.Patience);
        return stored.State!;
    }

    private async Task<ModelDb> StoreAsync<T>(T value, Action<EntityTypeBuilder<Box<T>>>? configure = null)
    {
        var number = Interlocked.Increment(ref s_boxes);
        s_boxed[number] = value;
        var app = await StartWithAsync(model =>
        {
            var boxes = model.AggregateTable<Box<T>>().ToTable("Boxes");
            configure?.Invoke(boxes);
        });
        using var scope = SpaceScope.Enter(Space);
        await FillAsync<Box<T>>(app, number);
        return app.NewContext<ModelDb>();
    }

    private async Task AssertRefusedAsync<T>(T value, string cause) =>
        Assert.Contains(cause, (await Assert.ThrowsAsync<ActorClusterException>(() => StoreAsync(value))).Message);

    private async Task RoundTripAsync<T>(T value, Expression<Func<Box<T>, bool>>? filter = null)
    {
        await using var db = await StoreAsync(value);
        var found = await db.Set<Box<T>>().AsNoTracking().SingleAsync(filter ?? (box => true));
        Assert.Equal(JsonSerializer.Serialize(value), JsonSerializer.Serialize(found.Value));
    }

    internal sealed record Box<T>(T Value)
    {
        public static Box<T> Create(Filled filled) => new((T)s_boxed[filled.Number]!);
    }

    internal readonly record struct Pair<T>(T One, T Other);

    internal sealed record Item<T>(T Weight, int Count);

    internal sealed record Label(string Name, string Street);

    internal sealed record Link(int Number, Link? Next);

    internal sealed record Depot(int Id);

    internal sealed class Validated(Label label, int euros)
    {
        public Label Label { get; } = label ?? throw new ArgumentNullException(nameof(label));

        public int Cents { get; } = 100 * euros;
    }

    internal readonly record struct Code(string Text);

    internal readonly struct Price(long euros)
    {
        public long Cents { get; } = 100 * euros;
    }

    internal sealed class Doubled(short total)
    {
        private readonly short _total = total;

        public short Total => (short)(2 * _total);
    }

    internal sealed class Basket(List<Label> labels)
    {
        private readonly List<Label> _labels = labels;

        public IReadOnlyList<Label> Labels => _labels.FindAll(label => label.Name != "");
    }

    internal sealed record Email(string Value)
    {
        public bool Equals(Email? other) => string.Equals(Value, other?.Value, StringComparison.OrdinalIgnoreCase);

        public override int GetHashCode() => Value.GetHashCode(StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>A lower number is a better grade.</summary>
    internal readonly record struct Grade(int Value) : IComparable<Grade>
    {
        public static explicit operator double(Grade grade) => 1.0 / grade.Value;

        public static bool operator >(Grade one, Grade other) => one.CompareTo(other) > 0;

        public static bool operator <(Grade one, Grade other) => one.CompareTo(other) < 0;

        public static bool operator >=(Grade one, Grade other) => one.CompareTo(other) >= 0;

        public static bool operator <=(Grade one, Grade other) => one.CompareTo(other) <= 0;

        public int CompareTo(Grade other) => other.Value.CompareTo(Value);
    }

    internal sealed record Pupil(Email Mail, Grade Grade);

    internal sealed record Shift(Guid Worker, TimeOnly Start, byte[] Badge);

    internal sealed class Stop
    {
        public string Name { get; set; } = "";
    }

    internal sealed record Parcel(string Id, int Number, Label Label, Money Fee, List<Stop> Stops, List<Item<Discount>> Items)
    {
        private Parcel()
            : this("", 0, null!, default, [], [])
        {
        }

        public Parcel Apply(Filled filled) => this with
        {
            Number = filled.Number,
            Label = new($"n{filled.Number}", "here"),
            Fee = new(filled.Number, "EUR"),
            Stops = [.. Stops.Select(stop => new Stop { Name = stop.Name }), new() { Name = $"s{filled.Number}" }],
            Items = [new(new(filled.Number, Noon.UtcDateTime), 1)],
        };
    }

    internal sealed class Route
    {
        public List<Stop> Stops { get; } = [new() { Name = "home" }];

        public Stop? Next { get; private set; } = new();

        [NotMapped]
        public List<string> Unsaved { get; } = [];

        public void Apply(Filled filled)
        {
            Stops.Add(new() { Name = $"s{filled.Number}" });
            Next = null;
        }
    }

    private sealed class NamedAsSqlServer : IDatabaseProvider
    {
        public string Name => "Microsoft.EntityFrameworkCore.SqlServer";

        public bool IsConfigured(IDbContextOptions options) => true;
    }
}
