using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class LiveWaitTests : WaitDeployments
{
    private static readonly WorkflowSignal<int> Bid = new("bid");

    protected override string Hocon => "actorcluster.workflows.replay-every-turn = off";

    [Fact]
    [Long]
    public async Task Races_of_a_live_execution_see_passing_states_close_their_losers_and_report_a_dropped_signal()
    {
        var runs = 0;
        await BeginAsync(async context =>
        {
            runs++;
            await context.CallActivityAsync("step", new string('x', 70_000));
            List<string> winners = [];
            while (winners.Count < 9)
            {
                var first = await context.WaitForFirstSignalAsync(Day, Bid, WorkflowSignal.When<Shelf>("tea", HasTen));
                winners.Add(first.HasTimedOut ? "time" : first.Is(Bid) ? "bid" : "tea");
            }

            await context.WaitForExternalEvent(Bid, 7 * Day);
            await context.CreateTimer(Day, default);
            return string.Join(' ', winners);
        });
        for (var round = 0; round < 3; round++)
        {
            await Client.RaiseEventAsync("a", Bid, round);
            await FillAsync(1);
            await AppendAsync("tea", 10, -10);
            await Clock.SettleAsync();
            await Clock.AdvanceAsync(1.5 * Day);
        }

        await Client.RaiseEventAsync("a", Bid, 1);
        await Client.RaiseEventAsync("a", Bid, 2);
        await Clock.AdvanceAsync(2 * Day);

        Assert.Equal("bid tea time bid tea time bid tea time", (await EndAsync()).ReadOutputAs<string>());
        Assert.Equal(["'bid'"], (await InfoAsync()).DroppedSignals!);
        Assert.InRange(runs, 1, 6);
    }

    [Fact]
    [Long]
    public async Task Long_waiters_on_two_workers_get_their_own_outcomes_through_a_kill_an_outage_and_a_cancel()
    {
        string[] ids = [.. Enumerable.Range(1, 8).Select(number => $"{number}")];
        var (first, second) = (await DeployStockAsync(), await DeployStockAsync());
        await Task.WhenAll(ids.Select(id => StartAsync(id)));
        await FillAsync(1);
        await FillAsync(1);
        await AppendAsync("tea", 18, -18);
        await Clock.SettleAsync();

        first.Dispose();
        await AppendAsync("tea", 38, -38);
        await Clock.AdvanceAsync(TimeSpan.FromMinutes(5));
        await CancelAsync("8");
        await Client.RaiseEventAsync("7", Bid, 1);
        await Clock.SettleAsync();
        await second.StopAsync();
        await AppendAsync("tea", 48, -48);
        await DeployStockAsync();
        await Clock.AdvanceAsync(3 * Day);

        var ends = await Task.WhenAll(ids.Select(id => EndAsync(id)));
        Assert.Equal(
            ["20 refused", "20 refused", "40 refused", "40 refused", "50 refused", "timed out refused", "bid refused"],
            ends[..^1].Select(end => end.ReadOutputAs<string>()));
        Assert.Equal(OrchestrationRuntimeStatus.Terminated, ends[^1].RuntimeStatus);
        Assert.Equal(14, (await Cluster.Streams.Of<Shelf>().LoadAsync("sold")).State!.Left);
    }

    private Task<IHost> DeployStockAsync() => DeployServiceAsync(
        tasks => tasks.AddOrchestratorFunc<string?, string?>("flow", AwaitStockAsync),
        configure: worker => worker.Services.AddRefusal<InvalidDataException>());

    /// <summary>Instance n waits for 10 n units. Its second round only returns the outcome.</summary>
    private static async Task<string?> AwaitStockAsync(TaskOrchestrationContext context, string? outcome)
    {
        if (outcome is not null)
        {
            return outcome;
        }

        foreach (var length in new[] { 70_000, 1, 1, 1 })
        {
            await context.CallActivityAsync("step", new string('x', length));
        }

        var wanted = 10 * int.Parse(context.InstanceId);
        var stocked = WorkflowSignal.When<Shelf, int>("tea", shelf => shelf?.Left >= wanted, shelf => shelf!.Left);
        var first = await context.WaitForFirstSignalAsync(Day, stocked, Bid);
        await context.UpdateAsync<Shelf>("sold", _ => [new Filled(1)]);
        var refusal = await Record.ExceptionAsync(() => context.UpdateAsync<Shelf>("sold", _ => throw new InvalidDataException()));
        await context.UpdateAsync<Shelf>("sold", _ => [new Filled(1)]);
        var isRefused = refusal is DecisionRefusedException refused && refused.Is<InvalidDataException>();
        context.ContinueAsNew($"{(first.Is(stocked, out var left) ? left : first)} {(isRefused ? "refused" : refusal)}");
        return null;
    }
}
