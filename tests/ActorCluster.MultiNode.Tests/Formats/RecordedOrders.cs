using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>The code of the instances that record-application has canceled or limited. It must keep matching their histories.</summary>
internal sealed class RecordedOrders(TaskOrchestrationContext context, string place)
{
    private static readonly string[] Activities = ["debit", "ship", "refund", "notify", "mail", "charge", "release", "call", "print"];

    /// <param name="services">The worker's services.</param>
    /// <param name="place">The prefix of all names, so that one worker leaves the work of another alone.</param>
    /// <param name="run">Gets an instance's ID and an activity's name.</param>
    public static void AddTo(IServiceCollection services, string place, Func<string, string, Task> run) => services
        .AddWorkflows(tasks =>
        {
            tasks.AddOrchestratorFunc<string>($"{place}-order", (context, pattern) => new RecordedOrders(context, place).RunAsync(pattern));
            tasks.AddOrchestratorFunc($"{place}-import", context => context.WaitForExternalEvent<string>("go"));
            foreach (var name in Activities)
            {
                tasks.AddActivityFunc($"{place}-{name}", context => run(context.InstanceId, name));
            }
        })
        .LimitActivity($"{place}-call", new() { MaxConcurrent = 1 })
        .LimitWorkflow($"{place}-import", new() { MaxConcurrent = 30 });

    private Task RunAsync(string pattern) => pattern switch
    {
        "finally" => RefundAfterAsync(() => CallAsync("ship")),
        "parent" => RefundAfterAsync(CallChildAsync),
        "scope" => context.WithCompensationAsync(ShipAsync),
        "swallow" => ChargeDespiteAsync(() => CallAsync("mail")),
        "swallow-parent" => ChargeDespiteAsync(CallChildAsync),
        _ => CallAsync(pattern),
    };

    private async Task RefundAfterAsync(Func<Task> step)
    {
        await CallAsync("debit");
        try
        {
            await step();
        }
        finally
        {
            await CallAsync("refund");
            await CallAsync("notify");
        }
    }

    private async Task ShipAsync(CompensationScope scope)
    {
        scope.Add("notify", () => CallAsync("notify"));
        scope.Add("refund", () => CallAsync("refund"));
        await CallAsync("debit");
        await CallAsync("ship");
    }

    private async Task ChargeDespiteAsync(Func<Task> step)
    {
        try
        {
            try
            {
                await step();
            }
            catch (Exception)
            {
                // This swallows a cancel too. Release 0.8.0 then refuses the charge.
            }

            await CallAsync("charge");
        }
        finally
        {
            await CallAsync("release");
        }
    }

    private Task CallAsync(string activity) => context.CallActivityAsync($"{place}-{activity}");

    private Task CallChildAsync() => context.CallSubOrchestratorAsync(
        $"{place}-order", "finally", new SubOrchestrationOptions { InstanceId = $"{context.InstanceId}-child" });
}
