using System.Collections.Immutable;
using System.Linq.Expressions;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Client;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>What an application may do with an aggregate's rows through its context.</summary>
public sealed class TableGuardTests(SharedNode node) : DatabaseTest(node)
{
    private static readonly Money Fifty = new(50);

    private Instance _app = null!;

    /// <summary>A declared topic has one name, so each test has its own space.</summary>
    private string Space => Topic[..20];

    [Fact]
    public async Task A_query_over_JSON_text_is_refused_or_gives_what_LINQ_gives_in_memory()
    {
        await using var db = await FillAsync<BillDb, Bill>();
        using var scope = SpaceScope.Enter(Space);
        var rows = db.Set<Bill>().AsNoTracking();
        var (twenty, ann) = (new Money(20), new Payer("ann"));
        List<Money> totals = [twenty];
        Expression<Func<IQueryable<Bill>, object?>>[] refused =
        [
            bills => bills.Where(bill => bill.Total > Fifty).ToList(),
            bills => bills.Count(bill => bill.Total == twenty),
            bills => bills.Count(bill => bill.Tip == twenty),
            bills => bills.Count(bill => bill.Total.Equals(twenty)),
            bills => bills.Count(bill => totals.Contains(bill.Total)),
            bills => bills.Count(bill => (decimal)bill.Total > 50),
            bills => bills.Count(bill => EF.Property<Money>(bill, nameof(Bill.Total)) > Fifty),
            bills => bills.Count(bill => bill.Tags.Count == 2),
            bills => bills.OrderBy(bill => bill.Id).ThenByDescending(bill => bill.Total).ToList(),
            bills => bills.Max(bill => bill.Total),
            bills => bills.GroupBy(bill => new { bill.Total }).Select(same => same.Count()).ToList(),
            bills => bills.Join(bills, one => one.Total, other => other.Total, (one, other) => other.Id).ToList(),
            bills => bills.Select(bill => bill.Total > Fifty).ToList(),
            bills => bills.Select(bill => (decimal)bill.Total).ToList(),
            bills => bills.Select(bill => bill.Total).Max(),
            bills => bills.Select(bill => bill.Total).Contains(twenty),
            bills => bills.Select(bill => new { bill.Total }).Distinct().ToList(),
            bills => bills.Select(bill => new { Sum = bill.Total }).Count(each => each.Sum > Fifty),
        ];
        Expression<Func<IQueryable<Bill>, object?>>[] answered =
        [
            bills => bills.Count(bill => bill.Tip == null),
            bills => bills.Count(bill => bill.Tip.HasValue),
            bills => bills.Count(bill => bill.Payer == ann),
            bills => bills.OrderBy(bill => bill.Id).Select(bill => new { bill.Total, bill.Tip }).ToList(),
            bills => bills.OrderBy(bill => bill.Id).Select(bill => bill.Total.Amount > 50).ToList(),
            bills => bills.OrderBy(bill => bill.Id).Select(bill => bill.Tags.Count + (bill.Tags.Contains("ann") ? 10 : 0)).ToList(),
        ];

        Assert.All(refused, query =>
            Assert.Contains("is stored as JSON text", Assert.Throws<InvalidOperationException>(() => query.Compile()(rows)).Message));
        var inMemory = rows.ToList().AsQueryable();
        Assert.All(answered, query =>
            Assert.Equal(JsonSerializer.Serialize(query.Compile()(inMemory)), JsonSerializer.Serialize(query.Compile()(rows))));
    }

    [Fact]
    public async Task A_member_that_the_application_maps_itself_can_be_compared()
    {
        await using var db = await FillAsync<MappedDb, Bill>();
        using var scope = SpaceScope.Enter(Space);
        var large = await db.Set<Bill>().Where(bill => bill.Total > Fifty).Select(bill => new { bill.Id, bill.Tip }).SingleAsync();
        Assert.Equal(("100", (Money?)new Money(10)), (large.Id, large.Tip));
        Assert.Equal("9", await db.Set<Bill>().OrderBy(bill => bill.Total).Select(bill => bill.Id).FirstAsync());
    }

    [Fact]
    public async Task Rows_change_only_through_events_but_a_tenants_rows_can_be_deleted()
    {
        await using var db = await FillAsync<BillDb, Bill>();
        using var scope = SpaceScope.Enter(Space);
        var bills = db.Set<Bill>();
        Func<Task>[] changes =
        [
            () => bills.Where(bill => bill.Id == "9").ExecuteDeleteAsync(),
            () => bills.OrderBy(bill => bill.Id).Take(1).ExecuteDeleteAsync(),
            () => bills.ExecuteUpdateAsync(set => set.SetProperty(bill => bill.Id, "x")),
            () => bills.Select(bill => new { bill }).ExecuteUpdateAsync(set => set.SetProperty(each => each.bill.Id, each => "x")),
            () => SaveAsync(bill => db.Remove(bill)),
            () => SaveAsync(bill => db.Update(bill)),
            () => SaveAsync(bill => db.Entry(bill).State = EntityState.Added),
        ];
        foreach (var change in changes)
        {
            Assert.Contains("derived from its events", (await Assert.ThrowsAsync<InvalidOperationException>(change)).Message);
        }

        Assert.Equal(["100", "20", "9"], await bills.OrderBy(bill => bill.Id).Select(bill => bill.Id).ToListAsync());
        await _app.Host.StopAsync();
        Assert.Equal(3, await bills.IgnoreQueryFilters().Where(bill => EF.Property<string>(bill, "TenantSpace") == Space)
            .ExecuteDeleteAsync());

        Task SaveAsync(Action<Bill> change)
        {
            db.ChangeTracker.Clear();
            change(bills.Single(bill => bill.Id == "9"));
            return db.SaveChangesAsync();
        }
    }

    [Fact]
    public async Task JSON_text_needs_the_options_that_have_written_it_and_may_be_empty_after_a_migration()
    {
        await using var db = await FillAsync<LetterDb, Letter>(ClientWithOptions());
        using var scope = SpaceScope.Enter(Space);
        var letters = db.Set<Letter>().AsNoTracking().Where(letter => letter.Id == "9");
        Assert.Equal("bob", letters.Single().Seal.Open());

        await _app.Host.StopAsync();
        await db.Database.ExecuteSqlAsync($"""UPDATE "Letter" SET "Seal" = {string.Empty}""");
        Assert.Null(letters.Single().Seal);

        // A program without the options would find no member of this name, and return Sunday.
        Assert.Throws<JsonException>(() => JsonColumn.Read<string, Delivery>("""{"value":{"first_day":5},"custom":true}"""));
    }

    [Fact]
    public async Task JSON_text_follows_the_clients_options()
    {
        await using var db = await FillAsync<RoundDb, Round>(ClientWithOptions());
        using var scope = SpaceScope.Enter(Space);

        Assert.Equal([new(DayOfWeek.Friday)], (await db.Set<Round>().FirstAsync(round => round.Id == "9")).Deliveries);
        var text = await db.Database.SqlQueryRaw<string>("""SELECT "Deliveries" AS "Value" FROM "Round" """).FirstAsync();
        Assert.Contains("""[{"first_day":"Friday"}]""", text);
    }

    [Fact]
    public async Task The_converters_that_a_compiled_model_repeats_use_only_public_members_and_take_any_default()
    {
        await using var db = new BillDb(new DbContextOptionsBuilder<BillDb>().UseSqlite().UseAggregateTables().Options);
        var converters = db.Model.FindEntityType(typeof(Bill))!.GetProperties().Select(column => column.GetValueConverter()).ToList();
        var calls = new CalledMethods();
        converters.ForEach(converter => calls.Visit(converter?.ConvertToProviderExpression));
        converters.ForEach(converter => calls.Visit(converter?.ConvertFromProviderExpression));

        Assert.Contains(calls.Found, method => method.DeclaringType == typeof(JsonColumn));
        Assert.Contains(calls.Found, method => method.DeclaringType == typeof(DateTime));
        Assert.All(calls.Found, method => Assert.True(method is { IsPublic: true, DeclaringType.IsPublic: true }, method.Name));
        Assert.True(JsonColumn.Read<Bill, ImmutableArray<int>>(JsonColumn.Write<Bill, ImmutableArray<int>>(default)).IsDefault);
    }

    private ActorClusterClient ClientWithOptions()
    {
        var options = new JsonSerializerOptions
        {
            PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
            Converters = { new JsonStringEnumConverter(), new SealConverter() },
        };
        return new(((ActorClusterClient)Cluster).Calls with { Values = ValueSerializer.For(options) });
    }

    private async Task<TContext> FillAsync<TContext, TAggregate>(IActorCluster? cluster = null)
        where TContext : DbContext
    {
        await Cluster.Spaces.CreateAsync(Space);
        _app = await StartAsync<TContext>(services => services.AddSingleton(cluster ?? Cluster).AddAggregateTables<TContext>(Space));
        using var scope = SpaceScope.Enter(Space);
        foreach (var total in new[] { 9m, 20.00m, 100m })
        {
            await Cluster.AppendUncheckedAsync("bills", $"{total:0}", null, [new Billed(total, total > 10 ? "ann" : "bob")]);
        }

        await _app.Get<DbProjections<TContext>>().WaitAsync<TAggregate>().WaitAsync(LocalCluster.Patience);
        return _app.NewContext<TContext>();
    }

    [Topic("bills")]
    internal sealed record Billed(decimal Total, string Payer);

    /// <summary>Its converter makes it JSON text.</summary>
    [JsonConverter(typeof(MoneyConverter))]
    internal readonly record struct Money(decimal Amount)
    {
        public static bool operator >(Money one, Money other) => one.Amount > other.Amount;

        public static bool operator <(Money one, Money other) => one.Amount < other.Amount;

        public static explicit operator decimal(Money money) => money.Amount;
    }

    internal readonly record struct Payer(string Name);

    internal sealed class Bill
    {
        public string Id { get; set; } = "";

        public Money Total { get; set; }

        public Money? Tip { get; set; }

        public Payer Payer { get; set; }

        public HashSet<string> Tags { get; set; } = [];

        public DateTime Due { get; set; }

        public DateTimeOffset? Paid { get; set; }

        public static Bill Create(Billed billed) => new()
        {
            Total = new(billed.Total),
            Tip = billed.Total > 50 ? new Money(10) : null,
            Payer = new(billed.Payer),
            Tags = [billed.Payer, "web"],
        };
    }

    internal readonly record struct Delivery(DayOfWeek FirstDay);

    /// <summary>Only its converter can read it.</summary>
    internal sealed class Seal
    {
        private readonly string _text;

        private Seal(string text) => _text = text;

        public static Seal Of(string text) => new(text);

        public string Open() => _text;
    }

    internal sealed record Letter(string Id, Seal Seal)
    {
        public static Letter Create(Billed billed) => new("", Seal.Of(billed.Payer));
    }

    internal sealed record Round(string Id, List<Delivery> Deliveries)
    {
        public static Round Create(Billed billed) => new("", [new(DayOfWeek.Friday)]);
    }

    private sealed class MoneyConverter : JsonConverter<Money>
    {
        public override Money Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => new(reader.GetDecimal());

        public override void Write(Utf8JsonWriter writer, Money value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.Amount);
    }

    private sealed class SealConverter : JsonConverter<Seal>
    {
        public override Seal Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => Seal.Of(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, Seal value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.Open());
    }

    private sealed class CalledMethods : ExpressionVisitor
    {
        public List<System.Reflection.MethodInfo> Found { get; } = [];

        protected override Expression VisitMethodCall(MethodCallExpression node)
        {
            Found.Add(node.Method);
            return base.VisitMethodCall(node);
        }
    }

    private sealed class BillDb(DbContextOptions<BillDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().AggregateTable<Bill>().PerSpace();
    }

    private sealed class MappedDb(DbContextOptions<MappedDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            var bills = modelBuilder.AddActorClusterTables().AggregateTable<Bill>();
            bills.Property(bill => bill.Total).HasConversion(total => (double)total.Amount, amount => new((decimal)amount));
        }
    }

    private sealed class RoundDb(DbContextOptions<RoundDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().AggregateTable<Round>();
    }

    private sealed class LetterDb(DbContextOptions<LetterDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables().AggregateTable<Letter>();
    }
}
