using ActorCluster.Client;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Replay;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class StateWaitTests : WaitDeployments
{
    [Theory]
    [InlineData(BeginsWith.Defaults0)]
    [InlineData(BeginsWith.Today)]
    public async Task A_wait_returns_what_it_selects_and_no_replayLooks_again(BeginsWith defaults)
    {
        await DeployAsync(AwaitAndReportAsync, defaults);
        await StartAsync();
        await FillAsync(4);
        await FillAsync(1, "other");
        var events = (await InfoAsync()).HistoryEvents;
        await FillAsync(4);
        Assert.Equal(events, (await InfoAsync()).HistoryEvents);
        Assert.Equal("a state of stream 'tea' in topic 'shelves'", Assert.Single((await InfoAsync()).Waits).Text);

        await FillAsync(4);
        await FillAsync(-12);
        await Client.RaiseEventAsync("a", "go");

        Assert.Equal(12, (await EndAsync()).ReadOutputAs<int>());
        Assert.Equal(4, Looks);
        var history = await Cluster.ExportWorkflowHistoryAsync("a");
        Assert.Equal(1, await WorkflowReplay.VerifyAsync(history, tasks => tasks.AddOrchestratorFunc("flow", AwaitAndReportAsync)));
        Assert.Equal(4, Looks);

        async Task<int> AwaitAndReportAsync(TaskOrchestrationContext context)
        {
            var left = await context.WaitUntilAsync<Shelf, int>("tea", HasTen, shelf => shelf!.Left);
            await context.WaitForExternalEvent<object?>("go");
            return left;
        }
    }

    [Theory]
    [InlineData(0, "timed out")]
    [InlineData(10, "10")]
    public async Task A_change_while_the_worker_was_down_counts_even_after_the_deadline(int units, string outcome)
    {
        var worker = await DeployAsync(AwaitThreeDaysAsync);
        await StartAsync();
        await Clock.SettleAsync();
        await worker.StopAsync();
        await Clock.AdvanceAsync(5 * Day);
        await (units > 0 ? FillAsync(units) : Task.CompletedTask);

        await DeployAsync(AwaitThreeDaysAsync);

        Assert.Equal(outcome, (await EndAsync()).ReadOutputAs<string>());

        async Task<string> AwaitThreeDaysAsync(TaskOrchestrationContext context) =>
            $"{await context.WaitUntilAsync<Shelf, int>("tea", HasTen, shelf => shelf!.Left, 3 * Day)}";
    }

    [Fact]
    public async Task A_long_timeout_takes_one_step_and_twoLooks_and_never_ends_early()
    {
        await DeployAsync(context => context.WaitUntilAsync<Shelf>("tea", HasTen, 400 * Day));
        await StartAsync();

        await Clock.AdvanceAsync(399 * Day);
        Assert.Equal((1, 3), (Looks, (await InfoAsync()).HistoryEvents));
        await Clock.AdvanceAsync(2 * Day);

        Assert.False((await EndAsync()).ReadOutputAs<bool>());
        Assert.Equal(2, Looks);
    }

    [Fact]
    public async Task A_timeout_that_has_passedLooks_once_and_an_endless_one_waits()
    {
        await DeployAsync(async context => new[]
        {
            await context.WaitUntilAsync<Shelf>("tea", HasTen, TimeSpan.Zero),
            await context.WaitUntilAsync<Shelf>("tea", HasTen, -Day),
            await context.WaitUntilAsync<Shelf>("tea", HasTen, DateTime.MinValue),
            await context.WaitUntilAsync<Shelf>("tea", shelf => shelf is null, TimeSpan.Zero),
            await context.WaitUntilAsync<Shelf>("tea", shelf => shelf is not null, Timeout.InfiniteTimeSpan),
            await context.WaitUntilAsync<Shelf>("tea", shelf => shelf!.Left > 1, TimeSpan.MaxValue),
        });
        await StartAsync();
        await Clock.AdvanceAsync(Day);
        await FillAsync(1);
        await Clock.AdvanceAsync(Day);
        await FillAsync(1);

        Assert.Equal("[false,false,false,true,true,true]", (await EndAsync()).SerializedOutput);
        Assert.Equal(3, Looks);
    }

    [Fact]
    public async Task An_erasure_wakes_a_wait()
    {
        await FillAsync(1);
        await DeployAsync(context => context.WaitUntilAsync<Shelf, string?>("tea", shelf => shelf is null, _ => null));
        await StartAsync();
        await Clock.SettleAsync();

        await Cluster.Streams.EraseAsync("shelves", "tea");

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await EndAsync()).RuntimeStatus);
    }

    [Fact]
    public async Task A_wait_at_an_erased_stream_sleeps_until_its_next_event()
    {
        await FillAsync(1);
        await Cluster.Streams.EraseAsync("shelves", "tea");
        await DeployAsync(context => context.WaitUntilAsync<Shelf, int>("tea", HasTen, shelf => shelf!.Left));
        await StartAsync();
        await Clock.SettleAsync();

        await FillAsync(10);

        Assert.Equal((10, 2), ((await EndAsync()).ReadOutputAs<int>(), Looks));
    }

    [Theory]
    [InlineData("returns", OrchestrationRuntimeStatus.Completed)]
    [InlineData("returns at once", OrchestrationRuntimeStatus.Completed)]
    [InlineData("commits last", OrchestrationRuntimeStatus.Completed)]
    [InlineData("continues", OrchestrationRuntimeStatus.Completed)]
    [InlineData("throws", OrchestrationRuntimeStatus.Failed)]
    public async Task An_abandoned_wait_neither_keeps_its_instance_nor_goes_on(string way, OrchestrationRuntimeStatus status)
    {
        await DeployAsync(async context =>
        {
            if (context.GetInput<object>() is not null)
            {
                return 0;
            }

            _ = AwaitAndStepAsync(context);
            await (way == "returns at once" ? Task.CompletedTask : context.CreateTimer(Day, default));
            await (way == "commits last" ? context.CommitAsync(new AtomicCommit().Put("k", "v")) : Task.CompletedTask);
            if (way == "continues")
            {
                context.ContinueAsNew("again");
            }

            return way == "throws" ? throw new IOException("it broke") : 1;
        });
        await StartAsync();

        await Clock.AdvanceAsync(2 * Day);

        Assert.Equal(status, (await Client.GetInstanceAsync("a"))!.RuntimeStatus);
        await FillAsync(10);
        Assert.Equal(("", 0), (Steps, (await InfoAsync()).Parked));
    }

    [Fact]
    public async Task A_rewound_instance_waits_again()
    {
        var isFixed = false;
        await DeployAsync(async context =>
        {
            var waiting = AwaitAndStepAsync(context);
            await context.CreateTimer(Day, default);
            await (isFixed ? waiting : throw new IOException("it broke"));
            return 1;
        });
        await StartAsync();
        await Clock.AdvanceAsync(2 * Day);
        Assert.Equal(OrchestrationRuntimeStatus.Failed, (await EndAsync()).RuntimeStatus);

        isFixed = true;
        await Client.RewindInstanceAsync("a", "fixed");
        await Clock.SettleAsync();
        await FillAsync(10);

        Assert.Equal((OrchestrationRuntimeStatus.Completed, "full"), ((await EndAsync()).RuntimeStatus, Steps));
    }

    [Theory]
    [InlineData(BeginsWith.Defaults0)]
    [InlineData(BeginsWith.Today)]
    public async Task A_cancel_ends_a_wait_but_not_one_in_its_cleanup(BeginsWith defaults)
    {
        await DeployAsync(
            async context =>
            {
                try
                {
                    return await context.WaitUntilAsync<Shelf>("tea", HasTen, Day);
                }
                finally
                {
                    await context.CleanUpAsync(async () =>
                    {
                        await Task.WhenAny(context.WaitUntilAsync<Shelf>("never", HasTen), context.WaitUntilAsync<Shelf>("box", HasTen));
                        await context.CallActivityAsync("step", "cleaned");
                    });
                }
            },
            defaults);
        await StartAsync();
        await Clock.SettleAsync();

        await CancelAsync();
        await Clock.AdvanceAsync(2 * Day);
        Assert.Equal("", Steps);
        await FillAsync(10, "box");

        Assert.Equal((OrchestrationRuntimeStatus.Terminated, "cleaned"), ((await EndAsync()).RuntimeStatus, Steps));
        Assert.Equal(0, (await InfoAsync()).Parked);
    }

    [Fact]
    public async Task A_cancel_spares_a_wait_of_cleanup_that_has_already_begun()
    {
        await DeployAsync(async context =>
        {
            await context.CleanUpAsync(() => AwaitAndStepAsync(context));
            return 0;
        });
        await StartAsync();
        await Clock.SettleAsync();

        await CancelAsync();
        await FillAsync(10);

        Assert.Equal("full", Steps);
    }

    [Fact]
    public async Task A_bug_in_a_later_look_waits_for_its_fix_and_leaves_the_history_alone()
    {
        var broken = await DeployAsync(context =>
            context.WaitUntilAsync<Shelf, int>("tea", shelf => shelf?.Left / (shelf?.Left - 10) > 0, _ => 0));
        await StartAsync();
        await Clock.SettleAsync();
        var events = (await InfoAsync()).HistoryEvents;
        await FillAsync(10);

        Assert.Contains("DivideByZeroException", await ProblemAsync(WaitProblem.Stalled));
        await Clock.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(events, (await InfoAsync()).HistoryEvents);
        await broken.StopAsync();
        await DeployAsync(context => context.WaitUntilAsync<Shelf, int>("tea", HasTen, shelf => shelf!.Left));

        Assert.Equal(10, (await EndAsync()).ReadOutputAs<int>());
    }

    [Fact]
    public async Task A_selected_value_that_its_declared_type_would_lose_waits_for_a_fix()
    {
        await DeployAsync(context => context.WaitUntilAsync<Shelf, Offer>("tea", _ => true, _ => new DiscountedOffer(100, 30)));

        await StartAsync();

        Assert.Contains(nameof(DiscountedOffer), await ProblemAsync(WaitProblem.Stalled));
    }

    [Fact]
    public async Task A_declared_refusal_of_a_look_reaches_the_code()
    {
        await DeployServiceAsync(
            tasks => tasks.AddOrchestratorFunc("flow", async context =>
            {
                var refusal = await Record.ExceptionAsync(() =>
                    context.WaitUntilAsync<Shelf>("tea", shelf => shelf is null ? false : throw new InvalidDataException("spoiled")));
                return ((DecisionRefusedException)refusal).Is<InvalidDataException>() ? refusal.Message : "";
            }),
            BeginsWith.Today,
            worker => worker.AddOrdinaryOutcome<InvalidDataException>());
        await StartAsync();
        await Clock.SettleAsync();

        await FillAsync(1);

        Assert.Equal("spoiled", (await EndAsync()).ReadOutputAs<string>());
    }

    [Fact]
    public async Task A_stream_that_cannot_be_loaded_neither_times_out_nor_grows_the_history()
    {
        await FillAsync(1);
        await DeployAsync(context => context.WaitUntilAsync<Shelf>("tea", HasTen, TimeSpan.FromSeconds(30)));
        await StartAsync();
        await Clock.SettleAsync();
        var events = (await InfoAsync()).HistoryEvents;

        await Cluster.AppendUncheckedAsync("shelves", "tea", null, [new Filled(0)]);
        await Clock.AdvanceAsync(TimeSpan.FromHours(1));

        await ProblemAsync(WaitProblem.Parked);
        Assert.Equal(events, (await InfoAsync()).HistoryEvents);
    }

    [Fact]
    public async Task Many_waits_of_one_instance_each_get_their_own_state()
    {
        await DeployAsync(context => Task.WhenAll(Enumerable.Range(1, 30).Select(number =>
            context.WaitUntilAsync<Shelf, int>($"{number}", shelf => shelf is not null, shelf => shelf!.Left))));
        await StartAsync();
        await Clock.SettleAsync();

        await Task.WhenAll(Enumerable.Range(1, 30).Select(number =>
            Cluster.Streams.Of<Shelf>().UpdateAsync($"{number}", _ => [new Filled(number)])));

        Assert.Equal(Enumerable.Range(1, 30), (await EndAsync()).ReadOutputAs<int[]>());
    }

    [Fact]
    public async Task A_wait_follows_an_activity_in_a_history_that_a_worker_would_fetch()
    {
        await DeployAsync(
            async context =>
            {
                await context.CallActivityAsync("step", new string('x', 600_000));
                return await context.WaitUntilAsync<Shelf>("tea", HasTen, Day);
            },
            BeginsWith.Defaults0);
        await StartAsync();
        await Clock.SettleAsync();

        await FillAsync(10);

        Assert.True((await EndAsync()).ReadOutputAs<bool>());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Code_that_waits_for_another_topic_or_key_is_a_mismatch(bool isOtherTopic)
    {
        var before = await DeployAsync(context => context.WaitUntilAsync<Shelf>("tea", HasTen, Day));
        await StartAsync();
        await Clock.SettleAsync();
        await before.StopAsync();
        await DeployAsync(context => isOtherTopic
            ? context.WaitUntilAsync<Crate>("tea", _ => true, Day)
            : context.WaitUntilAsync<Shelf>("coffee", _ => true, Day));

        await FillAsync(1);

        Assert.Contains("actorcluster.wait:shelves", await ProblemAsync(WaitProblem.Mismatch));
    }

    private async Task AwaitAndStepAsync(TaskOrchestrationContext context)
    {
        await context.WaitUntilAsync<Shelf>("tea", HasTen);
        await context.CallActivityAsync("step", "full");
    }

    private record Offer(int Price);

    private sealed record DiscountedOffer(int Price, int Discount) : Offer(Price);

    [Topic("crates")]
    private sealed record Packed;

    private sealed record Crate
    {
        public static Crate Create(Packed packed) => new();
    }
}
