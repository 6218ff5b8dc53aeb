using System.Collections.Concurrent;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts.Decisions;

/// <summary>An application that runs generated decisions. Each result and refusal is the JSON of the states that it saw.</summary>
/// <param name="overtake">Lets another caller change a decision's accounts.</param>
internal sealed class PlannedDecisions(Func<DecisionPlan, Task> overtake)
{
    public const string Topic = "plans";
    public const string Group = "deciders";
    public const string Workflow = "decide";

    /// <summary>A dead letter and a workflow's output tell a refusal by this prefix.</summary>
    public const string Refusal = "refused on ";

    private readonly ConcurrentDictionary<string, bool> _overtaken = [];

    public static string KeyOfResult(DecisionPlan plan) => $"results/{plan.Id}";

    public static async Task<string> UpdateAsync(IAggregateStore<Account> accounts, DecisionPlan plan)
    {
        Dictionary<string, AccountState> seen = [];
        await accounts.UpdateAsync(plan.Steps[0].Account, account => Decide(plan, plan.Steps[0], account, seen));
        return JsonSerializer.Serialize(seen);
    }

    public void AddTo(IServiceCollection services)
    {
        services.AddActorClusterService("decisions").AddRefusal<ShortfallException>().AddAggregate<Account>().AddSingleton(this);
        services.AddConsumer<Handler>(Topic, Group, consumer =>
        {
            consumer.Group = new() { MaxAttempts = 1, BlockKey = false };
            consumer.Concurrency = 4;
        });
        services.AddWorkflows(tasks => tasks.AddOrchestratorFunc<DecisionPlan, string>(Workflow, OrchestrateAsync));
    }

    public async Task<string> FillAsync(AtomicCommit commit, DecisionPlan plan)
    {
        Dictionary<string, AccountState> seen = [];
        foreach (var step in plan.Steps)
        {
            try
            {
                await TakeAsync(commit, plan, step, seen);
            }
            catch (Exception failure) when (plan.IgnoresFailures && (failure is ActorClusterException || plan.Site == DecisionSite.Request))
            {
                // This is the bug that the plan asks for. A workflow that ignored a refusal would wait for its fix.
            }

            await (plan.IsOvertaken && _overtaken.TryAdd(plan.Id, true) ? overtake(plan) : Task.CompletedTask);
        }

        var isShort = seen.Count == plan.Steps.Length && seen.Values.Sum(state => state.Balance) < plan.LeastTotal;
        return isShort ? throw new ShortfallException(seen) : JsonSerializer.Serialize(seen);
    }

    private static async Task TakeAsync(AtomicCommit commit, DecisionPlan plan, PlanStep step, Dictionary<string, AccountState> seen)
    {
        if (step.Change == 0)
        {
            seen[step.Account] = (await commit.LoadAsync<Account>(step.Account))?.Read() ?? default;
        }
        else if (step.IsOptional)
        {
            await commit.TryUpdateAsync<Account>(step.Account, account => Decide(plan, step, account, seen));
        }
        else
        {
            await commit.UpdateAsync<Account>(step.Account, account => Decide(plan, step, account, seen));
        }
    }

    private static IEnumerable<object> Decide(DecisionPlan plan, PlanStep step, Account? account, Dictionary<string, AccountState> seen)
    {
        var state = seen[step.Account] = account?.Read() ?? default;
        if (state.Balance + step.Change < 0)
        {
            throw new ShortfallException(seen);
        }

        return step.Change == 0 ? [] : [new Sent(plan.Id, step.Change)];
    }

    private async Task<string> OrchestrateAsync(TaskOrchestrationContext context, DecisionPlan plan)
    {
        try
        {
            return await context.CommitAsync("plan", commit => FillAsync(commit, plan));
        }
        catch (DecisionRefusedException refusal)
        {
            return refusal.Message;
        }
    }

    internal sealed class ShortfallException(Dictionary<string, AccountState> seen) : Exception(Refusal + JsonSerializer.Serialize(seen));

    private sealed class Handler(PlannedDecisions decisions) : ITopicHandler<DecisionPlan>
    {
        public async Task HandleAsync(TopicEvent<DecisionPlan> plan, CancellationToken stop) =>
            plan.Commit.Put(KeyOfResult(plan.Data), await decisions.FillAsync(plan.Commit, plan.Data));
    }
}
