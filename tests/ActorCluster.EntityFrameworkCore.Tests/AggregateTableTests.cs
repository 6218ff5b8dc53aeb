using System.Collections.Immutable;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

public sealed class AggregateTableTests(SharedNode node) : DatabaseTest(node)
{
    private static readonly DateTimeOffset Noon = new(2030, 1, 1, 12, 0, 0, TimeSpan.FromHours(2));

    [Topic("trips")]
    internal interface ITripEvent;

    /// <summary>A declared topic has one name, so each test has its own space.</summary>
    private string Space => Topic[..20];

    [Fact]
    public async Task LINQ_sees_the_callers_own_write_with_every_kind_of_member()
    {
        var app = await StartTripsAsync();
        using var scope = SpaceScope.Enter(Space);
        await AppendAsync("a", new Planned("ann", Noon), new Visited("Oslo", 3));
        await AppendAsync("b", new Planned("bob", Noon.AddDays(1)), new Visited("Rome", 1));
        await KeysAsync(app);
        await AppendAsync("a", new Visited("Bern", 2));
        await KeysAsync(app);
        await app.Get<DbProjections<TripDb>>().WaitAsync<Diary>();

        await using var db = app.NewContext<TripDb>();
        var evening = Noon.AddHours(6);
        var trip = await db.Set<Trip>().SingleAsync(each => each.Start < evening && each.Guest == "ann" && each.Last!.City == "Bern"
            && each.Cities.Contains("Oslo") && each.Stops.Any(stop => stop.Nights == 3));
        Assert.Equivalent((await Cluster.Streams.Of<Trip>().LoadAsync("a")).State, trip, strict: true);
        Assert.Equal(("a", 3, 500), (trip.Id, trip.Version, trip.Price));
        var diary = await db.Set<Diary>().SingleAsync(each => each.Cities.Contains("Bern"));
        Assert.Equal(["Oslo", "Bern"], diary.Stops.Select(stop => stop.City));
        Assert.Empty(Log.Lines);

        trip.Note = "changed by hand";
        await Assert.ThrowsAsync<InvalidOperationException>(() => db.SaveChangesAsync());
    }

    [Fact]
    public async Task Concurrent_callers_see_their_own_writes_whichever_instance_keeps_the_table()
    {
        Instance[] apps = [await StartTripsAsync(), await StartTripsAsync()];
        using var scope = SpaceScope.Enter(Space);
        await Task.WhenAll(Enumerable.Range(0, 4).Select(caller => TravelAsync(apps[caller % 2], $"{caller}")));

        async Task TravelAsync(Instance app, string key)
        {
            await AppendAsync(key, new Planned("ann", Noon));
            for (var version = 2; version <= 4; version++)
            {
                await AppendAsync(key, new Visited("Oslo", 1));
                await KeysAsync(app);
                await using var db = app.NewContext<TripDb>();
                Assert.Equal(version, (await db.Set<Trip>().SingleAsync(trip => trip.Id == key)).Version);
            }
        }
    }

    [Fact]
    public async Task A_table_follows_a_topic_that_no_aggregate_has_written()
    {
        var app = await StartTripsAsync();
        using var scope = SpaceScope.Enter(Space);
        await Cluster.Topics.PublishAllAsync([new("trips", [NewEvent.For("a", new Planned("ann", Noon))]) { IsUnchecked = true }]);
        Assert.Equal(["a"], await KeysAsync(app));
    }

    [Fact]
    public async Task A_row_is_replaced_whatever_characters_its_key_has()
    {
        var app = await StartTripsAsync();
        using var scope = SpaceScope.Enter(Space);
        var withControl = IsPostgres ? "a\u0001b" : "a\0b"; // PostgreSQL's text cannot hold U+0000.
        string[] keys = ["a", "A", withControl, "a\"\\'", "\U0001F600", "1", "1.0"];
        await Task.WhenAll(keys.Select(key => AppendAsync(key, new Planned("ann", Noon))));
        await KeysAsync(app);
        await Task.WhenAll(keys.Skip(1).Select(key => AppendAsync(key, new Visited("Oslo", 1))));

        Assert.Equal(keys.Length, (await KeysAsync(app)).Count);
        await using var db = app.NewContext<TripDb>();
        Assert.Equal("a", (await db.Set<Trip>().SingleAsync(trip => trip.Version == 1)).Id);
    }

    [Fact]
    public async Task An_erased_stream_loses_its_row_and_other_tenants_keep_theirs()
    {
        var app = await StartTripsAsync();
        await Cluster.Spaces.CreateAsync($"{Space}-2");
        foreach (var space in new[] { Space, $"{Space}-2" })
        {
            using var each = SpaceScope.Enter(space);
            await AppendAsync("ä", new Planned(space, Noon));
            Assert.Equal(["ä"], await KeysAsync(app));
        }

        using var first = SpaceScope.Enter(Space);
        await Cluster.Streams.EraseAsync("trips", "ä");
        Assert.Empty(await KeysAsync(app));
        using var second = SpaceScope.Enter($"{Space}-2");
        Assert.Equal(["ä"], await KeysAsync(app));
    }

    [Theory]
    [Long]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_new_tenant_of_a_name_does_not_get_the_deleted_tenants_rows(int newStreams)
    {
        var app = await StartTripsAsync();
        await Cluster.Spaces.CreateAsync($"{Space}-2");
        foreach (var space in new[] { Space, $"{Space}-2" })
        {
            using var each = SpaceScope.Enter(space);
            await AppendAsync("old", new Planned("ann", Noon));
            Assert.Equal(["old"], await KeysAsync(app));
        }

        await Cluster.Spaces.DeleteAsync(Space);
        await Cluster.Spaces.CreateAsync(Space);

        using var reused = SpaceScope.Enter(Space);
        var keys = Enumerable.Repeat("new", newStreams).ToList();
        await Task.WhenAll(keys.Select(key => AppendAsync(key, new Planned("bob", Noon))));
        Assert.Equal(keys, await KeysAsync(app));
        using var other = SpaceScope.Enter($"{Space}-2");
        Assert.Equal(["old"], await KeysAsync(app));
    }

    [Fact]
    [Long]
    public async Task Pages_of_erasures_during_a_stop_are_followed_and_a_key_can_begin_again()
    {
        var app = await StartTripsAsync();
        var keys = Enumerable.Range(0, 300).Select(number => $"{number}").ToList();
        using (SpaceScope.Enter(Space))
        {
            await Task.WhenAll(keys.Select(key => AppendAsync(key, new Planned("ann", Noon), new Visited("Oslo", 1))));
            Assert.Equal(300, (await KeysAsync(app)).Count);
            await StopAllAsync();
            await Task.WhenAll(keys.Skip(1).Select(key => Cluster.Streams.EraseAsync("trips", key)));
            await AppendAsync("7", new Planned("bob", Noon));
        }

        app = await StartTripsAsync();
        using var scope = SpaceScope.Enter(Space);
        Assert.Equal(["0", "7"], await KeysAsync(app));
        await using var db = app.NewContext<TripDb>();
        Assert.Empty((await db.Set<Trip>().SingleAsync(trip => trip.Guest == "bob")).Stops);
    }

    [Fact]
    public async Task An_aggregates_old_rows_serve_until_a_rebuild_replaces_them()
    {
        var app = await StartTripsAsync();
        using var scope = SpaceScope.Enter(Space);
        await AppendAsync("a", new Planned("ann", Noon));
        await KeysAsync(app);
        await app.Host.StopAsync();
        await using var db = app.NewContext<TripDb>();
        await db.Database.ExecuteSqlRawAsync("""UPDATE "Trip" SET "Note" = 'of the old code'""");

        await app.Get<DbProjections<TripDb>>().RebuildAsync<Trip>();
        Assert.Equal("of the old code", await db.Set<Trip>().Select(trip => trip.Note).SingleAsync());

        await KeysAsync(await StartTripsAsync());
        Assert.Null(await db.Set<Trip>().Select(trip => trip.Note).SingleAsync());
    }

    [Fact]
    public async Task A_table_that_would_mix_tenants_fails_the_start()
    {
        var shared = await RefusalOfAsync<SharedDb>("t-*");
        Assert.Contains("model.AggregateTable<Trip>().PerSpace()", shared);
        Assert.Contains("Review has a foreign key to Trip", shared);
        Assert.Contains("name the spaces in AddAggregateTables", await RefusalOfAsync<TripDb>(spaces: null));
    }

    [Fact]
    public async Task A_table_in_the_default_space_has_inherited_members_fields_and_a_Guid()
    {
        var app = await StartAsync<PurseDb>(services => services.AddAggregateTables<PurseDb>());
        var id = Guid.NewGuid();
        var stored = await Cluster.Streams.Of<Purse>().UpdateAsync($"{id}", _ => [new Filled(9.5m), new Filled(1m)]);
        await app.Get<DbProjections<PurseDb>>().WaitAsync<Purse>().WaitAsync(LocalCluster.Patience);

        await using var db = app.NewContext<PurseDb>();
        var purse = await db.Set<Purse>().SingleAsync(each => each.Id == id && each.Total > 9m && each.Day == DayOfWeek.Monday);
        Assert.Equivalent(stored.State, purse, strict: true);
        Assert.Empty(Log.Lines);
    }

    [Fact]
    public async Task A_constructor_that_would_change_the_stored_values_parks_the_stream()
    {
        await Cluster.Spaces.CreateAsync(Space);
        await StartAsync<FareDb>(services => services.AddAggregateTables<FareDb>(Space));
        using var scope = SpaceScope.Enter(Space);
        await AppendAsync("a", new Planned("ann", Noon));
        await Log.WaitForAsync("the constructor of Fare changes its arguments");
    }

    private async Task<string> RefusalOfAsync<TContext>(string? spaces)
        where TContext : DbContext
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterService("shop");
        builder.Services.AddSingleton(Cluster).AddDbContext<TContext>(options => options.UseSqlite()).AddAggregateTables<TContext>(spaces);
        using var host = builder.Build();
        return (await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync())).Message;
    }

    private static async Task<List<string>> KeysAsync(Instance app)
    {
        await app.Get<DbProjections<TripDb>>().WaitAsync<Trip>().WaitAsync(LocalCluster.Patience);
        await using var db = app.NewContext<TripDb>();
        return await db.Set<Trip>().OrderBy(trip => trip.Id).Select(trip => trip.Id).ToListAsync();
    }

    private async Task<Instance> StartTripsAsync()
    {
        await Cluster.Spaces.CreateAsync(Space);
        return await StartAsync<TripDb>(services => services.AddAggregateTables<TripDb>($"{Space}*"));
    }

    private Task AppendAsync(string key, params object[] events) => Cluster.AppendUncheckedAsync("trips", key, null, events);

    internal sealed record Planned(string Guest, DateTimeOffset Start) : ITripEvent;

    internal sealed record Visited(string City, int Nights) : ITripEvent;

    internal sealed record Stop(string City, int Nights, DateTime Day = default);

    internal sealed class Trip
    {
        private readonly List<string> _cities = [];
        private readonly Dictionary<string, int> _nightsByCity = [];
        private int _nights;

        private Trip(string guest) => Guest = guest;

        public string Id { get; private set; } = "";

        public int Version { get; private set; }

        public string Guest { get; }

        public string Note { get; set; } = null!;

        public DateTimeOffset Start { get; private init; }

        public Stop? Last { get; private set; }

        public List<Stop> Stops { get; } = [];

        public HashSet<int> Lengths { get; private set; } = [];

        public IReadOnlyList<string> Cities => _cities;

        public IReadOnlyDictionary<string, int> NightsByCity => _nightsByCity;

        public int Price => 100 * _nights;

        public static Trip Create(Planned planned) => new(planned.Guest) { Start = planned.Start };

        public void Apply(Visited visit)
        {
            Last = new(visit.City, visit.Nights, Start.Date);
            Stops.Add(Last);
            Lengths.Add(visit.Nights);
            _cities.Add(visit.City);
            _nightsByCity[visit.City] = visit.Nights;
            _nights += visit.Nights;
        }
    }

    internal sealed record Diary(string[] Cities, List<Stop> Stops)
    {
        private static readonly Diary Empty = new([], []);

        public static Diary Create(Planned planned) => Empty;

        public Diary Apply(Visited visit) => new([.. Cities, visit.City], [.. Stops, new(visit.City, visit.Nights)]);
    }

    [Topic("purses")]
    internal sealed record Filled(decimal Amount);

    internal readonly record struct Money(decimal Amount, string Currency);

    internal abstract class Entity
    {
        private readonly List<object> _unsaved = [];

        public Guid Id { get; private set; }

        public IEnumerable<object> Unsaved => _unsaved;
    }

    internal sealed class Purse : Entity
    {
        public decimal Total;

        public DayOfWeek? Day { get; private set; }

        public Money? Last { get; private set; }

        public ImmutableList<decimal> Amounts { get; private set; } = [];

        public IList<Guid> Owners { get; } = [];

        public List<Stop>? Stops { get; set; }

        public List<Stop> Route { get; } = [new("Home", 0)];

        public Stop? Next { get; private set; } = new("Home", 0);

        public void Apply(Filled filled)
        {
            Next = null;
            Total += filled.Amount;
            Day = DayOfWeek.Monday;
            Last = new(filled.Amount, "EUR");
            Amounts = Amounts.Add(filled.Amount);
            Owners.Add(Id);
        }
    }

    internal sealed record Review(int Id)
    {
        public Trip? Trip { get; set; }
    }

    private sealed class TripDb(DbContextOptions<TripDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            modelBuilder.AddActorClusterTables();
            modelBuilder.AggregateTable<Trip>().PerSpace().StoreTimesInUtc();
            modelBuilder.AggregateTable<Diary>().PerSpace();
        }
    }

    [Aggregate(Ignores = [typeof(ITripEvent)])]
    internal sealed class Fare(int price)
    {
        public int Price { get; } = 100 * price;

        /// <summary>A member without a column makes queries call the constructor.</summary>
        [System.ComponentModel.DataAnnotations.Schema.NotMapped]
        public string Note { get; } = "";

        public static Fare Create(Planned planned) => new(1);
    }

    private sealed class FareDb(DbContextOptions<FareDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables().AggregateTable<Fare>();
    }

    private sealed class PurseDb(DbContextOptions<PurseDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables().AggregateTable<Purse>();
    }

    private sealed class SharedDb(DbContextOptions<SharedDb> options) : DbContext(options)
    {
        public DbSet<Review> Reviews => Set<Review>();

        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().AggregateTable<Trip>().StoreTimesInUtc();
    }
}
