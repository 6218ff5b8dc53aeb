using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Entities;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class DroppedSignalTests : WaitDeployments
{
    private static readonly WorkflowSignal<int> Bid = new("bid");

    [Theory]
    [InlineData("returns", "'bid', 2 times")]
    [InlineData("has timed out", "'bid', 2 times")]
    [InlineData("takes one", "'bid'")]
    [InlineData("takes both", null)]
    [InlineData("throws", "'bid', 2 times")]
    [InlineData("is canceled", "'bid', 2 times")]
    public async Task A_signal_that_the_code_has_not_taken_at_its_end_is_a_warning_and_on_its_page(string way, string? line)
    {
        await BeginAsync(async context =>
        {
            _ = way == "has timed out" ? await context.WaitForFirstSignalAsync(TimeSpan.Zero, Bid) : null;
            _ = way.StartsWith("takes") ? await context.WaitForExternalEvent(Bid) : 0;
            _ = way == "takes both" ? await context.WaitForFirstSignalAsync(Bid) : null;
            await context.CreateTimer(Day, default);
            return way == "throws" ? throw new IOException("it broke") : 1;
        });
        await Client.RaiseEventAsync("a", Bid, 20);
        await Client.RaiseEventAsync("a", Bid, 30);
        await Clock.SettleAsync();

        await (way == "is canceled" ? CancelAsync() : Clock.AdvanceAsync(2 * Day));
        await EndAsync();

        var page = await ((ActorClusterClient)Cluster).Calls.GetAsync("/v1/workflows/a", default);
        Assert.Equal(line, page.TryGetProperty("droppedSignals", out var lines) ? lines.EnumerateArray().Single().GetString() : null);
        Assert.Equal(line is null ? 0 : 1, Log.Lines.Count(each => each.StartsWith("Warning") && each.Contains("its signal 'bid'")));
        Assert.Equal(way == "throws" ? 1 : 0, (await InfoAsync()).Waits.Count);
    }

    [Fact]
    public async Task So_is_a_signal_to_an_entity_whose_operation_throws()
    {
        await DeployServiceAsync(tasks => tasks.AddEntity<Till>());
        var till = new EntityInstanceId(nameof(Till), "7");

        await Client.Entities.SignalEntityAsync(till, nameof(Till.Add), 5);
        await Client.Entities.SignalEntityAsync(till, nameof(Till.Add), -9);
        await Clock.SettleAsync();

        await Log.WaitForAsync("'Add' for entity @till@7 is dropped, because its operation has thrown System.IO.IOException: empty");
        var page = await ((ActorClusterClient)Cluster).Calls.GetAsync($"/v1/entities/{ApiRequest.Escape("entity", $"{till}")}", default);
        Assert.Matches("^'Add' at .* \\(1 so far\\): .*IOException: empty$", page.GetProperty("droppedSignal").GetString());
        Assert.Equal(0, page.GetProperty("waits").GetArrayLength());
    }

    [Fact]
    public async Task The_leader_warns_of_a_signal_that_a_workflow_has_sent_to_no_instance()
    {
        await using var host = await ActorClusterTestHost.StartAsync(services => services.AddSingleton<ILoggerProvider>(Log)
            .AddWorkflows(tasks => tasks.AddOrchestratorFunc("flow", context => context.SendEvent("nobody", "bid", 1))));

        await host.Services.GetRequiredService<DurableTaskClient>().ScheduleNewOrchestrationInstanceAsync("flow");

        await Log.WaitForAsync("The signal 'bid' for 'nobody' is dropped");
    }

    private sealed class Till : TaskEntity<int>
    {
        public void Add(int amount) => State = State + amount < 0 ? throw new IOException("empty") : State + amount;
    }
}
