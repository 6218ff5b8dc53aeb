extern alias InProcess;

using System.CommandLine;
using System.Diagnostics;
using System.Text;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PostgresServer = InProcess::ActorCluster.Tests.Harness.PostgresServer;

namespace ActorCluster.Benchmarks.Events;

/// <summary><c>outbox</c>: compares the relay of an Entity Framework Core outbox with direct publishing, on three nodes.</summary>
internal sealed class OutboxCommand(IActorCluster cluster, string database, Action<DbContextOptionsBuilder> connect, int events)
{
    private const int Publishers = 64;
    private const int Keys = 1000;

    private static readonly byte[] Data = Encoding.UTF8.GetBytes($"\"{new string('x', 254)}\"");

    public static Command Create()
    {
        var events = new Option<int>("--events") { Description = "Of each direct run and each backlog", DefaultValueFactory = _ => 50_000 };
        var rounds = new Option<int>("--rounds") { Description = "After one that warms up", DefaultValueFactory = _ => 3 };
        var only = new Option<string?>("--only") { Description = "One database" };
        only.AcceptOnlyFromAmong("sqlite", "postgres");
        var command = new Command("outbox", "Measures the outbox for Entity Framework Core") { events, rounds, only };
        command.SetAction(async (parsed, _) =>
        {
            await using var nodes = new OwnBroker(version: null);
            await nodes.StartAsync();
            if (parsed.GetValue(only) != "postgres")
            {
                var folder = Directory.CreateTempSubdirectory("actorcluster-outbox-");
                await RunAsync("SQLite", options => options.UseSqlite($"Data Source={Path.Combine(folder.FullName, "outbox.db")}"));
                folder.Delete(recursive: true);
            }

            if (parsed.GetValue(only) != "sqlite")
            {
                using var server = new PostgresServer();
                var connection = $"{server.NewDatabase()};Pooling=true;Maximum Pool Size={Publishers + 4}";
                await RunAsync("PostgreSQL", options => options.UseNpgsql(connection));
            }

            Task RunAsync(string database, Action<DbContextOptionsBuilder> connect) =>
                new OutboxCommand(nodes.Client, database, connect, parsed.GetValue(events)).CompareAsync(parsed.GetValue(rounds));
        });
        return command;
    }

    private static NewEvent EventOf(int number) => new("placed", $"{number % Keys}", Data);

    private static Task InParallelAsync(int count, int callers, Func<int, Task> call) => Task.WhenAll(
        Enumerable.Range(0, callers).Select(caller => Task.Run(async () =>
        {
            for (var number = caller; number < count; number += callers)
            {
                await call(number);
            }
        })));

    private static async Task SaveAsync(IHost host, string topic, IEnumerable<int> numbers)
    {
        await using var db = host.Services.GetRequiredService<IDbContextFactory<OutboxDb>>().CreateDbContext();
        var outbox = host.Services.GetRequiredService<Outbox<OutboxDb>>();
        foreach (var number in numbers)
        {
            outbox.Publish(db, topic, EventOf(number));
        }

        await db.SaveChangesAsync();
    }

    private static Task FlushAsync(IHost host) => host.Services.GetRequiredService<Outbox<OutboxDb>>().FlushAsync();

    private async Task CompareAsync(int rounds)
    {
        for (var round = 0; round <= rounds; round++)
        {
            var direct = await MeasureAsync("direct", events, () =>
                InParallelAsync(events, Publishers, number => cluster.Topics.PublishAsync("direct", EventOf(number))));

            using var host = await BuildAsync();
            foreach (var numbers in Enumerable.Range(0, events).Chunk(1000))
            {
                await SaveAsync(host, "backlog", numbers);
            }

            var relay = await MeasureAsync("backlog", events, async () =>
            {
                await host.StartAsync();
                await FlushAsync(host);
            });

            // SQLite has one writer at a time, and its driver makes the others sleep.
            var (writers, saves) = (database == "SQLite" ? 1 : Publishers, events / 10);
            var whole = await MeasureAsync("saved", saves, async () =>
            {
                await InParallelAsync(saves, writers, number => SaveAsync(host, "saved", [number]));
                await FlushAsync(host);
            });
            await host.StopAsync();
            Console.WriteLine(
                $"{database}, {(round == 0 ? "warm-up" : $"round {round}")}: {Publishers} direct publishers {direct:N0}/s; "
                + $"relay {relay:N0}/s, ratio {relay / direct:F2}; {writers} writers with a transaction per event {whole:N0}/s");
        }
    }

    /// <returns>Events per second.</returns>
    private async Task<double> MeasureAsync(string topic, int count, Func<Task> publish)
    {
        var clock = Stopwatch.StartNew();
        await publish();
        var rate = count / clock.Elapsed.TotalSeconds;
        ArgumentOutOfRangeException.ThrowIfNotEqual((await cluster.Topics.GetAsync(topic))!.Events, count);
        await cluster.Topics.DeleteAsync(topic);
        return rate;
    }

    private async Task<IHost> BuildAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(cluster).AddPooledDbContextFactory<OutboxDb>(connect).AddOutbox<OutboxDb>();
        var host = builder.Build();
        await using var db = host.Services.GetRequiredService<IDbContextFactory<OutboxDb>>().CreateDbContext();
        await db.Database.EnsureCreatedAsync();
        return host;
    }

    private sealed class OutboxDb(DbContextOptions<OutboxDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables();
    }
}
