using ActorCluster.Client;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>Work that nobody will receive is a problem.</summary>
public sealed class LostWorkTests : ServiceDeployments
{
    [Fact]
    public async Task A_charge_whose_commit_a_cancel_refuses_is_a_problem()
    {
        var answer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await DeployAsync(tasks => tasks.AddActivityFunc("charge", _ => answer.Task));
        var deployed = await DeployServiceAsync(Register, BeginsWith.Today);
        await StartAsync();
        await AwaitItemAsync("the charge runs", item => item is { Kind: WorkKind.Activity, State: WorkState.Leased });
        await deployed.StopAsync();
        answer.SetResult();
        await AwaitItemAsync("its result waits for a worker", item => item.Kind == WorkKind.Turn);

        await CancelAsync();
        await DeployServiceAsync(Register, BeginsWith.Today);

        Assert.Equal(OrchestrationRuntimeStatus.Terminated, (await EndAsync()).RuntimeStatus);
        Assert.Contains("activity 'charge' has completed just before the cancel", await ProblemAsync(WaitProblem.Parked));

        static void Register(DurableTaskRegistry tasks) => tasks.AddOrchestratorFunc("flow", async context =>
        {
            await context.CallActivityAsync("charge");
            await context.CommitAsync(new AtomicCommit().Put("paid", "1"));
        });
    }

    [Fact]
    public async Task A_child_s_failure_is_a_problem_when_its_parent_has_completed_unless_it_is_declared()
    {
        await DeployServiceAsync(
            tasks => tasks
                .AddOrchestratorFunc("child", Fail)
                .AddOrchestratorFunc("flow", async context =>
                {
                    await Task.WhenAny(context.CallSubOrchestratorAsync("child", new SubOrchestrationOptions(instanceId: "bug")));
                    await Task.WhenAny(context.CallSubOrchestratorAsync("child", new SubOrchestrationOptions(instanceId: "declared")));
                }),
            BeginsWith.Today,
            worker => worker.AddOrdinaryOutcome<IOException>());

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await EndAsync(await StartAsync())).RuntimeStatus);
        Assert.Contains("System.FormatException", await ProblemAsync(WaitProblem.Failed, "bug"));
        Assert.Empty((await InfoAsync("declared")).Waits);

        static int Fail(TaskOrchestrationContext child) => throw (child.InstanceId == "bug" ? new FormatException() : new IOException());
    }

    [Fact]
    public async Task Code_that_throws_while_its_child_waits_is_stalled_until_it_fails()
    {
        await DeployServiceAsync(
            tasks => tasks
                .AddOrchestratorFunc("child", context => context.WaitForExternalEvent<int>("approved"))
                .AddOrchestratorFunc("flow", async context =>
                {
                    _ = context.CallSubOrchestratorAsync("child", new SubOrchestrationOptions(instanceId: "b"));
                    await context.CallActivityAsync("step", "ask");
                    throw new FormatException("a bug");
                }),
            BeginsWith.Today);
        await StartAsync();

        Assert.Contains("open steps have ended. System.FormatException: a bug", await ProblemAsync(WaitProblem.Stalled));
        await Client.RaiseEventAsync("b", "approved", 1);
        Assert.Contains("a bug", await ProblemAsync(WaitProblem.Failed));
    }

    [Fact]
    public async Task A_declared_exception_beside_an_open_child_is_no_stall()
    {
        await DeployServiceAsync(
            tasks => tasks
                .AddOrchestratorFunc("child", context => context.WaitForExternalEvent<int>("approved"))
                .AddOrchestratorFunc("flow", ThrowBesideChild),
            BeginsWith.Today,
            worker => worker.AddOrdinaryOutcome<IOException>());
        await StartAsync("declared");
        await Clock.SettleAsync();

        await StartAsync("bug");
        await ProblemAsync(WaitProblem.Stalled, "bug");

        Assert.All((await InfoAsync("declared")).Waits, wait => Assert.Null(wait.Problem));

        static int ThrowBesideChild(TaskOrchestrationContext context)
        {
            _ = context.CallSubOrchestratorAsync("child");
            throw context.InstanceId == "bug" ? new FormatException() : new IOException();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_foreign_await_beside_an_open_wait_is_stalled_until_a_deployment_fixes_it(bool isInEarlyTurn)
    {
        var foreign = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var broken = await DeployServiceAsync(tasks => Register(tasks, foreign.Task), BeginsWith.Today);
        await StartAsync();
        await Eventually.HoldsAsync("the turn is recorded", async () => (await InfoAsync()).CustomStatus is not null);

        foreign.SetResult();

        Assert.Contains("continued outside its turn", await ProblemAsync(WaitProblem.Stalled));
        await broken.StopAsync();
        await DeployServiceAsync(tasks => Register(tasks, Task.CompletedTask), BeginsWith.Today);

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await EndAsync()).RuntimeStatus);

        void Register(DurableTaskRegistry tasks, Task awaited) => tasks.AddOrchestratorFunc("flow", async context =>
        {
            _ = context.WaitForExternalEvent<bool>("aborted");
            await (isInEarlyTurn ? context.CallActivityAsync("step", "first") : Task.CompletedTask);
            context.SetCustomStatus("loading");
            await awaited;
            await context.CallActivityAsync("step", "last");
        });
    }

    [Theory]
    [InlineData("approved", false)]
    [InlineData("renamed", true)]
    public async Task A_signal_that_the_code_has_never_waited_for_is_a_warning(string awaited, bool warns)
    {
        await DeployServiceAsync(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            _ = context.WaitForExternalEvent<bool>(awaited);
            await context.WaitForExternalEvent<bool>("checked");
        }));
        await StartAsync();

        await Client.RaiseEventAsync("a", "Approved", true);
        await Client.RaiseEventAsync("a", "checked", true);
        await EndAsync();

        Assert.Equal(warns, Log.Lines.Any(line => line.Contains("without taking its signal 'Approved'")));
    }
}
