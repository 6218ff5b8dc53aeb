extern alias InProcess;

using System.CommandLine;
using System.Diagnostics;
using ActorCluster.ActorStores.Wire;
using ActorCluster.AkkaPlugins;
using ActorCluster.Client.Wire;
using ActorCluster.MultiNode.Tests.Harness;
using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Persistence.Sql;
using Akka.Streams;

namespace ActorCluster.Benchmarks.AkkaPlugins;

/// <summary><c>akka</c>: the same persistent actors on three nodes and on Akka.Persistence.Sql with PostgreSQL; and the lease.</summary>
internal sealed class PluginsCommand(ActorSystem system, TimeSpan duration)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    public static Command Create()
    {
        var seconds = new Option<int>("--seconds") { Description = "Of each timed load", DefaultValueFactory = _ => 3 };
        var ids = new Option<int>("--ids") { Description = "Persistence IDs to write to", DefaultValueFactory = _ => 100_000 };
        var recovery = new Option<bool>("--recovery") { Description = "Measures only the cluster's recovery, to compare two builds" };
        var command = new Command("akka", "Measures the plugins for Akka.NET beside Akka.Persistence.Sql") { seconds, ids, recovery };
        command.SetAction(async (parsed, _) =>
        {
            var duration = TimeSpan.FromSeconds(parsed.GetValue(seconds));
            await OnClusterAsync(duration, parsed.GetValue(ids), parsed.GetValue(recovery));
            if (!parsed.GetValue(recovery))
            {
                await OnPostgresAsync(duration);
            }
        });
        return command;
    }

    private static async Task OnClusterAsync(TimeSpan duration, int ids, bool onlyRecovers)
    {
        await using var cluster = await LocalCluster.StartAsync("actorcluster.actors.max-bytes-per-id = 0");
        var leader = await cluster.LeaderAsync();
        using var system = ActorSystem.Create("own", ConfigurationFactory.ParseString($"""
            akka.loglevel = WARNING
            akka.actorcluster.endpoints = "{leader.Client}"
            akka.persistence.journal.plugin = {ActorClusterPlugins.Journal}
            akka.persistence.snapshot-store.plugin = {ActorClusterPlugins.SnapshotStore}
            """).WithFallback(ActorClusterPlugins.DefaultConfig));
        var loads = new PluginsCommand(system, duration);
        await loads.JournalAsync("ActorCluster, three nodes", onlyRecovers);
        if (onlyRecovers)
        {
            return;
        }

        await loads.LeaseAsync(leader.Client);
        await loads.ManyAsync(ids);
        await loads.SpaceAsync(cluster);
    }

    private static async Task OnPostgresAsync(TimeSpan duration)
    {
        using var server = new InProcess::ActorCluster.Tests.Harness.PostgresServer();
        var sql = $"sql {{ connection-string = \"{server.NewDatabase()};Pooling=true\", provider-name = \"PostgreSQL.15\" }}";
        using var system = ActorSystem.Create("sql", ConfigurationFactory.ParseString($$"""
            akka.loglevel = WARNING
            akka.persistence.journal { plugin = akka.persistence.journal.sql, {{sql}} }
            akka.persistence.snapshot-store { plugin = akka.persistence.snapshot-store.sql, {{sql}} }
            """).WithFallback(SqlPersistence.DefaultConfiguration));
        await new PluginsCommand(system, duration).JournalAsync("Akka.Persistence.Sql, one PostgreSQL server");
    }

    private static Task<long> WriteAsync(IActorRef writer, int events) => writer.Ask<long>(events, Patience);

    private IActorRef Start(string id) => system.ActorOf(Props.Create(() => new Writer(id)));

    private async Task JournalAsync(string name, bool onlyRecovers = false)
    {
        await WriteAsync(Start("old"), 1);
        await WriteAsync(Start("old"), 19_999);
        foreach (var round in new[] { "cold", "warm-up", "measured" })
        {
            Console.WriteLine($"{name}, {round}");
            if (!onlyRecovers)
            {
                await WritersAsync("Persist, 1 actor", 1, 1);
                await WritersAsync("Persist, 100 actors", 100, 1);
                await WritersAsync("PersistAsync in bursts of 1,000, 1 actor", 1, 1000);
            }

            await TimeAsync("recovery of 20,000 events", 1, 20_000, _ => VisitAsync("old", 0, 20_000));
        }
    }

    private async Task WritersAsync(string name, int count, int events)
    {
        var writers = Enumerable.Range(0, count).Select(_ => Start($"{Guid.NewGuid()}")).ToList();
        await Task.WhenAll(writers.Select(writer => WriteAsync(writer, 0)));
        await TimeAsync(name, count, events, i => WriteAsync(writers[i], events));
        writers.ForEach(system.Stop);
    }

    private async Task VisitAsync(string id, int events, long expected)
    {
        var writer = Start(id);
        Xunit.Assert.Equal(expected, await WriteAsync(writer, events));
        system.Stop(writer);
    }

    /// <summary>A lease renews itself in the background, so the request that it sends is timed here.</summary>
    private async Task LeaseAsync(string endpoint)
    {
        var lease = LeaseProvider.Get(system).GetLease("acquired", ActorClusterPlugins.Lease, "a");
        await TimeAsync("lease acquired", 1, 1, async _ => Xunit.Assert.True(await lease.Acquire()), lease.Release);
        using var client = new GrpcClient(endpoint);
        var request = new LeaseRequest { Store = "default", Name = "renewed", Owner = "a", TtlSeconds = 60, Action = LeaseAction.Acquire };
        await TimeAsync("lease renewed", 1, 1, async _ =>
        {
            var reply = await client.CallAsync("/actorcluster.actors.Actors/Lease", request, LeaseReply.Parser, default);
            Xunit.Assert.NotEqual(0, reply.Token);
            request.Action = LeaseAction.Renew;
        });
    }

    private async Task ManyAsync(int ids)
    {
        var clock = Stopwatch.StartNew();
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = 200 };
        await Parallel.ForAsync(0, ids, parallel, async (i, _) => await VisitAsync($"many-{i}", 3, 3));
        Console.WriteLine($"  {ids:N0} new actors with three events each: {ids / clock.Elapsed.TotalSeconds:N0}/s");
        await TimeAsync("recovery of one of them", 1, 1, _ => VisitAsync($"many-{Random.Shared.Next(ids)}", 0, 3));
        clock.Restart();
        var events = await PersistenceQuery.Get(system).ReadJournalFor<ActorClusterReadJournal>(ActorClusterReadJournal.Identifier)
            .CurrentAllEvents().RunAggregate(0L, (count, _) => count + 1, system.Materializer());
        Console.WriteLine($"  query of all {events:N0} events: {events / clock.Elapsed.TotalSeconds:N0}/s");
    }

    private async Task SpaceAsync(LocalCluster cluster)
    {
        var (large, journal) = (new byte[10_000], Persistence.Instance.Apply(system).JournalFor(""));
        string[] ids = [.. Enumerable.Range(0, 1000).Select(i => $"large-{i}")];
        Show("so far");
        await Task.WhenAll(ids.Select(Start).Select(async writer =>
        {
            for (var i = 0; i < 100; i++)
            {
                await writer.Ask<long>(large, Patience);
            }
        }));
        Show("with 1 GB more");
        await Task.WhenAll(ids.Select(id =>
            journal.Ask<DeleteMessagesSuccess>(asker => new DeleteMessagesTo(id, 99, asker), Patience, CancellationToken.None)));
        await WritersAsync("Persist while files are freed", 1, 1);
        await WritersAsync("Persist after that", 1, 1);
        Show("with 99 % of it deleted");

        void Show(string when)
        {
            var memory = cluster.Nodes.Select(node => Process.GetProcessById(node.Pid).WorkingSet64 >> 20);
            var files = new DirectoryInfo(cluster.Layout.DataDirectory).GetFiles("*", SearchOption.AllDirectories);
            var disk = files.Where(file => file.Exists).Sum(file => file.Length) / cluster.Nodes.Count >> 20;
            Console.WriteLine($"  {when}: memory {string.Join(", ", memory)} MiB, files {disk} MiB a node");
        }
    }

    private async Task TimeAsync(string name, int callers, int itemsOfCall, Func<int, Task> call, Func<Task>? untimed = null)
    {
        var clock = Stopwatch.StartNew();
        var times = await Task.WhenAll(Enumerable.Range(0, callers).Select(async caller =>
        {
            List<double> own = [];
            for (var began = clock.Elapsed; began < duration; began = clock.Elapsed)
            {
                await call(caller);
                own.Add((clock.Elapsed - began).TotalMilliseconds);
                await (untimed?.Invoke() ?? Task.CompletedTask);
            }

            return own;
        }));
        var rate = times.Sum(own => own.Count) / clock.Elapsed.TotalSeconds * itemsOfCall;
        var ms = times.SelectMany(own => own).Order().ToList();
        Console.WriteLine($"  {name}: {rate:N0}/s, p50 {ms[ms.Count / 2]:F2} ms, p99 {ms[ms.Count * 99 / 100]:F2} ms");
    }
}
