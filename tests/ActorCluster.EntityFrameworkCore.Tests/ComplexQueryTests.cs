using System.Globalization;
using System.Linq.Expressions;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.Carts;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>Holds an aggregate's table against LINQ over the folded states.</summary>
public sealed class ComplexQueryTests(SharedNode node) : DatabaseTest(node)
{
    private static readonly JsonSerializerOptions s_json = new() { Converters = { new PlainDecimals() } };
    private static readonly CartId s_id = new(GuidOf(20));
    private static readonly CartId[] s_ids = [s_id, new(GuidOf(9))];
    private static readonly Shelf s_shelf = new(20);
    private static readonly Sku s_sku = new("s1");
    private static readonly Money s_twenty = new(20, "EUR");
    private static readonly Money s_tip = new(2.50m, "EUR");
    private static readonly Address s_address = new("Köln", null, new(20, 7));
    private static readonly TimeSpan s_day = TimeSpan.FromDays(1);
    private static readonly DateTimeOffset s_evening = Noon.AddHours(10).ToOffset(TimeSpan.FromHours(5));
    private static readonly DateTime s_later = Noon.UtcDateTime.AddDays(5);
    private static readonly Guid s_author = GuidOf(20);

    private static readonly Expression<Func<Cart, bool>>[] s_filters =
    [
        cart => true,
        cart => cart.Id == s_id,
        cart => cart.Id.Value == s_id.Value,
        cart => s_ids.Contains(cart.Id),
        cart => cart.Shelf.Number > 9,
        cart => cart.Gift == null,
        cart => cart.Gift != null && cart.Gift.Code.StartsWith("g2"),
        cart => cart.Total.Amount > 9.5m && cart.Total.Currency == "EUR",
        cart => cart.Total == s_twenty,
        cart => cart.Tip.HasValue && cart.Tip.Value.Amount > 2.6m,
        cart => cart.Address == null,
        cart => cart.Address != null && cart.Address.City == "Köln" && cart.Address.Street == null,
        cart => cart.Address != null && cart.Address.Place.Latitude > 10,
        cart => cart.Lines.Count == 0,
        cart => cart.Lines.Any(line => line.Price.Amount > 50),
        cart => cart.Lines.Any(line => line.Price.Amount == 21),
        cart => cart.Lines.Any(line => line.Sku == s_sku),
        cart => cart.Lines.Any(line => line.Sku.Code == "s1"),
        cart => cart.Lines.Any(line => line.Discount != null && line.Discount.Until < s_later),
        cart => cart.Lines.Sum(line => line.Count) > 8,
        cart => cart.Notes.Any(note => note.Author == s_author),
        cart => cart.Notes.Count == 2,
        cart => cart.Seen.Contains(s_shelf),
        cart => cart.Tags.Contains("t9"),
        cart => cart.Visits.Any(visit => visit > s_later),
        cart => cart.Window > s_day,
        cart => cart.Placed > s_evening,
        cart => cart.Day == DayOfWeek.Tuesday,
    ];

    private static readonly Expression<Func<IQueryable<Cart>, object?>>[] s_queries =
    [
        carts => carts.OrderBy(cart => cart.Id.Value).Select(cart => cart.Id).ToList(),
        carts => carts.OrderByDescending(cart => cart.Shelf.Number).Select(cart => cart.Shelf.Number).ToList(),
        carts => carts.OrderBy(cart => cart.Total.Amount).Select(cart => cart.Total).ToList(),
        carts => carts.OrderByDescending(cart => cart.Window).Select(cart => cart.Window).ToList(),
        carts => carts.OrderBy(cart => cart.Number).Select(cart => new { cart.Address, cart.Lines, cart.Notes, cart.Payments }).ToList(),
        carts => carts.OrderBy(cart => cart.Number).Select(cart => cart.Twice).ToList(),
        carts => carts.Sum(cart => cart.Total.Amount),
        carts => carts.Max(cart => cart.Total.Amount),
        carts => carts.GroupBy(cart => cart.Total.Currency).OrderBy(same => same.Key).Select(same => same.Count()).ToList(),
    ];

    /// <summary>A provider may lack a translation, or the member is JSON text.</summary>
    private static readonly Expression<Func<Cart, bool>>[] s_filtersThatMayThrow =
    [
        cart => cart.Twice > 20,
        cart => cart.Total > s_twenty,
        cart => cart.Tip == null,
        cart => cart.Tip == s_tip,
        cart => cart.Address == s_address,
        cart => cart.Address != s_address,
        cart => cart.Address != null && cart.Address.Place == s_address.Place,
        cart => cart.Lines.Any(line => line.Price == new Money(21.00m, "EUR")),
        cart => cart.Lines.Any(line => line.Discount == null),
        cart => cart.Lines.Any(line => line.Options.Contains("o9")),
        cart => cart.Lines.Any(line => line.Sizes.Contains(9)),
        cart => cart.Lines.Any(line => line.Sizes.Count == 1),
        cart => cart.Lines.Count > 1 && cart.Lines[1].Count == 3,
        cart => cart.Lines.Sum(line => line.Count * line.Price.Amount) > 100,
        cart => cart.Seen.Any(shelf => shelf.Number > 9),
        cart => cart.Window.TotalHours > 20,
        cart => cart.Window.Hours == 4,
        cart => cart.Placed.Hour == 14,
        cart => cart.Labels.Contains("l9"),
        cart => cart.Labels.Count == 1,
        cart => cart.Payments.Any(payment => payment.Amount > 9),
        cart => cart.Payments.Contains(s_twenty),
        cart => cart.Remarks.Length == 1,
        cart => cart.Remarks.Any(remark => remark.Text == "r9"),
    ];

    private static readonly Expression<Func<IQueryable<Cart>, object?>>[] s_queriesThatMayThrow =
    [
        carts => carts.OrderBy(cart => cart.Number).Select(cart => cart.Tip).ToList(),
        carts => carts.Where(cart => cart.Tip.HasValue).OrderBy(cart => cart.Tip!.Value.Amount).Select(cart => cart.Number).ToList(),
        carts => carts.SelectMany(cart => cart.Lines).OrderBy(line => line.Price.Amount).Select(line => line.Count).ToList(),
        carts => carts.OrderBy(cart => cart.Number).Select(cart => cart.Lines.Where(line => line.Count > 2).ToList()).ToList(),
        carts => carts.OrderBy(cart => cart.Number).Select(cart => cart.Lines.Max(line => (decimal?)line.Price.Amount)).ToList(),
        carts => carts.Select(cart => cart.Total).Distinct().Count(),
        carts => carts.Where(cart => cart.Address != null).GroupBy(cart => cart.Address!.City).Count(),
        carts => carts.Max(cart => cart.Window),
    ];

    [Fact]
    public Task A_query_over_a_rich_aggregate_gives_what_LINQ_gives_in_memory_or_throws() => CompareAsync(usesSaveChanges: false);

    [Fact]
    [Long]
    public Task Rows_that_SaveChanges_has_written_give_the_same_results() => CompareAsync(usesSaveChanges: true);

    private static string JsonOf(object? result) => JsonSerializer.Serialize(result, s_json);

    private static string? DifferenceOf(
        Expression shown, Func<IQueryable<Cart>, object?> query, IQueryable<Cart> rows, List<Cart> states, bool mayThrow)
    {
        var expected = JsonOf(query(states.AsQueryable()));
        try
        {
            return JsonOf(query(rows)) is var found && found != expected ? $"{shown} gives\n{found}, not\n{expected}" : null;
        }
        catch (Exception refusal)
        {
            return mayThrow ? null : $"{shown} throws {refusal}";
        }
    }

    private async Task CompareAsync(bool usesSaveChanges)
    {
        var space = Topic[..20];
        var commands = new InsertRecorder();
        IInterceptor[] interceptors = usesSaveChanges ? [commands, new SaveHook()] : [commands];
        await Cluster.Spaces.CreateAsync(space);
        var app = await StartAsync<CartDb>(services => services.AddAggregateTables<CartDb>(space).ConfigureDbContext<CartDb>(
            options => options.AddInterceptors(interceptors)));
        using var scope = SpaceScope.Enter(space);
        List<Cart> states = [];
        foreach (var number in Numbers)
        {
            states.Add((await Cluster.Streams.Of<Cart>().UpdateAsync(new CartId(GuidOf(number)), _ => [new Filled(number)])).State!);
        }

        await app.Get<DbProjections<CartDb>>().WaitAsync<Cart>().WaitAsync(LocalCluster.Patience);
        await using var db = app.NewContext<CartDb>();
        var rows = db.Set<Cart>().AsNoTracking();

        // As in German, where EF Core's own collation takes 2.5 for 25.
        var culture = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        culture.NumberFormat.NumberDecimalSeparator = ",";
        culture.NumberFormat.NumberGroupSeparator = ".";
        CultureInfo.CurrentCulture = culture;
        string?[] differences =
        [
            .. s_filters.Concat(s_filtersThatMayThrow).Select(filter => DifferenceOf(
                filter, carts => carts.Where(filter).OrderBy(cart => cart.Number).Select(cart => cart.Number).ToList(), rows, states,
                s_filtersThatMayThrow.Contains(filter))),
            .. s_queries.Concat(s_queriesThatMayThrow).Select(query =>
                DifferenceOf(query, query.Compile(), rows, states, s_queriesThatMayThrow.Contains(query))),
        ];

        Assert.True(differences.All(each => each is null), string.Join("\n\n", differences.OfType<string>()));
        Assert.Equal(JsonOf(states), JsonOf(await rows.OrderBy(cart => cart.Shelf).ToListAsync()));
        Assert.Equal(JsonOf(states), JsonOf(await db.Set<Cart>().OrderBy(cart => cart.Number).ToListAsync()));
        Assert.Equal(0, await db.SaveChangesAsync());
        Assert.Equal(!usesSaveChanges, commands.HasSeenUpsert);
    }

    private sealed class CartDb(DbContextOptions<CartDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().AggregateTable<Cart>();
    }

    private sealed class SaveHook : SaveChangesInterceptor;

    private sealed class InsertRecorder : DbCommandInterceptor
    {
        public bool HasSeenUpsert { get; private set; }

        public override ValueTask<int> NonQueryExecutedAsync(
            System.Data.Common.DbCommand command, CommandExecutedEventData eventData, int result,
            CancellationToken cancellationToken = default)
        {
            HasSeenUpsert |= command.CommandText.Contains("DO UPDATE");
            return new(result);
        }
    }

    /// <summary>Equal decimals can have different numbers of zeros.</summary>
    private sealed class PlainDecimals : System.Text.Json.Serialization.JsonConverter<decimal>
    {
        public override decimal Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => reader.GetDecimal();

        public override void Write(Utf8JsonWriter writer, decimal value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString("0.############", CultureInfo.InvariantCulture));
    }
}
