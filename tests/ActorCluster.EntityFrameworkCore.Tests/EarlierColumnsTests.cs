using ActorCluster.Client;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A table whose columns and texts are those that <c>AggregateTable&lt;Invoice&gt;()</c> had on release 0.11.0.</summary>
public sealed class EarlierColumnsTests(SharedNode node) : DatabaseTest(node)
{
    private const string Step = "Give the table a new name, as with ToTable(\"Invoice2\"), and let a migration create that";
    private const string Total = """{"value":{"amount":5,"currency":"EUR"}}""";
    private const string PayerText = """{"value":{"name":"ann"}}""";
    private const string Lines = """{"value":[{"item":"tea","price":{"amount":5,"currency":"EUR"}}]}""";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_start_refuses_it_and_names_its_members_and_the_step(bool hasRow)
    {
        await CreateEarlierTableAsync(hasRow);

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync("Invoice"));

        // Without a row, only a column of another type shows the mapping.
        var members = (hasRow, IsPostgres) switch
        {
            (true, true) => "Lines, Payer, Total",
            (true, false) => "Lines, Payer, Term, Total",
            (false, true) => "Lines, Total",
            (false, false) => "Term, Total",
        };
        Assert.StartsWith($"the table 'Invoice' stores {members} as text", refusal.Message);
        Assert.Contains(Step, refusal.Message);
    }

    [Fact]
    public async Task A_table_that_appears_after_the_start_is_not_written_and_fails_a_check()
    {
        await MigrateAsync(_ => { });
        var app = await StartAsync("Invoice");
        await CreateEarlierTableAsync(hasRow: true);
        await Cluster.Streams.Of<Invoice>(Topic).UpdateAsync("a", _ => [new Issued(7)]);

        await Log.WaitForAsync(Step);

        await app.WaitForHealthAsync(HealthStatus.Degraded);
        await using var db = app.NewContext<ModelDb>();
        Assert.Equal(PayerText, await EarlierPayerAsync(db));
        using var output = new StringWriter();
        Assert.Equal(1, await new CheckCommand(app.Host.Services, output, TextWriter.Null).RunAsync([], default));
        Assert.Contains(Step, $"{output}");
    }

    [Fact]
    public async Task The_migration_to_a_new_name_gives_a_whole_table_and_leaves_the_old_one_to_the_old_build()
    {
        await Cluster.Streams.Of<Invoice>(Topic).UpdateAsync("a", _ => [new Issued(5)]);
        await CreateEarlierTableAsync(hasRow: true);

        await MigrateAsync(model => Map(model, "Invoice2"));
        var app = await StartAsync("Invoice2");

        await app.Get<DbProjections<ModelDb>>().WaitAsync<Invoice>(AcceptedRows.None);
        await using var db = app.NewContext<ModelDb>();
        var found = await db.Set<Invoice>().SingleAsync(invoice => invoice.Total.Amount == 5 && invoice.Payer.Name == "ann");
        Assert.Equivalent(Invoice.Create(new(5)) with { Id = "a" }, found, strict: true);
        Assert.Equal(PayerText, await EarlierPayerAsync(db));

        // The next start finds rows in the new table.
        await StopAllAsync();
        await StartAsync("Invoice2");
    }

    private static Task<string> EarlierPayerAsync(DbContext db) =>
        db.Database.SqlQueryRaw<string>("""SELECT "Payer" AS "Value" FROM "Invoice" """).SingleAsync();

    private void Map(ModelBuilder model, string table) => model.AggregateTable<Invoice>(Topic).ToTable(table);

    private Task<Instance> StartAsync(string table)
    {
        Action<ModelBuilder> model = builder => Map(builder, table);
        return StartAsync<ModelDb>(services => services
            .AddAggregateTables<ModelDb>()
            .ConfigureDbContext<ModelDb>(options => ModelDb.Use(options, model), ServiceLifetime.Singleton));
    }

    private async Task CreateEarlierTableAsync(bool hasRow)
    {
        await using var db = Open(_ => { });
        await db.Database.EnsureCreatedAsync();
        var (duration, number) = IsPostgres ? ("interval", "bigint") : ("TEXT", "INTEGER");
        var create = $"""
            CREATE TABLE "Invoice" (
                "SourceKey" TEXT NOT NULL CONSTRAINT "PK_Invoice" PRIMARY KEY, "Id" TEXT NULL, "Total" TEXT NOT NULL, "Payer" TEXT NULL,
                "Lines" TEXT NULL, "Term" {duration} NOT NULL, "SourceKeyHash" TEXT NOT NULL, "SourceOffset" {number} NOT NULL,
                "SourceVersion" {number} NOT NULL);
            CREATE INDEX "IX_Invoice_Id" ON "Invoice" ("Id");
            """;
        await using var transaction = await db.Database.BeginTransactionAsync();
        await db.Database.ExecuteSqlRawAsync(create);
        if (hasRow)
        {
            var hash = StreamErasure.HashOf("a");
            await db.Database.ExecuteSqlAsync(
                $"""INSERT INTO "Invoice" VALUES ('a', 'a', {Total}, {PayerText}, {Lines}, '01:00:00', {hash}, 1, 1)""");
        }

        await transaction.CommitAsync();
    }

    /// <summary>Runs the migration that EF Core generates from a model without the aggregate.</summary>
    private async Task MigrateAsync(Action<ModelBuilder> to)
    {
        await using var before = Open(_ => { });
        await using var after = Open(to);
        await before.Database.EnsureCreatedAsync();
        var operations = after.GetService<IMigrationsModelDiffer>().GetDifferences(SchemaOf(before), SchemaOf(after));
        foreach (var command in after.GetService<IMigrationsSqlGenerator>().Generate(operations))
        {
            await after.Database.ExecuteSqlRawAsync(command.CommandText.Replace("{", "{{").Replace("}", "}}"));
        }

        static IRelationalModel SchemaOf(DbContext db) => db.GetService<IDesignTimeModel>().Model.GetRelationalModel();
    }

    private ModelDb Open(Action<ModelBuilder> model)
    {
        Connection ??= OtherDatabase();
        var options = new DbContextOptionsBuilder<ModelDb>();
        _ = IsPostgres ? options.UseNpgsql(Connection) : options.UseSqlite(Connection);
        return new(ModelDb.Use(options.UseAggregateTables(), model).Options);
    }

    internal sealed record Issued(int Amount);

    internal readonly record struct Money(int Amount, string Currency);

    internal sealed record Payer(string Name);

    internal sealed record Line(string Item, Money Price);

    internal sealed record Invoice(string Id, Money Total, Payer Payer, List<Line> Lines, TimeSpan Term)
    {
        public static Invoice Create(Issued issued) =>
            new("", new(issued.Amount, "EUR"), new("ann"), [new("tea", new(issued.Amount, "EUR"))], TimeSpan.FromHours(1));
    }
}
