using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Core.Workflows;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Client.Contract;

public sealed class SubscriptionsContractTests(ContractCluster fixture) : ContractSuite(fixture)
{
    [Theory, BothTransports]
    public async Task Each_event_of_its_type_starts_an_instance_until_the_subscription_is_deleted(Transport transport)
    {
        var (cluster, subscription) = (Over(transport), new WorkflowSubscription(Name, "g", Name) { EventType = "placed", Version = "2" });
        await cluster.Topics.PublishAsync(Name, NewEvent.Of("placed", "", "before"));
        await cluster.WorkflowSubscriptions.PutAsync(subscription);
        await cluster.Topics.PublishAsync(Name, NewEvent.Of("other", "", 2));
        await cluster.Topics.PublishAsync(Name, NewEvent.Of("placed", "", new Order("tea", 3)));

        var started = await Eventually.GetAsync("the instance is started", () => FindAsync($"{Name}:g:3"));

        Assert.Equal((Name, "2", """{"item":"tea","total":3}"""), (started.Name, started.Version, started.Input));
        Assert.Single((await cluster.QueryAsync($"select id from _workflows where name = '{Name}'")).Rows);
        Assert.Contains(subscription, await cluster.WorkflowSubscriptions.ListAsync());
        Assert.True(await cluster.WorkflowSubscriptions.DeleteAsync(Name, "g"));
        Assert.False(await cluster.WorkflowSubscriptions.DeleteAsync(Name, "g"));
    }

    [Fact]
    public async Task A_subscription_does_only_what_its_owner_may_do_and_ends_with_its_topic()
    {
        var root = Over(Transport.Network);
        await root.Auth.AddUserAsync(Name, "pw");
        await root.Auth.AddRoleAsync(Name);
        await root.Auth.GrantRoleAsync(Name, Name);
        foreach (var key in new[] { $"+topics/{Name}", $"+groups/{Name}/g", $"+workflows/{Name}" })
        {
            await root.Auth.GrantPermissionAsync(Name, new RolePermission(PermittedAccess.ReadWrite, key));
        }

        await using var services = new ServiceCollection().AddLogging()
            .AddActorClusterClient($"{Fixture.Anonymous};User={Name};Password=pw").BuildServiceProvider();
        await services.GetRequiredService<IWorkflowSubscriptionsClient>().PutAsync(new(Name, "g", Name) { IdFromKey = true });
        await root.Topics.PublishAsync(Name, NewEvent.Of("", $"{Name}-1", 1));
        await Eventually.GetAsync("the first instance is started", () => FindAsync($"{Name}-1"));

        await root.Auth.RevokePermissionAsync(Name, $"+workflows/{Name}");
        await root.Topics.PublishAsync(Name, NewEvent.Of("", $"{Name}-2", 2));

        await Eventually.HoldsAsync(
            "it is a dead letter", () => Fixture.Node.Replica.View.Counts!.LastOffsetOf($"{Name}.g.dead").Value == 1);
        Assert.Null(await FindAsync($"{Name}-2"));
        await root.Topics.DeleteAsync(Name);
        await Eventually.HoldsAsync(
            "the subscription is gone", async () => (await root.WorkflowSubscriptions.ListAsync()).All(each => each.Topic != Name));
    }

    private async Task<WorkflowInfo?> FindAsync(string id) =>
        (await Fixture.Node.Replica.WorkflowService.AskAsync<WorkflowFound>(new WorkflowQuery(id, true), Consistency.Local, default))
            .Workflow;
}
