using System.CommandLine;
using System.Diagnostics;
using ActorCluster.Client;

namespace ActorCluster.Benchmarks.Events;

/// <summary><c>handlers</c>: single publishes, and handlers that each commit one event with their acknowledgement.</summary>
internal static class HandlersCommand
{
    private const int Callers = 64;

    public static Command Create()
    {
        var beside = new Option<string?>("--beside") { Description = "Alternates with nodes of this ActorCluster.Server.dll" };
        var rounds = new Option<int>("--rounds") { Description = "Half as many warm up first", DefaultValueFactory = _ => 20 };
        var events = new Option<int>("--events") { Description = "Handled in each round", DefaultValueFactory = _ => 2000 };
        var nodes = new Option<int>("--nodes") { DefaultValueFactory = _ => 3 };
        var command = new Command("handlers", "Measures publishes and the commits of handlers") { beside, rounds, events, nodes };
        command.SetAction(async (parsed, _) =>
        {
            await using var own = new OwnBroker(version: null, parsed.GetValue(nodes));
            await own.StartAsync();
            await using var other = parsed.GetValue(beside) is null ? null : new OwnBroker(version: null, parsed.GetValue(nodes));
            if (other is not null)
            {
                AppContext.SetData("ActorCluster.Server.Program", parsed.GetValue(beside));
                await other.StartAsync();
            }

            await CompareAsync(other is null ? [own] : [own, other], parsed.GetValue(rounds), parsed.GetValue(events));
        });
        return command;
    }

    private static async Task CompareAsync(OwnBroker[] brokers, int rounds, int events)
    {
        (string Name, Func<OwnBroker, int, Task> Run)[] loads = [("publishes", PublishAsync), ("handlers", HandleAsync)];
        List<(string Name, double Seconds, double ProcessorSeconds)> samples = [];
        for (var round = -rounds / 2; round < rounds; round++)
        {
            foreach (var load in loads)
            {
                foreach (var broker in round % 2 == 0 ? brokers : Enumerable.Reverse(brokers))
                {
                    var processorSeconds = broker.ProcessorSeconds;
                    var clock = Stopwatch.StartNew();
                    await load.Run(broker, events);
                    if (round >= 0)
                    {
                        var name = broker == brokers[0] ? load.Name : $"{load.Name} beside";
                        samples.Add((name, clock.Elapsed.TotalSeconds, broker.ProcessorSeconds - processorSeconds));
                    }
                }
            }
        }

        foreach (var same in samples.GroupBy(sample => sample.Name))
        {
            var rate = events / same.Average(sample => sample.Seconds);
            var microseconds = 1e6 * same.Average(sample => sample.ProcessorSeconds) / events;
            Console.WriteLine($"{same.Key}: {rate:N0}/s, {microseconds:N0} µs of the nodes' processors each");
        }
    }

    private static Task PublishAsync(OwnBroker broker, int events) => Parallel.ForAsync(
        0, events, new ParallelOptions { MaxDegreeOfParallelism = Callers },
        async (number, stop) => await broker.Client.Topics.PublishAsync("orders", [new NewEvent("Placed", $"{number}", "1")], stop));

    private static async Task HandleAsync(OwnBroker broker, int events)
    {
        List<Task> commits = [];
        await foreach (var each in broker.Client.Topics.ReceiveAsync("orders", "billing", Callers))
        {
            commits.Add(each.CommitAsync(new AtomicCommit().Publish("bills", new NewEvent("Billed", each.Key, "1"))));
            if (commits.Count == events)
            {
                await Task.WhenAll(commits);
                return;
            }

            if (commits.Count % Callers == 0)
            {
                await Task.WhenAll(commits.TakeLast(Callers));
            }
        }
    }
}
