using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

[Collection(nameof(ActivityListener))] // A listener decides the sampling for the whole process.
public sealed class LoudFailureTests : ServiceDeployments
{
    [Theory]
    [InlineData(BeginsWith.Defaults0)]
    [InlineData(BeginsWith.Defaults10)]
    public async Task A_failed_instance_is_an_error_and_a_warning_until_it_is_dismissed(BeginsWith defaults)
    {
        await DeployServiceAsync(tasks => tasks.AddOrchestratorFunc("flow", int (_) => throw new FormatException("a bug")), defaults);
        await StartAsync();

        Assert.Contains("System.FormatException: a bug", await ProblemAsync(WaitProblem.Failed));
        Assert.Equal(["Error: Workflow instance a of flow has failed: a bug a bug"], Log.Lines);
        await Eventually.HoldsAsync("the status warns", () => HasWarning);

        Assert.True(await Client.DismissFailureAsync("a", "fixed by hand"));
        Assert.False(await Client.DismissFailureAsync("a"));
        Assert.Empty((await InfoAsync()).Waits);
        await Eventually.HoldsAsync("the warning has gone", () => !HasWarning);
    }

    [Theory]
    [InlineData("code")]
    [InlineData("activity")]
    [InlineData("child")]
    [InlineData("decision")]
    [InlineData("deciding child")]
    public async Task An_ordinary_outcome_is_neither_logged_nor_a_problem(string thrower)
    {
        await DeployServiceAsync(
            tasks => tasks
                .AddActivityFunc("charge", bool (_) => throw new DeclinedException())
                .AddOrchestratorFunc("child", context => context.CallActivityAsync("charge"))
                .AddOrchestratorFunc("deciding child", DecideAsync)
                .AddOrchestratorFunc("flow", context => thrower switch
                {
                    "activity" => context.CallActivityAsync("charge"),
                    "child" or "deciding child" => context.CallSubOrchestratorAsync(thrower),
                    "decision" => DecideAsync(context),
                    _ => throw new DeclinedException(),
                }),
            configure: worker => worker.AddOrdinaryOutcome<DeclinedException>());
        await StartAsync();

        Assert.Equal(OrchestrationRuntimeStatus.Failed, (await EndAsync()).RuntimeStatus);
        Assert.Empty((await InfoAsync()).Waits);
        Assert.Empty(Log.Lines);

        static Task DecideAsync(TaskOrchestrationContext context) => context.UpdateAsync<Shelf>("cups", _ => throw new ExpiredException());
    }

    [Fact]
    public async Task A_step_that_keeps_failing_warns_once_for_all_its_attempts()
    {
        var retry = TaskOptions.FromRetryPolicy(new RetryPolicy(int.MaxValue, TimeSpan.FromSeconds(1)));
        await DeployServiceAsync(tasks => tasks
            .AddActivityFunc("charge", Charge)
            .AddOrchestratorFunc("flow", context => context.CallActivityAsync("charge", retry)));
        var began = Stopwatch.GetTimestamp();
        await StartAsync();

        await Clock.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.True(Done.Count > 5);
        Assert.InRange(Log.Lines.Count, 1, 1 + (int)Stopwatch.GetElapsedTime(began).TotalMinutes);
        Assert.StartsWith("Warning: Step charge of workflow instance a has failed: the bank is down", Log.Lines.First());

        bool Charge(TaskActivityContext context)
        {
            Done.Enqueue("charge");
            throw new IOException("the bank is down");
        }
    }

    [Fact]
    public async Task A_timeout_warns_although_no_code_has_thrown()
    {
        await DeployServiceAsync(tasks => tasks
            .AddActivityFunc("hang", context => new TaskCompletionSource().Task.WaitAsync(context.GetCancellationToken()))
            .AddOrchestratorFunc("flow", context =>
                context.CallActivityAsync("hang", new TaskOptions().WithTimeout(TimeSpan.FromMilliseconds(50)))));
        await StartAsync();

        await Log.WaitForAsync("Warning: Step hang of workflow instance a has failed: activity 'hang' gave no result within 50 ms");
    }

    [Fact]
    public async Task A_timer_that_outlives_its_code_is_named_and_delays_no_failure()
    {
        await DeployServiceAsync(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            await Task.WhenAny(context.CreateTimer(TimeSpan.FromDays(9), default), context.CallActivityAsync("step", "ask"));
            return context.InstanceId == "returns" ? true : throw new FormatException("a bug");
        }));

        await Task.WhenAll(StartAsync("returns"), StartAsync("throws"));

        await Log.WaitForAsync("instance returns of flow has ended, but the instance keeps running until its timer fires");
        Assert.Contains("a bug", await ProblemAsync(WaitProblem.Failed, "throws"));
    }

    [Theory]
    [InlineData(ActivityTraceFlags.None)]
    [InlineData(ActivityTraceFlags.Recorded)]
    public async Task An_activity_is_in_its_request_s_trace_with_its_sampling_decision(ActivityTraceFlags decision)
    {
        await DeployServiceAsync(tasks => tasks
            .AddActivityFunc("charge", _ =>
                $"{Activity.Current?.TraceId} {Activity.Current?.ActivityTraceFlags & ActivityTraceFlags.Recorded}")
            .AddOrchestratorFunc("child", context => context.CallActivityAsync<string>("charge"))
            .AddOrchestratorFunc("flow", context => context.CallSubOrchestratorAsync<string>("child")));
        using var web = new ActivitySource($"web {Guid.NewGuid()}");
        var sampling = decision == ActivityTraceFlags.None
            ? ActivitySamplingResult.PropagationData
            : ActivitySamplingResult.AllDataAndRecorded;
        using var sampler = new ActivityListener { ShouldListenTo = source => source == web, Sample = (ref _) => sampling };
        ActivitySource.AddActivityListener(sampler);

        var request = web.StartActivity("POST /orders")!;
        await Cluster.CommitAsync(new AtomicCommit().StartWorkflow("flow", id: "a"));
        request.Dispose();

        Assert.Equal($"{request.TraceId} {decision}", (await EndAsync()).ReadOutputAs<string>());
    }

    [Fact]
    public async Task A_turn_that_a_cancel_overtakes_logs_nothing()
    {
        using var mayEnd = new ManualResetEventSlim();
        var hasBegun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await DeployServiceAsync(tasks => tasks.AddOrchestratorFunc("flow", context =>
        {
            if (hasBegun.TrySetResult())
            {
                mayEnd.Wait();
            }

            return context.InstanceId == "a" ? context.WaitForExternalEvent<int>("never") : Task.FromResult(1);
        }));
        await StartAsync();
        await hasBegun.Task;

        await Client.CancelInstanceAsync("a");
        mayEnd.Set();

        await EndAsync();
        await Client.WaitForInstanceCompletionAsync(await Client.ScheduleNewOrchestrationInstanceAsync("flow"));
        Assert.Empty(Log.Lines);
    }

    private bool HasWarning => Node.Replica.Status().Warnings.Any(text => text.Contains("--problem failed"));

    private class DeclinedException() : Exception("the card was declined");

    private sealed class ExpiredException : DeclinedException;
}
