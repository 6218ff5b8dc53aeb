using System.Data.Common;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>What a table does with another provider, with errors that it does not know, and with declared types.</summary>
public sealed class SupportedDatabaseTests(SharedNode node) : DatabaseTest(node)
{
    private static readonly DateTime Noon = new(2030, 1, 2, 12, 0, 0, DateTimeKind.Utc);

    [Fact]
    public async Task Another_provider_is_named_once_at_the_start()
    {
        await StartAsync(services => services.AddOutbox<ShopDb>().AddInbox<ShopDb>()
            .ConfigureDbContext<ShopDb>(db => db.ReplaceService<IDatabaseProvider, OtherProvider>(), ServiceLifetime.Singleton));
        Assert.Single(Log.Lines, line => line.Contains("ShopDb uses Other, which ActorCluster does not support"));
    }

    [Fact]
    public async Task An_error_without_a_code_parks_no_stream()
    {
        var app = await StartAsync(model => model.AggregateTable<Stay>(Topic).StoreTimesInUtc(), new NoRoom());
        await BookAsync("a", "ann");
        await Log.WaitForAsync("no room");
        Assert.DoesNotContain(Log.Lines, line => line.Contains("has parked a stream"));
        await using var db = app.NewContext<ModelDb>();
        Assert.Empty(db.Set<Stay>());
    }

    [Fact]
    public async Task A_converters_error_parks_one_stream()
    {
        var app = await StartAsync(model => model.AggregateTable<Stay>(Topic).StoreTimesInUtc()
            .Property(stay => stay.Guest).HasConversion(guest => guest.Substring(2), text => text));
        await BookAsync("a", "x");
        await BookAsync("b", "bob");
        await app.Get<DbProjections<ModelDb>>().WaitAsync<Stay>(AcceptedRows.Parked);
        await using var db = app.NewContext<ModelDb>();
        Assert.Equal("b", db.Set<Stay>().Single().Guest);
    }

    [Fact]
    public async Task A_time_goes_into_a_column_that_is_declared_without_a_zone()
    {
        var app = await StartAsync(model =>
        {
            var table = model.AggregateTable<Stay>(Topic).StoreTimesInUtc();
            table.Property(stay => stay.From).HasColumnType("timestamp");
            table.Property(stay => stay.Until).HasColumnType(IsPostgres ? "timestamp(3) without time zone" : "timestamp(3)");
        });
        await BookAsync("a", "ann");
        await app.Get<DbProjections<ModelDb>>().WaitAsync<Stay>();
        await using var db = app.NewContext<ModelDb>();
        var noon = Noon;
        var stay = await db.Set<Stay>().SingleAsync(stay => stay.From == noon);
        Assert.Equal((Noon, DateTimeKind.Utc, (DateTimeOffset?)Noon), (stay.From, stay.From.Kind, stay.Until));
    }

    [Fact]
    public async Task A_query_by_an_ID_with_a_factory_shows_the_line_that_maps_it()
    {
        var room = RoomId.From(7);
        var app = await StartAsync(model => model.AggregateTable<Room>(Topic));
        await using (var unmapped = app.NewContext<ModelDb>())
        {
            Assert.Contains(
                "model.Entity<Room>().Property(row => row.Number).HasConversion(id => id.Value, value => RoomId.From(value));",
                Assert.Throws<InvalidOperationException>(() => unmapped.Set<Room>().Count(row => row.Number == room)).Message);
        }

        await StopAllAsync();
        Connection = OtherDatabase();
        app = await StartAsync(model =>
        {
            model.AggregateTable<Room>(Topic);
            model.Entity<Room>().Property(row => row.Number).HasConversion(id => id.Value, value => RoomId.From(value));
        });
        await BookAsync("a", "ann");
        await app.Get<DbProjections<ModelDb>>().WaitAsync<Room>();
        await using var db = app.NewContext<ModelDb>();
        Assert.Equal(1, db.Set<Room>().Count(row => row.Number == room));
    }

    private Task BookAsync(string key, string guest) => Cluster.AppendUncheckedAsync(Topic, key, null, [new Booked(guest)]);

    private Task<Instance> StartAsync(Action<ModelBuilder> model, params IInterceptor[] interceptors) =>
        StartAsync<ModelDb>(services => services.AddActorClusterService(Topic).AddAggregateTables<ModelDb>()
            .ConfigureDbContext<ModelDb>(db => ModelDb.Use(db, model).AddInterceptors(interceptors), ServiceLifetime.Singleton));

    /// <summary>Has the members of an ID that Vogen generates.</summary>
    [JsonConverter(typeof(AsNumber))]
    private readonly record struct RoomId
    {
        private readonly bool _isInitialized;
        private readonly int _value;

        private RoomId(int value)
        {
            _value = value;
            _isInitialized = true;
        }

        public int Value => _isInitialized ? _value : throw new InvalidOperationException("the ID has no value");

        public static RoomId From(int value) => new(value);
    }

    [Topic("stays")]
    private sealed record Booked(string Guest);

    private sealed record Stay(string Guest, DateTime From, DateTimeOffset? Until)
    {
        public static Stay Create(Booked booked) => new(booked.Guest, Noon, new DateTimeOffset(Noon).ToOffset(TimeSpan.FromHours(2)));
    }

    private sealed record Room(RoomId Number)
    {
        public static Room Create(Booked booked) => new(RoomId.From(7));
    }

    private sealed class AsNumber : JsonConverter<RoomId>
    {
        public override RoomId Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => RoomId.From(reader.GetInt32());

        public override void Write(Utf8JsonWriter writer, RoomId id, JsonSerializerOptions options) => writer.WriteNumberValue(id.Value);
    }

    private sealed class OtherProvider : IDatabaseProvider
    {
        public string Name => "Other";

        public bool IsConfigured(IDbContextOptions options) => true;
    }

    private sealed class NoRoom : DbCommandInterceptor
    {
        public override ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
            DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
            command.CommandText.Contains("INSERT INTO \"Stay\"") ? throw new CodelessException() : new(result);

        private sealed class CodelessException() : DbException("the database has no room for another page");
    }
}
