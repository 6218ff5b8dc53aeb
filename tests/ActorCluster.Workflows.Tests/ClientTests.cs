using ActorCluster.Client;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class ClientTests : Deployments
{
    [Fact]
    public async Task Concurrent_calls_start_one_instance_and_each_signals_it()
    {
        await DeployAsync(tasks => tasks.AddOrchestratorFunc<int, int>("flow", async (context, total) =>
            total + await context.WaitForExternalEvent<int>("add") + await context.WaitForExternalEvent<int>("add")));

        Assert.Single(await Task.WhenAll(AddAsync(1), AddAsync(2)), true);
        Assert.Equal(103, (await EndAsync()).ReadOutputAs<int>());
        Assert.True(await AddAsync(4));
        var other = await Assert.ThrowsAsync<ActorClusterException>(() => Client.StartOrSignalAsync("other", "a", "add"));
        Assert.Equal(ErrorCodes.Conflict, other.Code);
        Assert.Equal((true, false), (await Client.CancelInstanceAsync("a", "no stock"), await Client.CancelInstanceAsync("a")));
        Assert.Contains("no stock", (await EndAsync()).FailureDetails?.ErrorMessage);

        Task<bool> AddAsync(int amount) => Client.StartOrSignalAsync("flow", "a", "add", amount, input: 100);
    }

    [Fact]
    public async Task Instances_are_listed_and_counted_by_tag_time_and_time_waited()
    {
        await StartTaggedAsync("old", "eu=1");
        await Clock.AdvanceAsync(TimeSpan.FromHours(2));
        await StartTaggedAsync("new", "us");
        await Client.TerminateInstanceAsync(await StartAsync("ended"));
        var between = (await Client.GetInstanceAsync("old"))!.CreatedAt.AddHours(1);

        await AssertMatchesAsync("ended new old", new());
        await AssertMatchesAsync("old", new() { Tags = { ["region"] = "eu=1" } });
        await AssertMatchesAsync("new old", new() { Tags = { ["region"] = null } });
        await AssertMatchesAsync("", new() { Tags = { ["region"] = "us", ["plan"] = null } });
        await AssertMatchesAsync("ended new", new() { CreatedFrom = between });
        await AssertMatchesAsync("old", new() { CreatedTo = between });
        await AssertMatchesAsync("ended", new() { EndedFrom = between });
        await AssertMatchesAsync("", new() { EndedTo = between });
        await AssertMatchesAsync("old", new() { Waited = TimeSpan.FromHours(1) });

        Task StartTaggedAsync(string id, string region) => Client.ScheduleNewOrchestrationInstanceAsync(
            "flow", new StartOrchestrationOptions(id) { Tags = new Dictionary<string, string> { ["region"] = region } });

        async Task AssertMatchesAsync(string expected, InstanceFilter filter)
        {
            var ids = await Client.ListInstancesAsync(filter).Select(each => each.InstanceId).ToListAsync();
            Assert.Equal((expected, ids.Count), (string.Join(' ', ids.Order()), await Client.CountInstancesAsync(filter)));
        }
    }
}
