using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Commits;
using ActorCluster.Workflows.Replay;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>With the new defaults, a workflow that cannot go on is a problem, and goes on after its fix.</summary>
public sealed class WaitingForFixTests : ServiceDeployments
{
    [Theory]
    [InlineData("delay")]
    [InlineData("load")]
    [InlineData("load in a scope")]
    [InlineData("configured")]
    [InlineData("thread")]
    public async Task Code_that_awaits_a_foreign_task_is_stalled_until_a_deployment_fixes_it(string mistake)
    {
        // A load that ends before the code awaits it does not suspend the code, so these loads are slow.
        var loadsMayEnd = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var broken = await DeployServiceAsync(tasks => Register(tasks, context => mistake switch
        {
            "delay" => new TaskCompletionSource().Task,
            "load" => LoadSlowlyAsync(),
            "load in a scope" => context.WithCompensationAsync(_ => LoadSlowlyAsync()),
            "thread" => Task.Run(() => context.CallActivityAsync("step", "wrong")),
            _ => ConfiguredAsync(context),
        }));
        await StartAsync();

        Assert.Contains("may await only its context's tasks", await ProblemAsync(WaitProblem.Stalled));
        await Log.WaitForAsync("Error: Workflow instance a of flow waits for other code");
        loadsMayEnd.SetResult();
        await broken.StopAsync();
        await DeployServiceAsync(tasks => Register(tasks, context => mistake == "configured" ? Nothing(context) : Task.CompletedTask));

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await EndAsync()).RuntimeStatus);
        Assert.Equal("first, last", Steps);

        Task LoadSlowlyAsync() => Task.WhenAll(Cluster.Streams.Of<Shelf>().LoadAsync("cups"), loadsMayEnd.Task);

        static Task Nothing(TaskOrchestrationContext context) => context.CallActivityAsync("nothing");

        static async Task ConfiguredAsync(TaskOrchestrationContext context)
        {
            await Nothing(context).ConfigureAwait(false);
            await context.CallActivityAsync("step", "wrong");
        }

        static void Register(DurableTaskRegistry tasks, Func<TaskOrchestrationContext, Task> middle) => tasks
            .AddActivityFunc("nothing", _ => true)
            .AddOrchestratorFunc("flow", async context =>
            {
                await context.CallActivityAsync("step", "first");
                await middle(context);
                await context.CallActivityAsync("step", "last");
            });
    }

    [Fact]
    public async Task A_wait_for_only_an_event_or_only_the_cancel_is_no_problem()
    {
        await DeployServiceAsync(tasks => tasks.AddOrchestratorFunc("flow", context =>
            context.InstanceId == "a" ? context.WaitForExternalEvent<bool>("go") : context.WaitForCancelAsync()));

        await Task.WhenAll(StartAsync("a"), StartAsync("b"));
        await Clock.SettleAsync();

        Assert.All([await InfoAsync("a"), await InfoAsync("b")], info => Assert.Null(Assert.Single(info.Waits).Problem));
        Assert.Empty(Log.Lines);
    }

    [Theory]
    [InlineData(true, "{\"ok\":true}")]
    [InlineData(false, "{\"ok\":true}")]
    [InlineData(false, null)]
    public async Task A_skip_drops_an_unreadable_signal_and_the_wait_takes_the_next(bool isEarly, string? unreadable)
    {
        await DeployServiceAsync(AwaitsAnswer<bool>);
        await StartAsync();
        await (isEarly ? Task.CompletedTask : Client.RaiseEventAsync("a", "go", true));
        await Client.RaiseEventAsync("a", "answer", unreadable is null ? null : System.Text.Json.JsonElement.Parse(unreadable));
        await Client.RaiseEventAsync("a", "answer", true);
        await Client.RaiseEventAsync("a", "go", true);

        Assert.Contains("the signal 'answer' is no Boolean", await ProblemAsync(WaitProblem.Parked));
        await Log.WaitForAsync("Error: Workflow instance a waits for an operator, because the signal 'answer'");
        await SkipAsync();

        Assert.Equal("True", (await EndAsync()).ReadOutputAs<string>());
        Assert.Equal("reserve", Steps);
    }

    [Theory]
    [InlineData(true, "approved")]
    [InlineData(false, "too late")]
    public async Task A_deadline_waits_for_the_decision_on_an_unreadable_signal(bool isCorrectedInTime, string outcome)
    {
        await DeployServiceAsync(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            var approved = context.WaitForExternalEvent<bool>("answer");
            return await Task.WhenAny(context.CreateTimer(TimeSpan.FromDays(1), default), approved) == approved ? "approved" : "too late";
        }));
        await StartAsync();
        await Client.RaiseEventAsync("a", "answer", "yes");
        await (isCorrectedInTime ? Client.RaiseEventAsync("a", "answer", true) : Task.CompletedTask);
        await Clock.AdvanceAsync(TimeSpan.FromDays(2));

        await SkipAsync();

        Assert.Equal(outcome, (await EndAsync()).ReadOutputAs<string>());
    }

    [Fact]
    public async Task A_skipped_commit_throws()
    {
        await DeployServiceAsync(tasks => tasks
            .AddActivityFunc("charge", _ => FillableDisk.Show(Node.Replica, freeMiB: 10))
            .AddOrchestratorFunc("flow", async context =>
            {
                await context.CallActivityAsync("charge");
                await context.UpdateAsync<Shelf>("cups", _ => [new Filled(1)]);
            }));
        await StartAsync();
        await ProblemAsync(WaitProblem.Retrying);

        var skip = new ApiRequest(HttpMethod.Post, "/v1/workflows/a/skip?activity=actorcluster.commit");
        await Eventually.HoldsAsync("the skip has met a pause", TrySkipAsync);

        Assert.Contains("an operator has skipped the commit", (await EndAsync()).FailureDetails?.ErrorMessage);

        async Task<bool> TrySkipAsync() =>
            await Record.ExceptionAsync(() => ((ActorClusterClient)Cluster).Calls.SendAsync(skip, Repetition.Idempotent, default)) is null;
    }

    [Fact]
    public async Task A_retry_reads_a_signal_with_the_fixed_code()
    {
        var broken = await DeployServiceAsync(AwaitsAnswer<bool>);
        await SendUnreadableAnswerAsync();
        await broken.StopAsync();

        await DeployServiceAsync(AwaitsAnswer<string>);
        await RetryAsync();

        Assert.Equal("yes", (await EndAsync()).ReadOutputAs<string>());
        Assert.Equal(1, await WorkflowReplay.VerifyAsync(Cluster.ExportWorkflowHistoriesAsync("flow"), AwaitsAnswer<string>));
    }

    [Fact]
    public async Task A_cancel_ends_the_wait_at_an_unreadable_signal_and_compensates()
    {
        await DeployServiceAsync(AwaitsAnswer<bool>);
        await SendUnreadableAnswerAsync();

        await CancelAsync();

        Assert.Equal(OrchestrationRuntimeStatus.Terminated, (await EndAsync()).RuntimeStatus);
        Assert.Equal("reserve, release", Steps);
        Assert.Empty((await InfoAsync()).Waits);
    }

    /// <summary>With the earliest defaults, a commit of release 0.11 either threw at once, or waited.</summary>
    [Theory]
    [InlineData(BeginsWith.Today, "none")]
    [InlineData(BeginsWith.Defaults0, "none")]
    [InlineData(BeginsWith.Defaults0, ErrorCodes.NoSpace)]
    public async Task A_commit_waits_for_room_unless_its_history_has_gone_on_without_it(BeginsWith first, string refusal)
    {
        var throwsAtOnce = refusal != "none";
        var began = await DeployServiceAsync(Register, first);
        await StartAsync();
        await Eventually.HoldsAsync("the commit is refused", async () =>
            await InfoAsync() is { CustomStatus: not null } or { Waits: [{ Problem: WaitProblem.Retrying }] });
        FillableDisk.Show(Node.Replica, freeMiB: 4000);
        await began.StopAsync();

        throwsAtOnce = false;
        await DeployServiceAsync(Register);
        await Client.RaiseEventAsync("a", "go", true);
        await Clock.AdvanceAsync(TimeSpan.FromMinutes(5));

        Assert.Equal(refusal, (await EndAsync()).ReadOutputAs<string>());
        Assert.Equal(refusal == "none", await Cluster.Keys.GetAsync("paid") is not null);

        void Register(DurableTaskRegistry tasks) => tasks
            .AddActivityFunc("charge", _ => FillableDisk.Show(Node.Replica, freeMiB: 10))
            .AddOrchestratorFunc("flow", async context =>
            {
                var code = "none";
                await context.CallActivityAsync("charge");
                try
                {
                    var commit = new AtomicCommit().PutValue("paid", 5);
                    await (throwsAtOnce
                        ? context.CallActivityAsync(WorkflowExtensions.CommitActivity, new CommitInput(commit))
                        : context.CommitAsync(commit));
                }
                catch (Exception refused) when (refused is ActorClusterException or TaskFailedException)
                {
                    code = (refused as ActorClusterException)?.Code ?? ((TaskFailedException)refused).FailureDetails.ErrorType;
                    context.SetCustomStatus(code);
                }

                await context.WaitForExternalEvent<bool>("go");
                return code;
            });
    }

    private static void AwaitsAnswer<T>(DurableTaskRegistry tasks) => tasks.AddOrchestratorFunc("flow", context =>
        context.WithCompensationAsync(async undo =>
        {
            undo.Add("release", () => context.CallActivityAsync("step", "release"));
            await context.CallActivityAsync("step", "reserve");
            await context.WaitForExternalEvent<bool>("go");
            return $"{await context.WaitForExternalEvent<T>("answer")}";
        }));

    private async Task SendUnreadableAnswerAsync()
    {
        await StartAsync();
        await Client.RaiseEventAsync("a", "go", true);
        await Client.RaiseEventAsync("a", "answer", "yes");
        await ProblemAsync(WaitProblem.Parked);
    }
}
