using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>The receiver of a typed value reads it as its declared type, so a subclass would lose its members.</summary>
public sealed class DeclaredTypeTests
{
    private const string Loss = "a DiscountedBill would be kept only as a Bill";

    private static readonly string[] ByClient = ["start", "start or signal", "signal", "commit's start", "commit's signal", "schedule"];
    private static readonly string[] ByWorkflow = ["activity", "child", "sent signal", "activity's result", "output"];

    private readonly RecordedLog _log = new();

    [Fact]
    public async Task Each_typed_call_refuses_a_subclass()
    {
        await using var host = await StartAsync<Bill>(BeginsWith.Today, new DiscountedBill(100, 30));

        foreach (var way in ByClient)
        {
            var refusal = await Assert.ThrowsAsync<JsonException>(() => SendAsync<Bill>(host, way, new DiscountedBill(100, 30)));
            Assert.Contains(Loss, refusal.Message);
        }

        foreach (var way in ByWorkflow)
        {
            Assert.Contains(Loss, (await RunAsync(host, way)).FailureDetails?.ErrorMessage);
        }
    }

    [Theory]
    [InlineData("activity")]
    [InlineData("decision's result")]
    public async Task An_instance_that_began_with_earlier_defaults_passes_a_subclass(string way)
    {
        Bill bill = new DiscountedBill(100, 30);
        await using var host = await StartAsync(BeginsWith.Defaults10, bill);

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await RunAsync(host, way)).RuntimeStatus);
    }

    [Fact]
    public async Task A_declared_subclass_arrives_whole()
    {
        Card card = new GoldCard(5);
        await using var host = await StartAsync(BeginsWith.Today, card);

        await SendAsync(host, "start", card);
        await SendAsync(host, "commit's start", card);
        Assert.Equal(card, (await RunAsync(host, "activity")).ReadOutputAs<Card>());
        await host.Clock.SettleAsync();

        var client = host.Services.GetRequiredService<DurableTaskClient>();
        var all = await client.GetAllInstancesAsync(new(FetchInputsAndOutputs: true)).ToListAsync();
        Assert.Equal([card, card, card], all.Select(each => each.ReadOutputAs<Card>()));
    }

    [Fact]
    public async Task A_collection_passes_as_its_interface()
    {
        await using var host = await StartAsync<IReadOnlyList<int>>(BeginsWith.Today, new List<int> { 1, 2 });

        Assert.Equal("[1,2]", (await RunAsync(host, "child")).SerializedOutput);
    }

    [Theory]
    [InlineData(BeginsWith.Defaults10)]
    [InlineData(BeginsWith.Today)]
    public async Task A_lazy_sequence_runs_only_once(BeginsWith defaults)
    {
        var last = 0;
        await using var host = await StartAsync(defaults, Enumerable.Range(1, 2).Select(_ => ++last));

        Assert.Equal("[1,2]", (await RunAsync(host, "activity's result")).SerializedOutput);
    }

    [Fact]
    public async Task A_decision_that_returns_a_subclass_waits_for_a_fix()
    {
        await using var host = await StartAsync<Bill>(BeginsWith.Today, new DiscountedBill(100, 30));

        await host.Cluster.CommitAsync(new AtomicCommit().StartWorkflow("flow", "decision's result"));

        Assert.Contains(Loss, (await Assert.ThrowsAsync<WorkflowStuckException>(() => host.Clock.SettleAsync())).Message);
    }

    private static async Task<OrchestrationMetadata> RunAsync(ActorClusterTestHost host, string way)
    {
        var client = host.Services.GetRequiredService<DurableTaskClient>();
        var id = await client.ScheduleNewOrchestrationInstanceAsync("flow", way);
        return await client.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true);
    }

    private static Task SendAsync<T>(ActorClusterTestHost host, string way, T value)
    {
        var client = host.Services.GetRequiredService<DurableTaskClient>();
        var signal = new WorkflowSignal<T>("billed");
        return way switch
        {
            "start" => client.Workflow<EchoFlow<T>>().StartAsync(value),
            "start or signal" => client.Workflow<EchoFlow<int>>().StartOrSignalAsync(1, "a", signal, value),
            "signal" => client.RaiseEventAsync("a", signal, value),
            "commit's start" => host.Cluster.CommitAsync(new AtomicCommit().Workflow<EchoFlow<T>>().Start(value)),
            "commit's signal" => host.Cluster.CommitAsync(new AtomicCommit().RaiseEvent("a", signal, value)),
            _ => host.Cluster.Schedules.PutAsync("daily", new(ScheduledWorkflow.Of<EchoFlow<T>>().With(value)) { Cron = "@daily" }),
        };
    }

    private static T Note<T>(AtomicCommit commit, T value)
    {
        commit.Put("billed", "1");
        return value;
    }

    private Task<ActorClusterTestHost> StartAsync<T>(BeginsWith defaults, T value) => ActorClusterTestHost.StartAsync(all => all
        .AddSingleton<ILoggerProvider>(_log)
        .AddService("shop", defaults)
        .AddWorkflows(tasks => tasks
            .AddOrchestrator<EchoFlow<T>>()
            .AddActivity<Echo<T>>()
            .AddActivityFunc<T>("make", _ => value)
            .AddOrchestratorFunc<string, T>("flow", async (context, way) =>
            {
                if (way == "sent signal")
                {
                    context.SendEvent("other", new WorkflowSignal<T>("billed"), value);
                }

                return way switch
                {
                    "activity" => await context.Activity<Echo<T>>().CallAsync(value),
                    "child" => await context.Workflow<EchoFlow<T>>().CallAsync(value),
                    "activity's result" => await context.CallActivityAsync<T>("make"),
                    "decision's result" => await context.CommitAsync("bill", commit => Task.FromResult(Note(commit, value))),
                    "output" => value,
                    _ => default!,
                };
            })));

    public record Bill(int Total);

    public sealed record DiscountedBill(int Total, int Discount) : Bill(Total);

    [JsonDerivedType(typeof(GoldCard), "gold")]
    public record Card;

    public sealed record GoldCard(int Level) : Card;

    private sealed class Echo<T> : TaskActivity<T, T>
    {
        public override Task<T> RunAsync(TaskActivityContext context, T input) => Task.FromResult(input);
    }

    private sealed class EchoFlow<T> : TaskOrchestrator<T, T>
    {
        public override Task<T> RunAsync(TaskOrchestrationContext context, T input) => Task.FromResult(input);
    }
}
