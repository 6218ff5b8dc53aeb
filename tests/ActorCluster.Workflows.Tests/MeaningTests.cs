using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Replay;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>What the code has meant arrives: its timeout, its streams, its IDs and its trace.</summary>
public sealed class MeaningTests : ServiceDeployments
{
    private static readonly WorkflowSignal<bool> Approved = new("approved");

    [Theory]
    [InlineData("infinite", BeginsWith.Today, "approved")]
    [InlineData("infinite by name", BeginsWith.Today, "approved")]
    [InlineData("longest", BeginsWith.Today, "approved")]
    [InlineData("infinite", BeginsWith.Defaults10, "expired")]
    public async Task An_infinite_timeout_waits_if_the_execution_began_with_the_defaults_of_0_11(
        string timeout, BeginsWith defaults, string outcome)
    {
        var first = await DeployServiceAsync(tasks => RegisterApproval(tasks, timeout), defaults);
        await StartAsync();
        await Clock.AdvanceAsync(TimeSpan.FromMinutes(1));
        await first.StopAsync();
        var other = defaults == BeginsWith.Today ? BeginsWith.Defaults10 : BeginsWith.Today;
        await DeployServiceAsync(tasks => RegisterApproval(tasks, timeout), other);

        await Client.RaiseEventAsync("a", Approved, true);
        await Client.RaiseEventAsync("a", "end", true);

        Assert.Equal(outcome, (await EndAsync()).ReadOutputAs<string>());
    }

    [Fact]
    public async Task A_cancel_ends_an_infinite_timeout_and_is_not_taken_for_its_expiry()
    {
        await DeployServiceAsync(tasks => RegisterApproval(tasks, "infinite"), BeginsWith.Today);
        await Client.WaitForInstanceStartAsync(await StartAsync());

        await CancelAsync();

        var end = await EndAsync();
        Assert.Equal((OrchestrationRuntimeStatus.Terminated, null), (end.RuntimeStatus, end.SerializedCustomStatus));
    }

    [Fact]
    public async Task An_infinite_timer_ends_with_its_token()
    {
        await DeployServiceAsync(
            tasks => tasks.AddOrchestratorFunc("flow", async context =>
            {
                using var end = new CancellationTokenSource();
                var timer = context.CreateTimer(Timeout.InfiniteTimeSpan, end.Token);
                end.Cancel();
                await Task.WhenAny(timer);
                return timer.IsCanceled;
            }),
            BeginsWith.Today);

        Assert.True((await EndAsync(await StartAsync())).ReadOutputAs<bool>());
    }

    [Theory]
    [InlineData("bob")]
    [InlineData("Ann")]
    public async Task Swapped_updates_of_one_topic_are_a_mismatch(string other)
    {
        var first = await DeployServiceAsync(tasks => RegisterTransfer(tasks, "ann", other), BeginsWith.Today);
        await StartAsync();
        await Clock.SettleAsync();
        await first.StopAsync();

        await Assert.ThrowsAsync<WorkflowReplayException>(() =>
            WorkflowReplay.VerifyAsync(Cluster.ExportWorkflowHistoriesAsync("flow"), tasks => RegisterTransfer(tasks, other, "ann")));
        await DeployServiceAsync(tasks => RegisterTransfer(tasks, other, "ann"), BeginsWith.Today);
        await Client.RaiseEventAsync("a", Approved, true);

        Assert.Contains("update shelves", await ProblemAsync(WaitProblem.Mismatch));
        Assert.Equal(new(1), (await Cluster.Streams.Of<Shelf>().LoadAsync("ann")).State);
    }

    [Fact]
    public async Task An_update_that_was_recorded_with_earlier_defaults_replays_as_recorded()
    {
        var first = await DeployServiceAsync(tasks => RegisterTransfer(tasks, "ann", "bob"));
        await StartAsync();
        await Clock.SettleAsync();
        await first.StopAsync();
        await DeployServiceAsync(tasks => RegisterTransfer(tasks, "ann", "bob"), BeginsWith.Today);

        await Client.RaiseEventAsync("a", Approved, true);

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await EndAsync()).RuntimeStatus);
    }

    [Theory]
    [InlineData("INV%2F1", "INV/1")]
    [InlineData("INV/1", "INV%2F1")]
    [InlineData("a/b%2fc%25", "a/b/c%25")]
    public async Task An_ID_with_an_encoded_slash_addresses_its_own_instance(string id, string other)
    {
        await DeployServiceAsync(tasks => RegisterApproval(tasks, "a day"));
        await Client.WaitForInstanceStartAsync(await StartAsync(id));
        await Client.WaitForInstanceStartAsync(await StartAsync(other));

        var exported = await Cluster.ExportWorkflowHistoriesAsync("flow").Select(each => each.InstanceId).ToListAsync();
        Assert.True(await Client.CancelInstanceAsync(id));

        Assert.Equal(OrchestrationRuntimeStatus.Terminated, (await EndAsync(id)).RuntimeStatus);
        Assert.Equal(OrchestrationRuntimeStatus.Running, (await Client.GetInstanceAsync(other))!.RuntimeStatus);
        Assert.Equal(new[] { id, other }.Order(), exported.Order());
    }

    [Theory]
    [InlineData(ActivityTraceFlags.None)]
    [InlineData(ActivityTraceFlags.Recorded)]
    public async Task The_events_of_a_workflow_are_in_its_trace_with_its_sampling_decision(ActivityTraceFlags decision)
    {
        await DeployServiceAsync(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            await context.UpdateAsync<Shelf>("tea", _ => [new Filled(1)]);
            await context.CommitAsync(new AtomicCommit().AppendUnchecked("shelves", "tea", expectedVersion: 1, new Filled(2)));
        }));
        var trace = new ActivityContext(ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom(), decision);

        await Cluster.CommitAsync(new AtomicCommit().StartWorkflow("flow", input: null, "a", version: null, trace));

        Assert.Null((await EndAsync()).FailureDetails);
        var events = await Cluster.Topics.ReadAsync("shelves").Take(2).ToListAsync();
        Assert.All(events, each => Assert.Equal((trace.TraceId, decision), (each.TraceContext.TraceId, each.TraceContext.TraceFlags)));
    }

    private static void RegisterTransfer(DurableTaskRegistry tasks, string first, string second) =>
        tasks.AddOrchestratorFunc("flow", async context =>
        {
            await context.UpdateAsync<Shelf>(first, _ => [new Filled(1)]);
            await context.WaitForExternalEvent(Approved);
            await context.UpdateAsync<Shelf>(second, _ => [new Filled(1)]);
        });

    private static void RegisterApproval(DurableTaskRegistry tasks, string timeout) => tasks.AddOrchestratorFunc("flow", async context =>
    {
        var outcome = "approved";
        try
        {
            _ = timeout switch
            {
                "infinite" => await context.WaitForExternalEvent(Approved, Timeout.InfiniteTimeSpan),
                "infinite by name" => await context.WaitForExternalEvent<bool>(Approved.Name, Timeout.InfiniteTimeSpan),
                "longest" => await context.WaitForExternalEvent(Approved, TimeSpan.MaxValue),
                _ => await context.WaitForExternalEvent(Approved, TimeSpan.FromDays(1)),
            };
        }
        catch (OperationCanceledException)
        {
            outcome = "expired";
        }

        context.SetCustomStatus(outcome);
        await context.WaitForExternalEvent<bool>("end");
        return outcome;
    });
}
