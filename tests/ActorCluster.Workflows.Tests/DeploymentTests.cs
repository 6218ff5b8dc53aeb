using ActorCluster.Client;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class DeploymentTests : Deployments
{
    [Fact]
    public async Task Reordered_steps_have_no_effect_and_the_instance_goes_on_after_the_rollback()
    {
        var first = await DeployAsync(Order("reserve", "charge"));
        await StartAsync();
        await Clock.SettleAsync();
        await first.StopAsync();

        var changed = await DeployAsync(Order("charge", "reserve"));
        await Client.RaiseEventAsync("a", "packed", true);
        await AwaitItemAsync("the turn is blocked", item => item.IsBlocked && item.LastError.Contains("reserve"));
        await changed.StopAsync();
        await DeployAsync(Order("reserve", "charge"));

        Assert.Equal((OrchestrationRuntimeStatus.Completed, "reserve, charge, ship"), ((await EndAsync()).RuntimeStatus, Steps));

        Action<DurableTaskRegistry> Order(params string[] steps) => tasks => tasks
            .AddActivityFunc("reserve", _ => Done.Enqueue("reserve"))
            .AddActivityFunc("charge", _ => Done.Enqueue("charge"))
            .AddOrchestratorFunc("flow", async context =>
            {
                await context.CallActivityAsync(steps[0]);
                await context.CallActivityAsync(steps[1]);
                await context.WaitForExternalEvent<bool>("packed");
                await context.CallActivityAsync("step", "ship");
            });
    }

    [Theory]
    [InlineData(false, "audit deposit", "more commits")]
    [InlineData(true, "audit", "actorcluster.commit:deposit")]
    public async Task A_changed_commit_has_no_effect_and_the_instance_goes_on_after_the_rollback(bool isNamed, string changed, string error)
    {
        var keys = "deposit";
        await DeployAsync(Pay);
        await StartAsync();
        await Clock.SettleAsync();

        keys = changed;
        await Client.RaiseEventAsync("a", "confirmed", true);
        await AwaitItemAsync("the turn is blocked", item => item.IsBlocked && item.LastError.Contains(error));
        Assert.Equal(1, (await Cluster.Keys.GetAsync("deposit"))!.Version);
        keys = "deposit";
        await DeployAsync(Pay);

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await EndAsync()).RuntimeStatus);
        Assert.Equal(2, (await Cluster.Keys.GetAsync("deposit"))!.Version);

        // Matching code also repeats its commit, but only after the event.
        void Pay(DurableTaskRegistry tasks) => tasks.AddOrchestratorFunc("flow", async context =>
        {
            foreach (var key in keys.Split(' '))
            {
                var commit = new AtomicCommit().Put(key, "5");
                await (isNamed ? context.CommitAsync(key, commit) : context.CommitAsync(commit));
            }

            await context.WaitForExternalEvent<bool>("confirmed");
            await context.CommitAsync(new AtomicCommit().Put("deposit", "5"));
        });
    }

    [Fact]
    public async Task A_new_version_waits_for_its_worker_while_the_old_one_runs_and_both_complete_on_the_new_code()
    {
        var old = await DeployAsync(Payment(isNew: false));
        await StartAsync("old");
        await StartAsync("new", version: "2");
        await Clock.SettleAsync();
        await AwaitItemAsync("no worker has it", item => item.State == WorkState.Queued, "new");

        await DeployAsync(Payment(isNew: true), worker => worker.UseVersioning(new() { Version = "2" }));
        await Clock.SettleAsync();
        await old.StopAsync();
        foreach (var id in new[] { "old", "new" })
        {
            await Client.RaiseEventAsync(id, "approved", true);
            Assert.Equal(OrchestrationRuntimeStatus.Completed, (await EndAsync(id)).RuntimeStatus);
        }

        Assert.Equal("hold old, check new, hold new", Steps);

        static Action<DurableTaskRegistry> Payment(bool isNew) => tasks => tasks
            .AddActivityFunc("check", _ => true)
            .AddOrchestratorFunc("flow", async context =>
            {
                if (isNew && context.CompareVersionTo("2") >= 0)
                {
                    await context.CallActivityAsync("check");
                    await context.CallActivityAsync("step", $"check {context.InstanceId}");
                }

                await context.CallActivityAsync("step", $"hold {context.InstanceId}");
                await context.WaitForExternalEvent<bool>("approved");
            });
    }

    [Fact]
    public async Task A_stopping_host_finishes_its_activity_and_leaves_new_work_to_others()
    {
        var finish = new TaskCompletionSource();
        var first = await DeployAsync(Job("first", _ => finish.Task));
        await StartAsync();
        await Eventually.HoldsAsync("it runs", () => !Done.IsEmpty);

        var stopping = first.StopAsync();
        await DeployAsync(Job("second", _ => Task.CompletedTask));
        Assert.Equal("second", (await EndAsync(await StartAsync("b"))).ReadOutputAs<string>());
        Assert.False(stopping.IsCompleted);
        finish.SetResult();
        await stopping;

        Assert.Equal(("first", "first, second"), ((await EndAsync()).ReadOutputAs<string>(), Steps));
    }

    [Theory]
    [InlineData("the host's token")]
    [InlineData("its own token")]
    [InlineData("no token")]
    public async Task An_activity_that_does_not_finish_before_its_host_stops_runs_elsewhere_without_using_an_attempt(string observed)
    {
        IHost? first = null;
        first = await DeployAsync(
            Job("first", context => Task.Delay(Timeout.Infinite, observed switch
            {
                "the host's token" => first!.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping,
                "its own token" => context.GetCancellationToken(),
                _ => CancellationToken.None,
            })),
            worker => worker.UseStopTimeout(TimeSpan.Zero));
        await StartAsync();
        await Eventually.HoldsAsync("it runs", () => !Done.IsEmpty);

        first.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        await first.StopAsync();
        await AwaitItemAsync("it waits for a worker", item => item is { Name: "work", State: WorkState.Queued, Attempt: 1 });
        await DeployAsync(Job("second", _ => Task.CompletedTask));

        Assert.Equal("second", (await EndAsync()).ReadOutputAs<string>());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_failure_counts_while_the_host_is_stopping_and_the_drain_has_not_begun(bool isHttpTimeout)
    {
        var call = new TaskCompletionSource();
        var first = await DeployAsync(Job("first", _ => call.Task));
        await StartAsync();
        await Eventually.HoldsAsync("it runs", () => !Done.IsEmpty);

        first.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        call.SetException(isHttpTimeout ? new TaskCanceledException("late", new TimeoutException()) : new IOException("declined"));

        Assert.Equal((OrchestrationRuntimeStatus.Failed, "first"), ((await EndAsync()).RuntimeStatus, Steps));
    }

    private Action<DurableTaskRegistry> Job(string worker, Func<TaskActivityContext, Task> work) => tasks => tasks
        .AddOrchestratorFunc("flow", context => context.CallActivityAsync<string>("work"))
        .AddActivityFunc("work", async context =>
        {
            Done.Enqueue(worker);
            await work(context);
            return worker;
        });
}
