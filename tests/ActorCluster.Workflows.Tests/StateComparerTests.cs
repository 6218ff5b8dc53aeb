using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Entities;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>A set in the state of a workflow or an entity keeps its comparer, or is refused.</summary>
public sealed class StateComparerTests
{
    private const string Loss = "its comparer would be lost";

    private static readonly string[] s_ways = ["entity", "continue", "decision", "wait"];

    private interface ICodes
    {
        HashSet<string> Codes { get; }
    }

    [Fact]
    public async Task A_comparer_that_the_type_does_not_set_is_refused()
    {
        await using var host = await StartAsync(() => new Loose(new(["SPRING"], StringComparer.OrdinalIgnoreCase)));

        Assert.Contains(Loss, (await RunAsync(host, "entity")).FailureDetails?.ErrorMessage);
        Assert.Contains(Loss, (await RunAsync(host, "continue")).FailureDetails?.ErrorMessage);
    }

    [Theory]
    [InlineData("decision")]
    [InlineData("wait")]
    public async Task A_step_whose_result_would_lose_its_comparer_waits_for_a_fix(string way)
    {
        await using var host = await StartAsync(() => new Loose(new(["SPRING"], StringComparer.OrdinalIgnoreCase)));

        await host.Cluster.CommitAsync(new AtomicCommit().StartWorkflow("flow", way));

        Assert.Contains(Loss, (await Assert.ThrowsAsync<WorkflowStuckException>(() => host.Clock.SettleAsync())).Message);
    }

    [Fact]
    public async Task A_comparer_that_the_type_sets_is_kept()
    {
        await using var host = await StartAsync(() => new Kept(["SPRING"]));

        foreach (var way in s_ways)
        {
            Assert.Equal("true", (await RunAsync(host, way)).SerializedOutput);
        }
    }

    private static async Task<OrchestrationMetadata> RunAsync(ActorClusterTestHost host, string way)
    {
        var client = host.Services.GetRequiredService<DurableTaskClient>();
        var id = way == "continue"
            ? await client.ScheduleNewOrchestrationInstanceAsync("rounds")
            : await client.ScheduleNewOrchestrationInstanceAsync("flow", way);
        return await client.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true);
    }

    private static Task<ActorClusterTestHost> StartAsync<T>(Func<T> create)
        where T : class, ICodes => ActorClusterTestHost.StartAsync(all => all
        .AddService("shop", BeginsWith.Today)
        .AddAggregate<Campaign>()
        .AddWorkflows(tasks => tasks
            .AddEntity("coupons", _ => new Coupons<T>(create))
            .AddOrchestratorFunc<T?, bool>("rounds", (context, state) =>
            {
                if (state is null)
                {
                    context.ContinueAsNew(create());
                }

                return Task.FromResult(state?.Codes.Contains("spring") == true);
            })
            .AddOrchestratorFunc<string, bool>("flow", async (context, way) =>
            {
                if (way == "entity")
                {
                    await context.Entities.CallEntityAsync<bool>(new("coupons", "ann"), "Has", "spring");
                    return await context.Entities.CallEntityAsync<bool>(new("coupons", "ann"), "Has", "spring");
                }

                var result = way == "wait"
                    ? await context.WaitUntilAsync<Campaign, T>("ann", _ => true, _ => create())
                    : await context.CommitAsync("codes", commit =>
                    {
                        commit.Put("seen", "1");
                        return Task.FromResult(create());
                    });
                return result.Codes.Contains("spring");
            })));

    private sealed record Loose(HashSet<string> Codes) : ICodes;

    private sealed record Kept(HashSet<string> Codes) : ICodes
    {
        public HashSet<string> Codes { get; init; } = new(Codes, StringComparer.OrdinalIgnoreCase);
    }

    [Topic("campaigns")]
    private sealed record Launched(string Name);

    private sealed record Campaign(string Name)
    {
        public static Campaign Create(Launched launched) => new(launched.Name);
    }

    private sealed class Coupons<T>(Func<T> create) : TaskEntity<T>
        where T : ICodes
    {
        public bool Has(string code) => State.Codes.Contains(code);

        protected override T InitializeState(TaskEntityOperation entityOperation) => create();
    }
}
