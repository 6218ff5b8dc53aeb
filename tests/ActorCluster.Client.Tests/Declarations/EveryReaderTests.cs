using System.Collections.Concurrent;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.ReadModels;
using ActorCluster.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Client.Declarations;

/// <summary>One table of event shapes, written in each way and read by each reader.</summary>
public sealed class EveryReaderTests : IDisposable
{
    /// <summary>What is published, and what every reader gets; null if it is skipped.</summary>
    private static readonly (object Written, IShape? Read)[] s_shapes =
    [
        (new Poured(1), new Poured(1)),
        (new Drained(2), new Drained(2)),
        (new PouredHot(3, 90), new PouredHot(3, 90)),
        (new Rinsed(), new Rinsed()),
        (new Gauged(4), new Gauged(4)),
        (new Front.Sealed("a"), new Front.Sealed("a")),
        (new Back.Sealed("b"), new Back.Sealed("b")),
        (new SpilledLiters(5), new Spilled(5000)),
        (new SpilledCentiliters(6), new Spilled(60)),
        (new NewEvent("leak", "", """{"ml":7}"""), new Spilled(7)),
        (new NewEvent("Poured", "", """{"Liters":8,"by":"another language"}"""), new Poured(8)),
        (new Copied.Poured(9, "another service"), new Poured(9)),
        (NewEvent.For("", new Drained(10)) with { Headers = new Dictionary<string, string> { ["user"] = "ann" } }, new Drained(10)),
        (new NewEvent("Drained", "", """{"liters":11}""") { Headers = NewEvent.For("", new Poured(0)).Headers }, new Drained(11)),
        (new Copied.Stirred(12), null),
        (new NewEvent("poured", "", """{"liters":13}"""), null),
        (new NewEvent("", "", """{"liters":14}"""), null),
        (new Poured(15), new Poured(15)),
    ];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    [Topic("shapes")]
    private interface IShape;

    [Fact]
    public async Task All_readers_give_the_same_objects()
    {
        var seen = new Seen();
        await using var host = await StartAsync(seen);
        var expected = await WriteInEachWayAsync(host);
        await host.Clock.SettleAsync();
        await host.Cluster.QueryAsync("select * from shapes");
        await host.Services.GetRequiredService<DbProjections<ShapesDb>>().WaitAsync<DbReader>();

        var topics = host.Cluster.Topics;
        var subscribed = await topics.SubscribeAsync<IShape>(skipOtherTypes: true).Take(expected.Count).ToListAsync();
        var known = topics.ReadAsync("shapes").Where(each => subscribed.Exists(other => other.Offset == each.Offset));
        Assert.Equal(expected, subscribed.Select(each => each.Data));
        Assert.Equal(expected, await known.Select(each => each.DataAs<IShape>()!).ToListAsync());
        Assert.Equal(expected, (await host.Cluster.Streams.Of<Tank>().LoadAsync("k")).State!.Events);
        Assert.Equal(expected, seen.By<Handler>());
        Assert.Equal(expected, seen.By<SqlReader>());
        Assert.Equal(expected, seen.By<DbReader>());

        await host.Services.GetRequiredService<DbProjections<ShapesDb>>().WaitAsync<Logbook>();
        using var scope = host.Services.CreateScope();
        var row = await scope.ServiceProvider.GetRequiredService<ShapesDb>().Set<Logbook>().SingleAsync();
        Assert.Equal(expected.Select(Logbook.LineOf), row.Lines);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static async Task<List<IShape>> WriteInEachWayAsync(ActorClusterTestHost host)
    {
        using var scope = host.Services.CreateScope();
        var db = scope.ServiceProvider.GetRequiredService<ShapesDb>();
        var outbox = host.Services.GetRequiredService<Outbox<ShapesDb>>();
        var commit = new AtomicCommit();
        await host.Cluster.AppendUncheckedAsync("shapes", "k", 0, [new Rinsed()]);
        foreach (var (written, _) in s_shapes)
        {
            var each = written is NewEvent raw ? raw with { Key = "k" } : NewEvent.For("k", written);
            var batch = new EventBatch("shapes", [each]) { IsUnchecked = true };
            await host.Cluster.Topics.PublishAllAsync([batch]);
            commit.Publish(batch);
            if (written is NewEvent)
            {
                outbox.Publish(db, "shapes", each);
            }
            else
            {
                outbox.Publish(db, "k", written);
            }
        }

        await host.Cluster.CommitAsync(commit);
        await db.SaveChangesAsync();
        await outbox.FlushAsync();
        var read = s_shapes.Select(shape => shape.Read).OfType<IShape>().ToList();
        return [new Rinsed(), .. read, .. read, .. read];
    }

    private async Task<ActorClusterTestHost> StartAsync(Seen seen)
    {
        var source = $"Data Source={Path.Combine(_folder.FullName, "app.db")};Pooling=false";
        await using (var db = new ShapesDb(new DbContextOptionsBuilder<ShapesDb>().UseSqlite(source).UseAggregateTables().Options))
        {
            await db.Database.EnsureCreatedAsync();
        }

        return await ActorClusterTestHost.StartAsync(services => services
            .AddSingleton(seen)
            .AddDbContext<ShapesDb>(options => options.UseSqlite(source))
            .AddOutbox<ShapesDb>()
            .AddAggregateTables<ShapesDb>()
            .AddDbProjection<ShapesDb, DbReader>("shapes", options => options.SkipOtherTypes = true)
            .AddConsumer<Handler>("g", options => options.SkipOtherTypes = true)
            .AddActorCluster(node => node.AddProjection<SqlReader>()));
    }

    private record Poured(int Liters) : IShape;

    private sealed record PouredHot(int Liters, int Degrees) : Poured(Liters);

    private sealed record Drained(int Liters) : IShape;

    private sealed record Rinsed : IShape;

    private readonly record struct Gauged(int Liters) : IShape;

    private sealed record SpilledLiters(int Liters) : IShape;

    private sealed record SpilledCentiliters(int Centiliters) : IShape
    {
        [Upcast]
        public static SpilledCentiliters From(SpilledLiters old) => new(old.Liters * 100);
    }

    private sealed record Spilled(int Milliliters) : IShape
    {
        [Upcast]
        public static Spilled From(SpilledCentiliters old) => new(old.Centiliters * 10);

        [Upcast("leak")]
        public static Spilled From(JsonElement old) => new(old.GetProperty("ml").GetInt32());
    }

    private static class Front
    {
        public sealed record Sealed(string By) : IShape;
    }

    private static class Back
    {
        [EventType("back.sealed")]
        public sealed record Sealed(string By) : IShape;
    }

    private static class Copied
    {
        [Topic("shapes")]
        public abstract record Contract;

        public sealed record Poured(int Liters, string By) : Contract;

        public sealed record Stirred(int Liters) : Contract;
    }

    /// <summary>By offset, because a reader may repeat an event after a transient failure.</summary>
    private sealed class Seen
    {
        private readonly ConcurrentDictionary<(Type Reader, long Offset), IShape> _events = new();

        public void Add(object reader, long offset, IShape data) => _events[(reader.GetType(), offset)] = data;

        public IEnumerable<IShape> By<TReader>() =>
            _events.Where(each => each.Key.Reader == typeof(TReader)).OrderBy(each => each.Key.Offset).Select(each => each.Value);
    }

    [Aggregate(SkipOtherTypes = true)]
    private sealed class Tank
    {
        public List<IShape> Events { get; } = [];

        public void Apply(IShape data) => Events.Add(data);
    }

    [Aggregate(SkipOtherTypes = true)]
    private sealed class Logbook
    {
        public List<string> Lines { get; } = [];

        public static string LineOf(IShape data) => $"{data.GetType()}: {data}";

        public void Apply(IShape data) => Lines.Add(LineOf(data));
    }

    private sealed class Handler(Seen seen) : ITopicHandler<IShape>
    {
        public Task HandleAsync(TopicEvent<IShape> received, CancellationToken cancellationToken)
        {
            seen.Add(this, received.Offset, received.Data);
            return Task.CompletedTask;
        }
    }

    [Projection("shapes", SkipOtherTypes = true)]
    private sealed class SqlReader(Seen seen) : Projection<IShape>
    {
        protected override void Create(ProjectionTables tables) => tables.Execute("CREATE TABLE shapes (id INTEGER)");

        protected override void Apply(ProjectedEvent<IShape> next, ProjectionTables tables) => seen.Add(this, next.Offset.Value, next.Data);
    }

    private sealed class DbReader(Seen seen) : IDbProjection<ShapesDb, IShape>
    {
        public Task ApplyAsync(ShapesDb db, TopicEvent<IShape> received, CancellationToken cancellationToken)
        {
            seen.Add(this, received.Offset, received.Data);
            return Task.CompletedTask;
        }

        public Task ResetAsync(ShapesDb db, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class ShapesDb(DbContextOptions<ShapesDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().AggregateTable<Logbook>();
    }
}
