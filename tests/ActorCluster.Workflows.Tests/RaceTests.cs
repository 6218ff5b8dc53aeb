using System.Runtime.ExceptionServices;
using ActorCluster.Client;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Items;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>No wait stays open after it has lost a race.</summary>
public sealed class RaceTests : WaitDeployments
{
    private static readonly WorkflowSignal<string> Waived = new("waived");

    [Fact]
    public void No_typed_wait_for_a_signal_fits_into_WhenAny()
    {
        var waits = typeof(SignalExtensions).GetMethods().Where(method => method.Name.StartsWith("Wait", StringComparison.Ordinal));

        Assert.Equal(4, waits.Count());
        Assert.All(waits, wait => Assert.Equal(typeof(SignalWait<>), wait.ReturnType.GetGenericTypeDefinition()));
        Assert.False(typeof(SignalWait<int>).IsAssignableTo(typeof(Task)));
    }

    [Fact]
    public async Task A_wait_that_is_never_awaited_takes_no_signal()
    {
        await BeginAsync(async context =>
        {
            _ = context.WaitForExternalEvent(Waived);
            var kept = context.WaitForExternalEvent(Waived);
            await context.CreateTimer(Day, default);
            return $"{await context.WaitForExternalEvent(Waived)} {await kept} {await kept}";
        });

        await Client.RaiseEventAsync("a", Waived, "sam");
        await Client.RaiseEventAsync("a", Waived, "eve");
        await Clock.AdvanceAsync(2 * Day);

        Assert.Equal("sam eve eve", (await Client.GetInstanceAsync("a", getInputsAndOutputs: true))!.ReadOutputAs<string>());
    }

    [Theory]
    [InlineData("tea", "tea 10", BeginsWith.Today)]
    [InlineData("tea", "tea 10", BeginsWith.Defaults0)]
    [InlineData("coffee", "coffee", BeginsWith.Today)]
    [InlineData("signal", "waived by sam", BeginsWith.Today)]
    [InlineData("signal", "waived by sam", BeginsWith.Defaults0)]
    [InlineData("time", "timed out", BeginsWith.Today)]
    public async Task A_race_closes_its_losers_and_leaves_them_no_signal(string winner, string outcome, BeginsWith defaults)
    {
        await BeginAsync(async context => $"{await RaceAsync(context)}, then {await context.WaitForExternalEvent(Waived)}", defaults);

        await (winner switch
        {
            "signal" => Client.RaiseEventAsync("a", Waived, "sam"),
            "time" => Clock.AdvanceAsync(2 * Day),
            _ => AppendAsync(winner, 10, -10),
        });
        await Clock.SettleAsync();

        Assert.DoesNotContain((await InfoAsync()).Waits, wait => wait.Kind == WaitKind.State);
        await Client.RaiseEventAsync("a", Waived, "eve");
        Assert.Equal($"{outcome}, then eve", (await EndAsync()).ReadOutputAs<string>());
    }

    [Fact]
    [Long]
    public async Task A_state_during_an_outage_wins_against_the_timeout()
    {
        var worker = await BeginAsync(RaceAsync);
        await worker.StopAsync();
        await AppendAsync("coffee", 10, -10);
        await Clock.AdvanceAsync(2 * Day);

        await DeployAsync(RaceAsync);

        Assert.Equal("coffee", (await EndAsync()).ReadOutputAs<string>());
    }

    [Fact]
    [Long]
    public async Task A_signal_that_is_there_wins_without_a_look()
    {
        await StartAsync();
        await Client.RaiseEventAsync("a", Waived, "sam");

        await DeployAsync(async context =>
        {
            await context.CallActivityAsync("step", "first");
            return await RaceAsync(context);
        });

        Assert.Equal(("waived by sam", 0), ((await EndAsync()).ReadOutputAs<string>(), Looks));
    }

    [Fact]
    [Long]
    public async Task Signals_beside_a_race_pass_to_the_next_round()
    {
        await BeginAsync(async context =>
        {
            var taken = $"{context.GetInput<object>()}{await RaceAsync(context)};";
            if (taken.Count(letter => letter == ';') < 20)
            {
                context.ContinueAsNew(taken);
            }

            return taken;
        });

        for (var number = 0; number < 20; number++)
        {
            await Client.RaiseEventAsync("a", Waived, $"{number}");
        }

        var expected = string.Concat(Enumerable.Range(0, 20).Select(each => $"waived by {each};"));
        Assert.Equal(expected, (await EndAsync()).ReadOutputAs<string>());
    }

    [Fact]
    [Long]
    public async Task A_cancel_ends_a_race()
    {
        await BeginAsync(RaceAsync);

        await CancelAsync();

        Assert.Equal((OrchestrationRuntimeStatus.Terminated, 0), ((await EndAsync()).RuntimeStatus, (await InfoAsync()).Parked));
    }

    [Fact]
    public async Task A_token_closes_a_wait_for_a_state_so_a_loop_leaves_none_open()
    {
        await BeginAsync(async context =>
        {
            var closed = 0;
            for (var round = 0; round < 5; round++)
            {
                using var end = new CancellationTokenSource();
                var waiting = context.WaitUntilAsync<Shelf>("tea", HasTen, end.Token);
                await Task.WhenAny(waiting, context.CreateTimer(Day, default));
                end.Cancel();
                closed += waiting.IsCanceled ? 1 : 0;
            }

            await context.WaitUntilAsync<Shelf>("tea", HasTen);
            return closed;
        });
        await Clock.AdvanceAsync(10 * Day);
        var before = Looks;

        await FillAsync(1);

        Assert.Equal((1, 1), (Looks - before, (await InfoAsync()).Waits.Count));
        await FillAsync(9);
        Assert.Equal(5, (await EndAsync()).ReadOutputAs<int>());
    }

    [Fact]
    public async Task A_replay_throws_nothing_for_the_timers_that_have_lost_and_they_set_no_further_part()
    {
        var id = $"{Guid.NewGuid():N}";
        var thrown = 0;
        await DeployAsync(async context =>
        {
            for (var round = 0; round < 3; round++)
            {
                await context.WaitForExternalEvent(Waived, 7 * Day);
                await context.WaitForFirstSignalAsync(7 * Day, new WorkflowSignal<int>("other"), Waived);
            }

            return await context.WaitForExternalEvent(Waived);
        });
        await StartAsync(id);
        AppDomain.CurrentDomain.FirstChanceException += Count;
        try
        {
            for (var signal = 0; signal < 6; signal++)
            {
                await Clock.SettleAsync();
                await Client.RaiseEventAsync(id, Waived, "sam");
            }

            await Clock.AdvanceAsync(10 * Day);
        }
        finally
        {
            AppDomain.CurrentDomain.FirstChanceException -= Count;
        }

        Assert.Equal(0, thrown);
        var history = await Node.Replica.WorkflowService
            .AskAsync<WorkflowHistory>(new WorkflowHistoryQuery(id), Consistency.Local, default);
        Assert.Equal(6, history.Events.Count(each => each.Kind == WorkflowEventKind.TimerCreated));
        await Client.RaiseEventAsync(id, Waived, "eve");
        Assert.Equal("eve", (await EndAsync(id)).ReadOutputAs<string>());

        void Count(object? sender, FirstChanceExceptionEventArgs caught) => thrown += RunningTurn.Current?.InstanceId == id ? 1 : 0;
    }

    private async Task<string> RaceAsync(TaskOrchestrationContext context)
    {
        var tea = WorkflowSignal.When<Shelf, int>("tea", HasTen, shelf => shelf!.Left);
        var coffee = WorkflowSignal.When<Shelf>("coffee", HasTen);
        return await context.WaitForFirstSignalAsync(Day, tea, coffee, Waived) switch
        {
            var first when first.Is(tea, out var left) => $"tea {left}",
            var first when first.Is(coffee) => "coffee",
            var first when first.Is(Waived, out var approver) => $"waived by {approver}",
            var first => $"{first}",
        };
    }
}
