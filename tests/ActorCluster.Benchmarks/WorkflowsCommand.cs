using System.CommandLine;
using System.Diagnostics;
using ActorCluster.Benchmarks.Waits;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Harness;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Benchmarks;

/// <summary>
/// <c>workflows</c>: how fast three nodes and one worker run workflows of three activities, and what a fan-out costs the nodes. Each of
/// the three activities calls an HTTP service, as the steps of <c>sagas</c> and of the peer do.
/// </summary>
internal static class WorkflowsCommand
{
    private const int LongSteps = 300;

    public static Command Create()
    {
        var seconds = new Option<int>("--seconds") { Description = "How long each figure is measured", DefaultValueFactory = _ => 8 };
        var warmUp = new Option<int>("--warm-up") { Description = "Seconds of load before that", DefaultValueFactory = _ => 30 };
        var peer = new Option<string?>("--peer") { Description = "Measure another system: the URL that runs one, with ID for its id" };
        var empty = new Option<bool>("--empty") { Description = "The activities do nothing" };
        var command = new Command("workflows", "Measures workflows") { seconds, warmUp, peer, empty, FanOut(), WaitsCommand.Create() };
        command.SetAction(async (parsed, _) =>
        {
            await using var load = await SagaLoad.StartAsync();
            var times = (parsed.GetValue(warmUp), parsed.GetValue(seconds));
            if (parsed.GetValue(peer) is { } url)
            {
                await SagaLoad.MeasureAsync(
                    "peer", times, id => load.PostAsync(url.Replace("ID", id), """{"service":"@","n":1}""", "completed"), unit: "workflow");
                return;
            }

            var isEmpty = parsed.GetValue(empty);
            await using var cluster = await LocalCluster.StartAsync();
            using var host = await StartWorkerAsync(cluster, tasks => tasks
                .AddActivityFunc<string>("call", (_, step) => isEmpty ? Task.CompletedTask : load.CallStepAsync(step, """{"n":1}"""))
                .AddOrchestratorFunc<int, int>("order", OrderAsync));
            var client = host.Services.GetRequiredService<DurableTaskClient>();
            await SagaLoad.MeasureAsync(
                "three activities", times, id => RunAsync(client, "order", id, 3), () => ProcessorMs(cluster), unit: "workflow");
            var clock = Stopwatch.StartNew();
            await RunAsync(client, "order", "long", LongSteps);
            Console.WriteLine($"{LongSteps} activities in sequence: {clock.Elapsed.TotalSeconds:F1} s");
            await host.StopAsync(CancellationToken.None);
        });
        return command;
    }

    private static Command FanOut()
    {
        var size = new Option<int>("--activities") { Description = "The smaller fan-out", DefaultValueFactory = _ => 1_000 };
        var rounds = new Option<int>("--rounds") { Description = "How often each size runs", DefaultValueFactory = _ => 3 };
        var command = new Command("fan-out", "The nodes' processor time for a fan-out, and for one ten times as wide") { size, rounds };
        command.SetAction((parsed, _) => FanOutAsync(parsed.GetValue(size), parsed.GetValue(rounds)));
        return command;
    }

    private static async Task FanOutAsync(int size, int rounds)
    {
        await using var cluster = await LocalCluster.StartAsync();
        using var host = await StartWorkerAsync(cluster, tasks => tasks
            .AddActivityFunc<int, int>("leaf", (_, _) => 1)
            .AddOrchestratorFunc<int, int>("fan-out", async (context, count) =>
                (await Task.WhenAll(Enumerable.Range(0, count).Select(number => context.CallActivityAsync<int>("leaf", number)))).Sum()));
        var client = host.Services.GetRequiredService<DurableTaskClient>();

        // Without a warm-up the small fan-out would pay for the compiler, and flatter the ratio.
        await MeasureAsync(10 * size);
        for (var round = 0; round < rounds; round++)
        {
            var (small, large) = (await MeasureAsync(size), await MeasureAsync(10 * size));
            Console.WriteLine($"{size:N0} activities: {small.Seconds:F2} s, servers {small.ProcessorMs:F0} ms; "
                + $"{10 * size:N0}: {large.Seconds:F2} s, servers {large.ProcessorMs:F0} ms; "
                + $"ratio {large.ProcessorMs / small.ProcessorMs:F1}");
        }

        await host.StopAsync();

        async Task<(double Seconds, double ProcessorMs)> MeasureAsync(int count)
        {
            var (clock, before) = (Stopwatch.StartNew(), ProcessorMs(cluster));
            await RunAsync(client, "fan-out", $"{Guid.NewGuid():N}", count);
            return (clock.Elapsed.TotalSeconds, ProcessorMs(cluster) - before);
        }
    }

    private static async Task<int> OrderAsync(TaskOrchestrationContext context, int steps)
    {
        for (var step = 0; step < steps; step++)
        {
            await context.CallActivityAsync("call", "a");
        }

        return steps;
    }

    private static async Task<IHost> StartWorkerAsync(LocalCluster cluster, Action<DurableTaskRegistry> tasks)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterService("bench");
        builder.Services.AddActorClusterClient(string.Join(',', cluster.Nodes.Select(node => node.Client))).AddWorkflows(tasks);
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    /// <summary>Runs a workflow that must return its input.</summary>
    private static async Task RunAsync(DurableTaskClient client, string name, string id, int input)
    {
        await client.ScheduleNewOrchestrationInstanceAsync(name, input, new StartOrchestrationOptions(id));
        var ended = await client.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true);
        if (ended.RuntimeStatus != OrchestrationRuntimeStatus.Completed || ended.ReadOutputAs<int>() != input)
        {
            throw new InvalidOperationException($"{id} is {ended.RuntimeStatus}: {ended.SerializedOutput}{ended.FailureDetails}");
        }
    }

    private static double ProcessorMs(LocalCluster cluster) =>
        cluster.Nodes.Sum(node => Process.GetProcessById(node.Pid).TotalProcessorTime.TotalMilliseconds);
}
