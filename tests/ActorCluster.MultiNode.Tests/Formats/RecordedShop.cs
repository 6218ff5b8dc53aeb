using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Entities;
using Microsoft.Extensions.DependencyInjection;
using static ActorCluster.MultiNode.Tests.Formats.RecordedDb;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>
/// The service that record-shop has run. Each instance of its workflow deposits 1 to the account of its own ID, and then begins the kind of
/// wait that its input names. The code must keep matching the histories and the contract.
/// </summary>
internal static class RecordedShop
{
    public const string Name = "shop";

    public static readonly string[] Waits =
    [
        "activity", "limit", "queue", "retry", "circuit", "timer", "signal", "deadline", "state", "race", "child", "locking", "lock",
        "cleanup", "resume",
    ];

    public static readonly WorkflowSignal<string> Approved = new("approved");

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan Month = TimeSpan.FromDays(30);

    /// <param name="services">The host's services.</param>
    /// <param name="file">The database of <see cref="RecordedDb"/>.</param>
    /// <param name="run">Gets an instance's ID and an activity's name.</param>
    public static void AddTo(IServiceCollection services, string file, Func<string, string, Task> run)
    {
        services.AddActorClusterService(Name);
        RecordedDb.AddTo(services, file);
        services
            .AddWorkflows(tasks =>
            {
                tasks.AddOrchestratorFunc<string, string>("order", OrderAsync).AddEntity<Till>();
                foreach (var name in new[] { "ship", "print", "mail", "charge", "refund" })
                {
                    tasks.AddActivityFunc(name, context => run(context.InstanceId, name));
                }
            })
            .LimitActivity("print", new() { MaxConcurrent = 1 })
            .GuardActivity("charge", new() { Timeout = Hour });
    }

    private static async Task<string> OrderAsync(TaskOrchestrationContext context, string wait)
    {
        await context.UpdateAsync<Account>(context.InstanceId, _ => [new Deposited(1)]);
        context.SetCustomStatus("waiting");
        var outcome = await WaitAsync(context, wait);
        await context.UpdateAsync<Account>(context.InstanceId, _ => [new Deposited(100)]);
        return outcome;
    }

    private static async Task<string> WaitAsync(TaskOrchestrationContext context, string wait)
    {
        var id = context.InstanceId;
        switch (wait)
        {
            case "activity":
                return await CallAsync(context, "ship");
            case "limit" or "queue":
                return await CallAsync(context, "print");
            case "retry":
                return await CallAsync(context, "mail", TaskOptions.FromRetryPolicy(new(2, Hour)));
            case "circuit":
                return await CallAsync(context, "charge", TaskOptions.FromRetryPolicy(new(1000, TimeSpan.FromMilliseconds(100))));
            case "timer":
                await context.CreateTimer(Hour, CancellationToken.None);
                return "fired";
            case "deadline":
                return await context.WaitForExternalEvent(Approved, Month);
            case "state":
                return $"balance {await context.WaitUntilAsync<Account, int>(id, IsFunded, account => account!.Balance)}";
            case "race":
                var funded = WorkflowSignal.When<Account, int>(id, IsFunded, account => account!.Balance);
                var first = await context.WaitForFirstSignalAsync(Month, funded, Approved);
                return first.Is(funded, out var balance) ? $"balance {balance}" : "lost";
            case "child":
                var options = new SubOrchestrationOptions { InstanceId = $"{id}-signal" };
                return await context.CallSubOrchestratorAsync<string>("order", "signal", options);
            case "locking" or "lock":
                return await CountAsync(context, keepsLock: wait == "locking");
            case "cleanup":
                return await context.WithCompensationAsync(async undo =>
                {
                    undo.Add("refund", () => context.CallActivityAsync("refund"));
                    return await context.WaitForExternalEvent(Approved);
                });
            default:
                return await context.WaitForExternalEvent(Approved);
        }
    }

    private static bool IsFunded(Account? account) => account?.Balance >= 10;

    private static async Task<string> CallAsync(TaskOrchestrationContext context, string activity, TaskOptions? options = null)
    {
        await context.CallActivityAsync(activity, input: null, options);
        return activity;
    }

    /// <summary>The instances whose IDs begin with the same word share a till.</summary>
    private static async Task<string> CountAsync(TaskOrchestrationContext context, bool keepsLock)
    {
        var till = new EntityInstanceId(nameof(Till), context.InstanceId.Split('-')[0]);
        await using var locked = await context.Entities.LockEntitiesAsync(till);
        var count = await context.Entities.CallEntityAsync<int>(till, nameof(Till.Count));
        if (keepsLock)
        {
            await context.WaitForExternalEvent(Approved);
        }

        return $"count {count}";
    }

    internal sealed class Till : TaskEntity<int>
    {
        public int Count() => ++State;
    }
}
