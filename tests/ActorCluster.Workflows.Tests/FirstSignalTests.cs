using ActorCluster.Client;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class FirstSignalTests : ServiceDeployments
{
    private static readonly WorkflowSignal<int> Paid = new("paid");
    private static readonly WorkflowSignal<string> Waived = new("waived");
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Theory]
    [InlineData(BeginsWith.Defaults0)]
    [InlineData(BeginsWith.Today)]
    public async Task A_payment_between_two_attempts_reaches_the_next_wait(BeginsWith defaults)
    {
        await DeployAsync(defaults, async context =>
        {
            for (var attempt = 1; attempt <= 3; attempt++)
            {
                if ((await context.WaitForFirstSignalAsync(Day, Paid, Waived)).Is(Paid, out var amount))
                {
                    return $"paid {amount} in attempt {attempt}";
                }

                await context.CreateTimer(3 * Day, default);
            }

            return "suspended";
        });
        await Clock.AdvanceAsync(2 * Day);

        await Client.RaiseEventAsync("a", Paid, 30);
        await Clock.AdvanceAsync(20 * Day);

        Assert.Equal("paid 30 in attempt 2", (await EndAsync()).ReadOutputAs<string>());
    }

    [Theory]
    [InlineData(BeginsWith.Defaults0)]
    [InlineData(BeginsWith.Today)]
    public async Task Signals_of_one_turn_go_to_one_wait_each_and_early_ones_in_the_order_of_the_list(BeginsWith defaults)
    {
        await DeployAsync(defaults, async context =>
        {
            var first = await TakeAsync(context);
            await context.CreateTimer(Day, default);
            return $"{first}, {await TakeAsync(context)}, {await TakeAsync(context)}, "
                + $"{await TakeAsync(context)}, {await TakeAsync(context)}";
        });

        await Cluster.CommitAsync(new AtomicCommit()
            .RaiseEvent("a", Waived, "sam").RaiseEvent("a", Waived, "eve").RaiseEvent("a", Paid, 1).RaiseEvent("a", Paid, 2));
        await Clock.AdvanceAsync(20 * Day);

        Assert.Equal("waived by sam, paid 1, paid 2, waived by eve, timed out", (await EndAsync()).ReadOutputAs<string>());
    }

    [Fact]
    public async Task A_signal_that_was_not_taken_passes_to_the_next_execution_and_no_timer_keeps_the_instance()
    {
        await DeployAsync(BeginsWith.Today, async context =>
        {
            var taken = $"{context.GetInput<object>()}{await TakeAsync(context)};";
            if (context.GetInput<object>() is null)
            {
                context.ContinueAsNew(taken);
            }

            return taken;
        });

        await Cluster.CommitAsync(new AtomicCommit().RaiseEvent("a", Paid, 1).RaiseEvent("a", Waived, "sam"));

        Assert.Equal("paid 1;waived by sam;", (await EndAsync()).ReadOutputAs<string>());
    }

    [Fact]
    public async Task An_unreadable_signal_holds_the_wait_until_an_operator_drops_it()
    {
        await DeployAsync(BeginsWith.Today, TakeAsync);
        await Client.RaiseEventAsync("a", "paid", "much");
        await ProblemAsync(WaitProblem.Parked);
        await Client.RaiseEventAsync("a", Waived, "sam");
        await Clock.AdvanceAsync(20 * Day);
        Assert.Contains("the signal 'paid' is no Int32", await ProblemAsync(WaitProblem.Parked));

        await SkipAsync();

        Assert.Equal("waived by sam", (await EndAsync()).ReadOutputAs<string>());
    }

    [Fact]
    public async Task A_cancel_ends_the_wait_and_is_no_timeout()
    {
        await DeployAsync(BeginsWith.Today, async context =>
        {
            await context.CallActivityAsync("step", await TakeAsync(context));
            return "";
        });

        await CancelAsync();

        Assert.Equal((OrchestrationRuntimeStatus.Terminated, 0), ((await EndAsync()).RuntimeStatus, (await InfoAsync()).Parked));
    }

    private static async Task<string> TakeAsync(TaskOrchestrationContext context) =>
        await context.WaitForFirstSignalAsync(5 * Day, Paid, Waived) switch
        {
            var first when first.Is(Paid, out var amount) => $"paid {amount}",
            var first when first.Is(Waived, out var approver) => $"waived by {approver}",
            var first => $"{first}",
        };

    private async Task DeployAsync(BeginsWith defaults, Func<TaskOrchestrationContext, Task<string>> code)
    {
        await DeployServiceAsync(tasks => tasks.AddOrchestratorFunc("flow", code), defaults);
        await StartAsync();
        await Clock.SettleAsync();
    }
}
