using ActorCluster.Client;
using ActorCluster.Workflows;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using Xunit.Sdk;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts;

/// <summary>Reads what the application has stored, without its aggregates.</summary>
internal sealed class AccountLedger(IActorCluster cluster)
{
    /// <summary>Waits for handlers, and then for workflows. The events of workflows cause no further work.</summary>
    public async Task WhenSettledAsync(TimeSpan timeout)
    {
        var services = new ServiceCollection().AddLogging().AddSingleton(cluster);
        services.AddWorkflowClient();
        await using var provider = services.BuildServiceProvider();
        var workflows = provider.GetRequiredService<DurableTaskClient>();
        string? work = null;
        try
        {
            await Eventually.GetAsync("handlers and workflows end", PollAsync, everyMs: 100, timeout);
        }
        catch (XunitException late)
        {
            Assert.Fail($"{late.Message}: {work}");
        }

        async Task<string?> PollAsync()
        {
            work = await FindWorkAsync(workflows);
            return work is null ? "settled" : null;
        }
    }

    public async Task<List<Posting>> ReadAsync(string account)
    {
        List<Posting> postings = [];
        await foreach (var stored in cluster.Streams.ReadAsync(Account.Topic, account))
        {
            var data = stored.DataAs<EventFields>()!;
            postings.Add(new(account, stored.Type, data.Command, data.Change));
        }

        return postings;
    }

    private async Task<string?> FindWorkAsync(DurableTaskClient workflows)
    {
        var group = await cluster.Topics.GetGroupAsync(Account.Topic, AccountApplication.Group);
        if (group is not { Lag: 0 })
        {
            return $"the group is {group}";
        }

        var unfinished = new OrchestrationQuery(Statuses: [OrchestrationRuntimeStatus.Pending, OrchestrationRuntimeStatus.Running]);
        await foreach (var workflow in workflows.GetAllInstancesAsync(unfinished))
        {
            return $"the workflow {workflow} has not ended";
        }

        return null;
    }

    private sealed record EventFields(string Command, int Change);
}
