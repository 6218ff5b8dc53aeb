using System.Collections.Immutable;
using ActorCluster.Client;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>The comparison of rows in each kind of mapping, as a check of a deployment shows it.</summary>
public sealed class RowComparisonTests(SharedNode node) : DatabaseTest(node)
{
    [Theory]
    [InlineData("complex", "Limit.Cents 0 -> 7", "\"Limit_Cents\" = 0")]
    [InlineData("complex", "Tags", "\"Tags\" = NULL")]
    [InlineData("owned", "Home.City x -> Zoë", "\"Home_City\" = 'x'")]
    [InlineData("owned", "Earlier [] -> [{", "\"Earlier\" = '[]'")]
    [InlineData("own key", "Name null -> ann", "\"Name\" = NULL")]
    public async Task Rounded_and_nested_values_are_equal_until_the_row_changes(string mapping, string change, string assignment)
    {
        Action<ModelBuilder> model = builder => Map(builder, mapping);
        var app = await StartAsync<ModelDb>(services => Add(services, model));
        await Cluster.AppendUncheckedAsync(Topic, "a", null, [new Opened("ann")]);
        await app.Get<DbProjections<ModelDb>>().WaitAsync<Account>();
        Assert.Contains("1 rows stay as they are", await CheckAsync(app));

        await using var db = app.NewContext<ModelDb>();
        var update = $"UPDATE \"Account\" SET {assignment}";
        await db.Database.ExecuteSqlRawAsync(update);
        Assert.Contains($"1 of 1 rows would change (a: {change}", await CheckAsync(app));
    }

    [Fact]
    public async Task Owned_rows_in_another_table_are_compared()
    {
        Action<ModelBuilder> model = builder => Map(builder, "owned table");
        var app = await StartAsync<ModelDb>(services => Add(services, model));
        await Cluster.AppendUncheckedAsync(Topic, "a", null, [new Opened("ann")]);
        await app.Get<DbProjections<ModelDb>>().WaitAsync<Account>();
        Assert.Contains("1 rows stay as they are", await CheckAsync(app));

        await using var db = app.NewContext<ModelDb>();
        await db.Database.ExecuteSqlRawAsync("""UPDATE "Addresses" SET "Floor" = 9""");
        var output = await CheckAsync(app);
        Assert.Contains("1 of 1 rows would change (a: Earlier [{City: 'Köln', Floor: 9}] -> [{City: 'Köln', Floor: 2}])", output);
        Assert.DoesNotContain("stay as they are", output);
    }

    [Fact]
    public async Task The_order_and_the_rounding_of_owned_rows_are_no_difference()
    {
        Action<ModelBuilder> model = builder => builder.AggregateTable<Cart>(Topic).HasCodeVersion(1)
            .OwnsMany(cart => cart.Lines, lines =>
            {
                lines.ToTable("Lines").HasKey("Id");
                lines.Property(line => line.Share).HasPrecision(10, 2);
            });
        var app = await StartAsync<ModelDb>(services => Add(services, model));
        await Cluster.AppendUncheckedAsync(Topic, "a", null, [new Opened("ann")]);
        await app.Get<DbProjections<ModelDb>>().WaitAsync<Cart>();
        Assert.Contains("1 rows stay as they are", await CheckAsync(app));

        await using var db = app.NewContext<ModelDb>();
        await db.Database.ExecuteSqlRawAsync("""UPDATE "Lines" SET "Count" = 3 - "Count" """);

        Assert.Contains("1 rows stay as they are", await CheckAsync(app));
    }

    [Fact]
    public async Task The_order_of_a_set_is_no_difference()
    {
        Action<ModelBuilder> model = builder => builder.AggregateTable<Article>(Topic).HasCodeVersion(1);
        var app = await StartAsync<ModelDb>(services => Add(services, model));
        await Cluster.AppendUncheckedAsync(Topic, "a", null, [new Opened("ann")]);
        await app.Get<DbProjections<ModelDb>>().WaitAsync<Article>();

        await ReplaceTagsAsync("'ann', '*'", "'bob', 'ann'", "'*', 'bob'");
        Assert.Contains("1 rows stay as they are", await CheckAsync(app));

        await ReplaceTagsAsync("'bob', 'eve'");
        Assert.Contains("1 of 1 rows would stay outdated", await CheckAsync(app, expectedCode: 1));

        async Task ReplaceTagsAsync(params string[] pairs)
        {
            await using var db = app.NewContext<ModelDb>();
            var value = pairs.Aggregate("\"Tags\"", (inner, pair) => $"replace({inner}, {pair})");
            var update = $"UPDATE \"Article\" SET \"Tags\" = {value}";
            await db.Database.ExecuteSqlRawAsync(update);
        }
    }

    [Fact]
    public async Task A_column_or_a_table_that_a_migration_has_yet_to_add_is_no_difference()
    {
        Action<ModelBuilder> model = builder => Map(builder, "complex");
        var app = await StartAsync<ModelDb>(services => Add(services, model));
        await Cluster.AppendUncheckedAsync(Topic, "a", null, [new Opened("ann")]);
        await app.Get<DbProjections<ModelDb>>().WaitAsync<Account>();
        await app.Host.StopAsync();

        await using var db = app.NewContext<ModelDb>();
        await db.Database.ExecuteSqlRawAsync(
            """ALTER TABLE "Account" DROP "Name"; ALTER TABLE "Account" DROP "Share"; ALTER TABLE "Account" ADD "Share" integer""");
        var output = await CheckAsync(app);
        Assert.Contains("a migration has yet to add or change Name, Share", output);
        Assert.Contains("1 rows stay as they are", output);

        await db.Database.ExecuteSqlRawAsync("""DROP TABLE "Account" """);
        Assert.Contains("a migration has yet to create the table", await CheckAsync(app));
    }

    [Fact]
    public async Task Lag_is_no_difference_and_each_space_is_checked()
    {
        var members = await Members.CreateAsync(this, Cluster, Topic);
        Members.App app;
        using (members.Enter())
        {
            app = await members.StartAsync<Members.Old>();
            await members.JoinAsync(3);
            await app.WaitAsync();
            await app.Instance.Host.StopAsync();
            await members.AppendAsync("0", new Members.Paid(1));
            await members.EraseAsync("1");
            await members.AppendAsync("1", new Members.Joined("again"));
            await members.AppendAsync("new", new Members.Joined("new"));
        }

        var output = await CheckAsync(app.Instance);
        Assert.Contains($"members@{members.Space}  ok      4 streams can be loaded", output);
        Assert.Contains($"Members@{members.Space}  ok      1 rows stay as they are", output);

        await app.ExecuteAsync("""DELETE FROM "Members" WHERE "Id" = '2'""");
        Assert.Contains("would change (2: a new row)", await CheckAsync(app.Instance));
    }

    private static async Task<string> CheckAsync(Instance app, int expectedCode = 0)
    {
        var output = new StringWriter();
        var exitCode = await new CheckCommand(app.Host.Services, output, TextWriter.Null).RunAsync([], default);
        Assert.True(exitCode == expectedCode, $"{output}");
        return $"{output}";
    }

    private static void Add(IServiceCollection services, Action<ModelBuilder> model) =>
        services.AddAggregateTables<ModelDb>().ConfigureDbContext<ModelDb>(db => ModelDb.Use(db, model), ServiceLifetime.Singleton);

    private static void Own(EntityTypeBuilder<Account> table)
    {
        table.OwnsOne(account => account.Home);
        table.OwnsMany(account => account.Earlier).ToJson();
    }

    private void Map(ModelBuilder model, string mapping)
    {
        var table = model.AggregateTable<Account>(Topic);
        table.Property(account => account.Share).HasPrecision(10, 2);
        table.Property(account => account.Name).HasMaxLength(20);
        if (mapping == "owned")
        {
            Own(table);
        }
        else if (mapping == "owned table")
        {
            table.OwnsMany(account => account.Earlier, earlier => earlier.ToTable("Addresses").HasKey("Id"));
        }
        else if (mapping == "own key")
        {
            table.HasKey(account => account.Code);
        }
    }

    private readonly record struct Money(int Cents, string Currency);

    [Topic("accounts")]
    private sealed record Opened(string Name);

    private sealed record Address(string City, int Floor);

    private sealed record Article(ImmutableHashSet<string> Tags)
    {
        public static Article Create(Opened opened) => new([opened.Name, "bob"]);
    }

    private sealed class Cart
    {
        public List<Line> Lines { get; set; } = [];

        public static Cart Create(Opened opened) => new() { Lines = [new() { Count = 1 }, new() { Count = 2 }] };
    }

    private sealed class Line
    {
        public int Count { get; set; }

        public decimal Share { get; set; } = 2m / 3;

        public decimal Price { get; set; } = 1.50m;

        public double Rate { get; set; } = 0.1 + 0.2;

        public DateTime At { get; set; } = new(638_000_000_001_234_567, DateTimeKind.Utc);

        public TimeSpan Term { get; set; } = new(1_234_567_890_127);

        public List<string> Tags { get; set; } = ["b", "a"];
    }

    private sealed class Account
    {
        public string Name { get; set; } = "";

        public string Code { get; set; } = "{c'1}";

        public string? Note { get; set; }

        public decimal Share { get; set; } = 1m / 3;

        public double Rate { get; set; } = 0.1 + 0.2;

        public bool IsOpen { get; set; } = true;

        public DayOfWeek Day { get; set; } = DayOfWeek.Friday;

        public DateTime At { get; set; } = new(638_000_000_001_234_567, DateTimeKind.Utc);

        public TimeSpan Term { get; set; } = new(1_234_567_890_123);

        public Guid Token { get; set; } = new("0a0b0c0d-0000-0000-0000-00000000000f");

        public byte[] Secret { get; set; } = [0, 255];

        public List<string> Tags { get; set; } = ["a", "é"];

        public Dictionary<string, int> Counts { get; set; } = new() { ["a"] = 1 };

        public Money Limit { get; set; } = new(7, "EUR");

        public Address Home { get; set; } = null!;

        public List<Address> Earlier { get; set; } = [];

        public static Account Create(Opened opened) => new() { Name = opened.Name, Home = new("Zoë", 1), Earlier = [new("Köln", 2)] };
    }
}
