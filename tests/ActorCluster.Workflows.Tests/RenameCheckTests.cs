using System.Text.Json.Serialization;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Converters;
using Microsoft.DurableTask.Entities;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>An instance has a bill with a total. A deployment then renames that member.</summary>
public sealed class RenameCheckTests : Deployments
{
    private static readonly EntityInstanceId TillId = new("till", "1");

    private interface IBill
    {
        int Due { get; }
    }

    [Fact]
    public async Task A_running_instance_waits_for_code_that_reads_its_input()
    {
        await StartBeforeRenameAsync(Flow<Bill>);
        var renamed = await DeployAsync(Flow<RenamedBill>);
        await Client.RaiseEventAsync("a", "go", true);
        await AwaitItemAsync("the turn is blocked", item => item.IsBlocked);
        await renamed.StopAsync();

        await DeployAsync(Flow<AliasedBill>);

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await EndAsync()).RuntimeStatus);
        Assert.Equal("reserve, charge 300", Steps);
    }

    [Fact]
    public async Task A_canceled_instance_waits_for_code_that_reads_its_input_and_then_compensates()
    {
        await StartBeforeRenameAsync(Refunding<Bill>);
        var renamed = await DeployAsync(Refunding<RenamedBill>);
        await CancelAsync();
        await AwaitItemAsync("the turn is blocked", item => item.IsBlocked);
        await renamed.StopAsync();

        await DeployAsync(Refunding<AliasedBill>);

        await EndAsync();
        Assert.Equal("reserve, refund 300", Steps);
    }

    [Fact]
    public async Task An_entity_fails_its_operation_and_keeps_its_state()
    {
        var first = await DeployAsync(Paying<Bill>);
        await Client.Entities.SignalEntityAsync(TillId, nameof(Till<>.Set), new Bill(300));
        await Eventually.HoldsAsync("the till has its state", async () => await Client.Entities.GetEntityAsync(TillId) is not null);
        await first.StopAsync();
        var renamed = await DeployAsync(Paying<RenamedBill>);

        var failure = (await EndAsync(await StartAsync("a"))).FailureDetails?.ErrorMessage;

        Assert.Contains("RenamedBill.Amount", failure, StringComparison.Ordinal);
        await renamed.StopAsync();
        await DeployAsync(Paying<AliasedBill>);
        Assert.Equal(300, (await EndAsync(await StartAsync("b"))).ReadOutputAs<int>());
    }

    [Fact]
    public async Task An_instance_that_has_taken_no_step_fails_with_both_names_and_can_be_rewound()
    {
        var renamed = await DeployAsync(Flow<RenamedBill>);
        await StartWithBillAsync();
        var failure = (await EndAsync()).FailureDetails?.ErrorMessage;
        Assert.Contains("RenamedBill.Amount is missing, and no member takes \"total\"", failure, StringComparison.OrdinalIgnoreCase);
        await renamed.StopAsync();

        await DeployAsync(Flow<AliasedBill>);
        await Client.RewindInstanceAsync("a", "fixed");
        await Client.RaiseEventAsync("a", "go", true);

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await EndAsync()).RuntimeStatus);
        Assert.Equal("reserve, charge 300", Steps);
    }

    [Fact]
    public async Task An_activity_fails_before_its_code_runs()
    {
        await DeployAsync(
            tasks => tasks.AddOrchestratorFunc("flow", context => context.CallActivityAsync("charge", new Bill(300)))
                .AddActivityFunc<RenamedBill>("charge", (_, bill) => Done.Enqueue($"charge {bill.Amount}")));

        await StartAsync();

        Assert.Contains("RenamedBill.Amount", (await EndAsync()).FailureDetails?.ErrorMessage, StringComparison.Ordinal);
        Assert.Empty(Done);
    }

    /// <summary>Both instances have the same input, and the next worker gets their turns together.</summary>
    [Fact]
    public async Task An_instance_that_began_without_the_check_is_not_checked()
    {
        await StartBeforeRenameAsync(Flow<Bill>, BeginsWith.Defaults0);
        var named = await DeployAsync(Flow<Bill>);
        await Client.ScheduleNewOrchestrationInstanceAsync("flow", new Bill(300), new StartOrchestrationOptions("b"));
        await Eventually.HoldsAsync("the second instance has begun", () => Steps == "reserve, reserve");
        await named.StopAsync();
        await Client.RaiseEventAsync("a", "go", true);
        await Client.RaiseEventAsync("b", "go", true);

        await DeployAsync(Flow<RenamedBill>);

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await EndAsync("a")).RuntimeStatus);
        await AwaitItemAsync("the turn is blocked", item => item.IsBlocked, "b");
        Assert.Equal("reserve, reserve, charge 0", Steps);
    }

    [Fact]
    public async Task An_activity_has_the_defaults_of_its_instance()
    {
        var earlier = await DeployAsync(Charging, worker => worker.Services.AddService("shop", BeginsWith.Defaults0));
        await StartAsync("a");
        await Eventually.HoldsAsync("the first step has run", () => Steps == "reserve");
        await earlier.StopAsync();
        await DeployAsync(Charging);
        await StartAsync("b");

        await Client.RaiseEventAsync("a", "go", true);
        await Client.RaiseEventAsync("b", "go", true);

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await EndAsync("a")).RuntimeStatus);
        Assert.Contains("RenamedBill.Amount", (await EndAsync("b")).FailureDetails?.ErrorMessage, StringComparison.Ordinal);

        static void Charging(DurableTaskRegistry tasks) => tasks.AddActivityFunc<RenamedBill, int>("charge", (_, bill) => bill.Amount)
            .AddOrchestratorFunc("flow", async context =>
            {
                await context.CallActivityAsync("step", "reserve");
                await context.WaitForExternalEvent<bool>("go");
                await context.CallActivityAsync("charge", new Bill(context.InstanceId[0]));
            });
    }

    [Fact]
    public async Task The_check_is_skipped_under_a_converter_of_the_application()
    {
        await DeployAsync(Flow<RenamedBill>, worker => worker.Services.AddSingleton<DataConverter>(new JsonDataConverter()));
        await StartWithBillAsync();

        await Client.RaiseEventAsync("a", "go", true);

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await EndAsync()).RuntimeStatus);
    }

    private static void Flow<TBill>(DurableTaskRegistry tasks)
        where TBill : IBill => tasks.AddOrchestratorFunc<TBill>("flow", async (context, bill) =>
        {
            await context.CallActivityAsync("step", "reserve");
            await context.WaitForExternalEvent<bool>("go");
            await context.CallActivityAsync("step", $"charge {bill.Due}");
        });

    private static void Refunding<TBill>(DurableTaskRegistry tasks)
        where TBill : IBill => tasks.AddOrchestratorFunc<TBill>("flow", (context, bill) => context.WithCompensationAsync(async undo =>
        {
            undo.Add("refund", () => context.CallActivityAsync("step", $"refund {bill.Due}"));
            await context.CallActivityAsync("step", "reserve");
            await context.WaitForExternalEvent<bool>("go");
        }));

    private static void Paying<TBill>(DurableTaskRegistry tasks)
        where TBill : IBill => tasks.AddEntity<Till<TBill>>(TillId.Name)
        .AddOrchestratorFunc("flow", context => context.Entities.CallEntityAsync<int>(TillId, nameof(Till<>.Due)));

    private Task<string> StartWithBillAsync() =>
        Client.ScheduleNewOrchestrationInstanceAsync("flow", new Bill(300), new StartOrchestrationOptions("a"));

    private async Task StartBeforeRenameAsync(Action<DurableTaskRegistry> flow, BeginsWith defaults = BeginsWith.Today)
    {
        var first = await DeployAsync(flow, worker => worker.Services.AddService("shop", defaults));
        await StartWithBillAsync();
        await Clock.SettleAsync();
        await Eventually.HoldsAsync("the first step has run", () => Steps == "reserve");
        await first.StopAsync();
    }

    private sealed class Till<TBill> : TaskEntity<TBill?>
        where TBill : IBill
    {
        public void Set(TBill bill) => State = bill;

        public int Due() => State!.Due;

        protected override TBill? InitializeState(TaskEntityOperation entityOperation) => default;
    }

    private sealed record Bill(int Total) : IBill
    {
        int IBill.Due => Total;
    }

    private sealed record RenamedBill(int Amount) : IBill
    {
        int IBill.Due => Amount;
    }

    private sealed record AliasedBill([property: JsonPropertyName("total")] int Amount) : IBill
    {
        int IBill.Due => Amount;
    }
}
