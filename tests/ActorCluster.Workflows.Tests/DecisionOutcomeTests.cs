using ActorCluster.Client;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Replay;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>What follows a step's refusal, bug or lost race, under each release's defaults.</summary>
public sealed class DecisionOutcomeTests : ServiceDeployments
{
    private int _runs;

    [Theory]
    [InlineData(BeginsWith.Defaults0)]
    [InlineData(BeginsWith.Today)]
    public async Task A_step_that_throws_on_loads_that_never_held_together_decides_again(BeginsWith defaults)
    {
        await FillAsync(("a", 10), ("b", 90));
        await DeployWithRefusalAsync(defaults, context => context.CommitAsync("total", async commit =>
        {
            var first = await commit.LoadAsync<Shelf>("a");
            await (Interlocked.Increment(ref _runs) == 1 ? FillAsync(("a", 80), ("b", -80)) : Task.CompletedTask);
            var total = first!.Left + (await commit.LoadAsync<Shelf>("b"))!.Left;
            return total == 100 ? "100" : throw new SoldOutException();
        }));

        await StartAsync();

        Assert.Equal("100", (await EndAsync()).ReadOutputAs<string>());
    }

    [Theory]
    [InlineData("bug", "NullReferenceException")]
    [InlineData("caught refusal", "TryUpdateAsync")]
    public async Task A_step_waits_for_the_fix_of_an_exception_that_is_no_declared_refusal(string mistake, string cause)
    {
        var broken = await DeployWithRefusalAsync(BeginsWith.Today, context => PayAsync(context, commit => mistake == "bug"
            ? commit.UpdateAsync<Shelf>("cups", shelf => [new Filled(shelf!.Left)])
            : Record.ExceptionAsync(() => commit.UpdateAsync<Shelf>("cups", _ => throw new SoldOutException()))));
        await StartAsync();

        Assert.Contains(cause, await ProblemAsync(WaitProblem.Stalled));
        await Log.WaitForAsync("Error: Workflow instance a waits for other code, because its step 'actorcluster.commit:pay'");
        await broken.StopAsync();
        await DeployWithRefusalAsync(
            BeginsWith.Today, context => PayAsync(context, commit => commit.UpdateAsync<Shelf>("cups", _ => [new Filled(1)])));

        Assert.Equal(("paid", "charge"), ((await EndAsync()).ReadOutputAs<string>(), Steps));
    }

    [Theory]
    [InlineData(typeof(SoldOutException))]
    [InlineData(typeof(DeclinedException))]
    public async Task A_declared_refusal_or_ordinary_outcome_reaches_the_workflow(Type refusal)
    {
        await DeployWithRefusalAsync(
            BeginsWith.Today, context => PayAsync(context, _ => throw (Exception)Activator.CreateInstance(refusal)!));

        await StartAsync();

        Assert.Equal($"{refusal}", (await EndAsync()).ReadOutputAs<string>());
    }

    [Theory]
    [InlineData("bug", "NullReferenceException")]
    [InlineData("cluster's error", "no permission")]
    [InlineData("caught refusal", "TryUpdateAsync")]
    public async Task A_wide_ordinary_outcome_turns_no_mistake_into_a_refusal(string mistake, string cause)
    {
        await DeployServiceAsync(
            tasks => tasks.AddOrchestratorFunc("flow", context => PayAsync(context, DecideAsync)),
            BeginsWith.Today,
            worker => worker
                .AddOrdinaryOutcome<Exception>()
                .AddOrdinaryOutcome<ActorClusterException>()
                .AddOrdinaryOutcome<InvalidOperationException>());

        await StartAsync();

        Assert.Contains(cause, await ProblemAsync(WaitProblem.Stalled));

        Task DecideAsync(AtomicCommit commit) => mistake switch
        {
            "bug" => commit.UpdateAsync<Shelf>("cups", shelf => [new Filled(shelf!.Left)]),
            "cluster's error" => throw new ActorClusterException(ErrorCodes.PermissionDenied, "no permission"),
            _ => Record.ExceptionAsync(() => commit.UpdateAsync<Shelf>("cups", _ => throw new InvalidOperationException())),
        };
    }

    [Fact]
    public async Task A_step_can_return_a_refusal_as_a_value()
    {
        await FillAsync(("cups", 3));
        await DeployWithRefusalAsync(BeginsWith.Today, async context =>
        {
            var taken = await context.CommitAsync(
                "take", commit => commit.TryUpdateAsync<Shelf>("cups", _ => throw new SoldOutException()));
            return $"{taken.IsRefused} {taken.State?.Left}";
        });

        await StartAsync();

        Assert.Equal("True 3", (await EndAsync()).ReadOutputAs<string>());
    }

    [Fact]
    public async Task An_instance_that_began_with_earlier_defaults_takes_any_exception_for_a_refusal()
    {
        var earlier = await DeployWithRefusalAsync(BeginsWith.Defaults10, RunAsync);
        await StartAsync();
        await Clock.SettleAsync();
        await earlier.StopAsync();

        await DeployWithRefusalAsync(BeginsWith.Today, RunAsync);
        await Client.RaiseEventAsync("a", "go", true);

        Assert.Equal($"{typeof(ArgumentException)}", (await EndAsync()).ReadOutputAs<string>());

        static async Task<string> RunAsync(TaskOrchestrationContext context)
        {
            await context.WaitForExternalEvent<bool>("go");
            return await PayAsync(context, async commit =>
            {
                await Record.ExceptionAsync(() => commit.UpdateAsync<Shelf>("cups", _ => throw new SoldOutException()));
                throw new ArgumentException("a bug");
            });
        }
    }

    [Fact]
    public async Task A_step_that_catches_a_failed_load_commits_nothing()
    {
        await Cluster.AppendUncheckedAsync("shelves", "cups", 0, [new NewEvent("FromALaterBuild", "cups", "{}")]);
        await DeployWithRefusalAsync(BeginsWith.Defaults10, context => PayAsync(context, async commit =>
        {
            await Record.ExceptionAsync(() => commit.LoadAsync<Shelf>("cups"));
            commit.Put("sold out", "");
        }));
        await StartAsync();

        await Eventually.HoldsAsync("the step has ended or run again", async () =>
        {
            await Clock.AdvanceAsync(TimeSpan.FromMinutes(1));
            return await Cluster.Keys.GetAsync("sold out") is not null || (await InfoAsync()).Waits.Any(wait => wait.Problem is not null);
        });

        Assert.Null(await Cluster.Keys.GetAsync("sold out"));
    }

    [Theory]
    [InlineData(BeginsWith.Today, true, "paid")]
    [InlineData(BeginsWith.Today, false, ErrorCodes.Conflict)]
    [InlineData(BeginsWith.Defaults10, true, ErrorCodes.Conflict)]
    public async Task A_history_that_names_its_conditions_tells_lost_races_for_a_value(BeginsWith defaults, bool isRace, string end)
    {
        await Cluster.Keys.PutAsync("counter", "0");
        await DeployWithRefusalAsync(defaults, RunAsync);

        await StartAsync();

        Assert.Equal(end, (await EndAsync()).ReadOutputAs<string>());
        await ReplayAsync(RunAsync);

        Task<string> RunAsync(TaskOrchestrationContext context) => PayAsync(context, async commit =>
        {
            commit.IfValue("counter", isRace ? (await Cluster.Keys.GetAsync("counter"))!.Value : "never").Put("counter", "mine");
            await (isRace && ++_runs <= 3 ? Cluster.Keys.PutAsync("counter", $"{_runs}") : Task.CompletedTask);
        });
    }

    [Theory]
    [InlineData(BeginsWith.Today, 30, 59)]
    [InlineData(BeginsWith.Defaults10, 4, 10)]
    public async Task Parallel_commits_on_one_stream_retry_in_order_if_their_history_allows(BeginsWith defaults, int count, int steps)
    {
        await DeployWithRefusalAsync(defaults, RunAsync);

        await StartAsync();
        await EndAsync();

        Assert.Equal(-count, (await Cluster.Streams.Of<Shelf>().LoadAsync("company")).State?.Left);
        Assert.Equal(steps, (await Client.GetOrchestrationHistoryAsync("a")).Count(each => $"{each.EventType}" == "TaskScheduled"));
        await ReplayAsync(RunAsync);

        async Task<string> RunAsync(TaskOrchestrationContext context)
        {
            await Task.WhenAll(Enumerable.Range(0, count).Select(worker => context.CommitAsync("pay", async commit =>
            {
                await commit.UpdateAsync<Shelf>("company", _ => [new Filled(-1)]);
                await commit.UpdateAsync<Shelf>($"worker {worker}", _ => [new Filled(1)]);
            })));
            return "paid";
        }
    }

    [Theory]
    [InlineData("old", "5")]
    [InlineData("new", "invalid")]
    public async Task A_step_with_known_request_ids_applies_nothing(string secondId, string outcome)
    {
        await Cluster.CommitAsync(commit => DeliverAsync(commit, "old"));
        await Cluster.Keys.DeleteAsync("delivered");
        await DeployWithRefusalAsync(BeginsWith.Today, async context =>
        {
            try
            {
                return await context.CommitAsync("deliver", commit => DeliverAsync(commit, secondId));
            }
            catch (ActorClusterException failure)
            {
                return failure.Code;
            }
        });

        await StartAsync();

        Assert.Equal(outcome, (await EndAsync()).ReadOutputAs<string>());
        Assert.Equal(1, (await Cluster.Streams.Of<Shelf>().LoadAsync("a")).Version);
        Assert.Null(await Cluster.Keys.GetAsync("delivered"));

        static async Task<string> DeliverAsync(AtomicCommit commit, string secondId)
        {
            var shelf = await commit.Put("delivered", "").UpdateAsync<Shelf>("a", _ => [new Filled(5)]);
            await commit.UpdateAsync<Shelf>("b", "old", _ => [new Filled(1)]);
            await commit.UpdateAsync<Shelf>("c", secondId, _ => [new Filled(1)]);
            return $"{shelf!.Left}";
        }
    }

    private static async Task<string> PayAsync(TaskOrchestrationContext context, Func<AtomicCommit, Task> decide)
    {
        await context.CallActivityAsync("step", "charge");
        try
        {
            await context.CommitAsync("pay", decide);
            return "paid";
        }
        catch (ActorClusterException failure)
        {
            return (failure as DecisionRefusedException)?.ErrorType ?? failure.Code;
        }
    }

    private Task<Microsoft.Extensions.Hosting.IHost> DeployWithRefusalAsync(
        BeginsWith defaults, Func<TaskOrchestrationContext, Task<string>> code) => DeployServiceAsync(
        tasks => tasks.AddOrchestratorFunc("flow", code),
        defaults,
        worker => worker.AddOrdinaryOutcome<DeclinedException>().Services.AddRefusal<SoldOutException>());

    private async Task ReplayAsync(Func<TaskOrchestrationContext, Task<string>> code) => Assert.Equal(
        1,
        await WorkflowReplay.VerifyAsync(Cluster.ExportWorkflowHistoriesAsync("flow"), tasks => tasks.AddOrchestratorFunc("flow", code)));

    /// <summary>One commit of another caller.</summary>
    private Task FillAsync(params (string Key, int Units)[] changes)
    {
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(() => Cluster.CommitAsync(commit =>
                Task.WhenAll(changes.Select(each => commit.UpdateAsync<Shelf>(each.Key, _ => [new Filled(each.Units)])))));
        }
    }

    private sealed class SoldOutException() : Exception("sold out");

    private sealed class DeclinedException() : Exception("declined");
}
