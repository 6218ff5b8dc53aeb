using System.CommandLine;
using System.Diagnostics;
using ActorCluster.MultiNode.Tests.Harness;
using ActorCluster.Sagas;
using ActorCluster.Server.Nodes;
using ActorCluster.Tests.Harness;
using ActorCluster.Tests.Sagas.Simulation;

namespace ActorCluster.Benchmarks;

/// <summary>
/// <c>sagas</c>: how fast three nodes run sagas of three HTTP steps, what sagas cost in memory, and how soon they are taken over.
/// </summary>
internal static class SagasCommand
{
    private const string Steps = """
        {"name":"a","action":{"url":"@/a","body":"{input}"}},{"name":"b","action":{"url":"@/b","body":"{input}"}},
        {"name":"c","action":{"url":"@/c","body":"{input}"}}
        """;

    private const string Features = """
        "version":2,"topic":"orders","limits":{"running":1000,"key":"{saga.id}"},"steps":[
        {"parallel":[{"name":"a","action":{"url":"@/a","body":"{input}","breaker":"a"},"timeout":"5s"},
          {"name":"b","when":{"value":"{input.n}","atLeast":0},"action":{"url":"@/b","body":"{input}"}}]},
        {"name":"c","pivot":true,"action":{"url":"@/c","body":"{input}"}},
        {"name":"d","action":{"keys":{"put":[{"key":"last","value":"{saga.id}"}]},"publish":{"topic":"bank","type":"paid"}}},
        {"name":"e","event":{"topic":"bank","type":"paid"},"timeout":"1m"}]
        """;

    public static Command Create()
    {
        var seconds = new Option<int>("--seconds") { Description = "How long each figure is measured", DefaultValueFactory = _ => 8 };
        var warmUp = new Option<int>("--warm-up") { Description = "Seconds of load before that", DefaultValueFactory = _ => 30 };
        var peer = new Option<string?>("--peer") { Description = "Measure another system: the URL that runs a saga, with ID for its id" };
        var plain = new Option<bool>("--plain") { Description = "Leave out the saga that uses further features" };
        var command = new Command("sagas", "Measures sagas") { seconds, warmUp, peer, plain, Simulate() };
        command.Add(Counted("memory", "The memory of sagas that sleep, and of ended ones", 100_000, MemoryAsync));
        command.Add(Counted("takeover", "How soon running sagas go on after kill -9 of the leader", 10_000, TakeOverAsync));
        command.SetAction(async (parsed, _) =>
        {
            await using var load = await SagaLoad.StartAsync();
            var times = (parsed.GetValue(warmUp), parsed.GetValue(seconds));
            if (parsed.GetValue(peer) is { } url)
            {
                await SagaLoad.MeasureAsync(
                    "peer", times, id => load.PostAsync(url.Replace("ID", id), """{"service":"@","n":1}""", "completed"));
                return;
            }

            await using var cluster = await LocalCluster.StartAsync();
            await SagaLoad.MeasureAsync("three steps", times, id => Run(id, $"\"steps\":[{Steps}]"), ProcessorMs);
            if (!parsed.GetValue(plain))
            {
                await SagaLoad.MeasureAsync("with features", (times.Item1 / 3, times.Item2), id => Run(id, Features), ProcessorMs);
            }

            double ProcessorMs() => cluster.Nodes.Sum(node => Process.GetProcessById(node.Pid).TotalProcessorTime.TotalMilliseconds);

            Task Run(string id, string fields) =>
                load.PostAsync($"http://{cluster.Nodes[0].Http}/v1/sagas?wait=30s", Start(id, fields), "\"status\":\"completed\"");
        });
        return command;
    }

    private static string Start(string id, string fields) =>
        $$"""{"id":"{{id}}","input":{"n":1},"definition":{"name":"order",{{fields}} } }""";

    private static Command Counted(string name, string description, int standard, Func<int, Task> run)
    {
        var count = new Option<int>("--sagas") { Description = "How many", DefaultValueFactory = _ => standard };
        var command = new Command(name, description) { count };
        command.SetAction((parsed, _) => run(parsed.GetValue(count)));
        return command;
    }

    private static Command Simulate()
    {
        var seed = new Option<int>("--seed") { Description = "The first seed", DefaultValueFactory = _ => 1 };
        var seeds =
            new Option<int>("--seeds") { Description = "How many; of a single one the sagas are shown", DefaultValueFactory = _ => 1 };
        var command = new Command("simulate", "Runs sagas of random definitions under faults, and checks the invariants") { seed, seeds };
        command.SetAction(parsed =>
        {
            var lines = SagaSimulation.Report(parsed.GetValue(seed), parsed.GetValue(seeds));
            Console.WriteLine(string.Join('\n', lines));
        });
        return command;
    }

    /// <summary>One node in this process, so that the heap can be measured after a full collection.</summary>
    private static async Task MemoryAsync(int count)
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-sagas-");
        var at = Server.Nodes.ClusterLayout.OnFreePorts(3, folder.FullName, null).Nodes.Select(each => each.Client).ToArray();
        var settings = Akka.Configuration.ConfigurationFactory.ParseString($$"""
            actorcluster { data-directory = {{ConfigFile.Quote(folder.FullName)}}, log.level = WARNING }
            # A short log, whose entries would otherwise be most of what is measured.
            actorcluster { snapshot.bytes = 1MiB, raft.compaction.tail-entries = 100 }
            actorcluster.members.n { client = "{{at[0]}}", http = "{{at[1]}}", remoting = "{{at[2]}}" }
            """);
        var answer = Task.FromResult(new string('x', 2000));
        var node = ClusterNode.Start(
            settings,
            new Core.NodeId("n"),
            SagaDefinition.Named("sleeping").Sleep("a", TimeSpan.FromDays(1)),
            SagaDefinition.Named("ended").Step("a", (_, _) => answer));
        await node.WhenServing;
        foreach (var kind in new[] { "sleeping", "ended" })
        {
            var before = GC.GetTotalMemory(forceFullCollection: true);
            await Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 512 }, async (i, token) =>
            {
                (await node.Sagas.StartAsync($"{kind}-{i}", kind, """{"n":1}""", token)).EnsureSuccess();
                await Eventually.HoldsAsync("the saga moves", async () =>
                    await node.Sagas.FindAsync($"{kind}-{i}", Consistency.Local, token) is { History.Count: > 0 });
            });

            // Refused commands push the sagas' entries out of the log, while the timers of their attempts run out.
            for (var clock = Stopwatch.StartNew(); clock.Elapsed.TotalSeconds < 12; await Task.Delay(5))
            {
                await node.Sagas.DeleteAsync(new string('x', 10_000));
            }

            Console.WriteLine($"{count:N0} {kind} sagas: {(GC.GetTotalMemory(forceFullCollection: true) - before) / 1e6:F0} MB more heap");
        }

        await node.StopAsync();
        folder.Delete(recursive: true);
    }

    /// <summary>
    /// Sagas that wait, and one in a hundred in a call, which the next leader repeats. It takes them in the order of their age.
    /// </summary>
    private static async Task TakeOverAsync(int count)
    {
        foreach (var every in new[] { 100, 1 })
        {
            await using var load = await SagaLoad.StartAsync();
            await using var cluster = await LocalCluster.StartAsync(restart: false);
            var leader = await cluster.LeaderAsync();
            await Parallel.ForAsync(1, count + 1, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (i, _) =>
            {
                var step = i % every == 0 ? """ "timeout":"10m","action":{"url":"@/hold"} """ : """ "sleep":"1h" """;
                await load.PostAsync($"http://{leader.Http}/v1/sagas", Start($"s{i}", $$""" "steps":[{"name":"a",{{step}}}] """), "\"id\"");
            });
            await Eventually.HoldsAsync("all are called", () => Task.FromResult(load.Held == count / every));
            var clock = Stopwatch.StartNew();
            await LocalCluster.KillAsync(leader);
            await Eventually.HoldsAsync("one is called again", () => Task.FromResult(load.Repeated > 0));
            var first = clock.Elapsed.TotalSeconds;
            await Eventually.HoldsAsync("all are called again", () => Task.FromResult(load.Repeated == count / every));
            Console.WriteLine($"{count:N0} sagas, {count / every:N0} in a call: "
                + $"the first call is repeated {first:F2} s after the kill, the last {clock.Elapsed.TotalSeconds:F2} s");
        }
    }
}
