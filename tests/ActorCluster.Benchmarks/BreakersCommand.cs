using System.CommandLine;
using System.Diagnostics;
using ActorCluster.Core;
using ActorCluster.Server.Nodes;
using Akka.Configuration;
using Polly;
using Polly.CircuitBreaker;
using Polly.Timeout;

namespace ActorCluster.Benchmarks;

/// <summary><c>breakers</c>: what a circuit breaker adds to a call that succeeds, beside Polly's with a time limit.</summary>
internal static class BreakersCommand
{
    private const int Rounds = 9;

    public static Command Create()
    {
        var calls = new Option<int>("--calls") { Description = "Calls in each of the rounds", DefaultValueFactory = _ => 200_000 };
        var command = new Command("breakers", "Measures what a guarded call costs, beside Polly's circuit breaker") { calls };
        command.SetAction((parsed, cancellation) => RunAsync(parsed.GetValue(calls), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(int calls, CancellationToken cancellation)
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-breakers-");
        var ports = FreePorts.Take(3);
        var node = ClusterNode.Start(
            ConfigurationFactory.ParseString($$"""
                actorcluster {
                  data-directory = {{ConfigFile.Quote(folder.FullName)}}
                  members.app { client = "127.0.0.1:{{ports[0]}}", http = "127.0.0.1:{{ports[1]}}", remoting = "127.0.0.1:{{ports[2]}}" }
                }
                akka { loglevel = ERROR, stdout-loglevel = ERROR }
                """),
            new NodeId("app"));
        try
        {
            await node.WhenServing;
            var polly = new ResiliencePipelineBuilder<int>()
                .AddCircuitBreaker(new CircuitBreakerStrategyOptions<int>())
                .AddTimeout(new TimeoutStrategyOptions { Timeout = TimeSpan.FromSeconds(5) })
                .Build();
            await CompareAsync(
                "ends at once",
                calls,
                () => node.Breakers.CallAsync("payment", static _ => Task.FromResult(1), cancellation),
                () => polly.ExecuteAsync(static _ => ValueTask.FromResult(1), cancellation));
            await CompareAsync(
                "waits once",
                calls,
                () => node.Breakers.CallAsync("payment", static _ => YieldAsync(), cancellation),
                () => polly.ExecuteAsync(static _ => new ValueTask<int>(YieldAsync()), cancellation));
            return 0;
        }
        finally
        {
            await node.StopAsync();
            folder.Delete(recursive: true);
        }
    }

    private static async Task<int> YieldAsync()
    {
        await Task.Yield();
        return 1;
    }

    /// <summary>In turn, so that whatever else the machine does strikes both.</summary>
    private static async Task CompareAsync(string call, int calls, Func<Task<int>> own, Func<ValueTask<int>> polly)
    {
        var (ours, theirs) = (new List<(double Nanoseconds, double Bytes)>(), new List<(double Nanoseconds, double Bytes)>());
        for (var round = 0; round < Rounds; round++)
        {
            ours.Add(await MeasureAsync(calls, () => new ValueTask<int>(own())));
            theirs.Add(await MeasureAsync(calls, polly));
        }

        Print($"ActorCluster, the call {call}", ours);
        Print($"Polly, the call {call}", theirs);
    }

    private static async Task<(double Nanoseconds, double Bytes)> MeasureAsync(int calls, Func<ValueTask<int>> call)
    {
        var (allocated, began) = (GC.GetTotalAllocatedBytes(), Stopwatch.GetTimestamp());
        for (var i = 0; i < calls; i++)
        {
            await call();
        }

        return (Stopwatch.GetElapsedTime(began).TotalNanoseconds / calls, (double)(GC.GetTotalAllocatedBytes() - allocated) / calls);
    }

    private static void Print(string what, List<(double Nanoseconds, double Bytes)> rounds)
    {
        var median = rounds.Order().ElementAt(rounds.Count / 2);
        Console.WriteLine($"{what,-38} {median.Nanoseconds,8:N0} ns {median.Bytes,8:N0} bytes");
    }
}
