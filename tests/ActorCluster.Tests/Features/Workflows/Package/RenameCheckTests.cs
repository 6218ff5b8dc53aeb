using System.Text.Json.Serialization;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Converters;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>An instance has a bill with a total. A deployment then renames that member.</summary>
public sealed class RenameCheckTests : Deployments
{
    private interface IBill
    {
        int Due { get; }
    }

    [Fact]
    public async Task A_running_instance_waits_for_code_that_reads_its_input()
    {
        await StartBeforeRenameAsync();
        var renamed = await DeployAsync(Flow<RenamedBill>, worker => worker.UseRenameCheck());
        await Client.RaiseEventAsync("a", "go", true);
        await AwaitItemAsync("the turn is blocked", item => item.IsBlocked);
        await renamed.StopAsync();

        await DeployAsync(Flow<AliasedBill>, worker => worker.UseRenameCheck());

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await EndAsync()).RuntimeStatus);
        Assert.Equal("reserve, charge 300", Steps);
    }

    [Fact]
    public async Task An_instance_that_has_taken_no_step_fails_with_both_names_and_can_be_rewound()
    {
        var renamed = await DeployAsync(Flow<RenamedBill>, worker => worker.UseRenameCheck());
        await StartWithBillAsync();
        var failure = (await EndAsync()).FailureDetails?.ErrorMessage;
        Assert.Contains("RenamedBill.Amount is missing, and no member takes \"total\"", failure, StringComparison.OrdinalIgnoreCase);
        await renamed.StopAsync();

        await DeployAsync(Flow<AliasedBill>, worker => worker.UseRenameCheck());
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
                .AddActivityFunc<RenamedBill>("charge", (_, bill) => Done.Enqueue($"charge {bill.Amount}")),
            worker => worker.UseRenameCheck());

        await StartAsync();

        Assert.Contains("RenamedBill.Amount", (await EndAsync()).FailureDetails?.ErrorMessage, StringComparison.Ordinal);
        Assert.Empty(Done);
    }

    [Fact]
    public async Task Without_the_check_a_renamed_member_has_its_default()
    {
        await StartBeforeRenameAsync();
        await DeployAsync(Flow<RenamedBill>);

        await Client.RaiseEventAsync("a", "go", true);

        await EndAsync();
        Assert.Equal("reserve, charge 0", Steps);
    }

    [Fact]
    public async Task A_host_with_its_own_converter_does_not_start()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(Cluster).AddSingleton<DataConverter>(new JsonDataConverter());
        builder.Services.AddWorkflows(Flow<Bill>).UseRenameCheck();
        using var host = builder.Build();

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains("UseRenameCheck", refusal.Message, StringComparison.Ordinal);
    }

    private static void Flow<TBill>(DurableTaskRegistry tasks)
        where TBill : IBill => tasks.AddOrchestratorFunc<TBill>("flow", async (context, bill) =>
        {
            await context.CallActivityAsync("step", "reserve");
            await context.WaitForExternalEvent<bool>("go");
            await context.CallActivityAsync("step", $"charge {bill.Due}");
        });

    private Task<string> StartWithBillAsync() =>
        Client.ScheduleNewOrchestrationInstanceAsync("flow", new Bill(300), new StartOrchestrationOptions("a"));

    private async Task StartBeforeRenameAsync()
    {
        var first = await DeployAsync(Flow<Bill>, worker => worker.UseRenameCheck());
        await StartWithBillAsync();
        await Clock.SettleAsync();
        await Eventually.HoldsAsync("the first step has run", () => Steps == "reserve");
        await first.StopAsync();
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
