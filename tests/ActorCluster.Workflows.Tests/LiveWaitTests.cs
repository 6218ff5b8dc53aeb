using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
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
}
