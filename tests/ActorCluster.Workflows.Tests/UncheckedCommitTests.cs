using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>What the defaults of release 0.10 change in a workflow's commits. An instance keeps the defaults that it began with.</summary>
public sealed class UncheckedCommitTests : Deployments
{
    [Theory]
    [InlineData("commit")]
    [InlineData("activity")]
    [InlineData("child")]
    public async Task A_plain_publish_to_an_aggregate_is_refused_unless_the_instance_began_earlier(string way)
    {
        using (var earlier = await StartServiceAsync(BeginsWith.Defaults0))
        {
            await Client.ScheduleNewOrchestrationInstanceAsync("flow", way, new StartOrchestrationOptions("earlier"));
            await Client.WaitForInstanceStartAsync("earlier");
            await earlier.StopAsync();
        }

        using var later = await StartServiceAsync(BeginsWith.Defaults10);
        await Client.ScheduleNewOrchestrationInstanceAsync("flow", way, new StartOrchestrationOptions("later"));
        await Task.WhenAll(Client.RaiseEventAsync("earlier", "go", true), Client.RaiseEventAsync("later", "go", true));

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await EndAsync("earlier")).RuntimeStatus);
        Assert.Contains("context.UpdateAsync<Shelf>", (await EndAsync("later")).FailureDetails?.ErrorMessage);
        Assert.Equal(["earlier"], await Cluster.Topics.ReadAsync("shelves").Select(each => each.Key).ToListAsync());
    }

    [Fact]
    public async Task A_decision_refuses_a_plain_publish_even_with_the_earliest_defaults()
    {
        using var service = await StartServiceAsync(BeginsWith.Defaults0);

        await Client.ScheduleNewOrchestrationInstanceAsync("flow", "decision", new StartOrchestrationOptions("earlier"));
        await Client.RaiseEventAsync("earlier", "go", true);

        Assert.Contains("context.UpdateAsync<Shelf>", (await EndAsync("earlier")).FailureDetails?.ErrorMessage);
        Assert.Null(await Cluster.Topics.GetAsync("shelves"));
    }

    [Theory]
    [InlineData(BeginsWith.Defaults0, 1)]
    [InlineData(BeginsWith.Defaults10, 2)]
    public async Task Two_tenants_instances_of_one_ID_derive_different_message_IDs_with_the_new_defaults(BeginsWith defaults, int ids)
    {
        string[] tenants = ["fee-a", "fee-b"];
        foreach (var tenant in tenants)
        {
            await Cluster.Spaces.CreateAsync(tenant);
            await Cluster.InSpace(tenant).CommitAsync(new AtomicCommit().StartWorkflow("fee", id: "january"));
        }

        using var service = await StartServiceAsync(defaults, spaces: "fee-*");

        var fees = await Task.WhenAll(tenants.Select(tenant =>
            Cluster.InSpace(tenant).Topics.SubscribeAsync("shelves").FirstAsync().AsTask()));
        Assert.Equal(ids, fees.Select(fee => fee.MessageId).OfType<string>().Distinct().Count());
    }

    private static async Task PublishAsync(TaskOrchestrationContext context, string way)
    {
        await context.WaitForExternalEvent<bool>("go");
        var id = context.InstanceId;
        var commit = new AtomicCommit().Publish(id, new Filled(1));
        await (way switch
        {
            "commit" => context.CommitAsync(commit),
            "decision" => context.CommitAsync("fill", decided => Task.FromResult(decided.Publish(id, new Filled(1)).Count)),
            "child" => context.CallSubOrchestratorAsync("child", context.InstanceId),
            _ => context.CallActivityAsync("publish", new Filled(1)),
        });
    }

    private async Task<IHost> StartServiceAsync(BeginsWith defaults, string? spaces = null)
    {
        IHost host = null!;
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddClusterApi(_ => Node.CreateClient());
        builder.Services.CopyMessages();
        var worker = builder.Services.AddService("shelves", defaults).AddAggregate<Shelf>().AddWorkflows(tasks => tasks
            .AddOrchestratorFunc<string>("flow", PublishAsync)
            .AddOrchestratorFunc<string>("child", (context, key) => context.CommitAsync(new AtomicCommit().Publish(key, new Filled(1))))
            .AddOrchestratorFunc("fee", context => context.UpdateAsync<Shelf>("fees", _ => [new Filled(49)]))
            .AddActivityFunc<Filled, long>("publish", (context, filled) =>
                host.Services.GetRequiredService<ITopicsClient>().PublishAsync(context.InstanceId, filled)));
        if (spaces is not null)
        {
            worker.InSpaces(spaces);
        }

        host = builder.Build();
        await Task.Run(() => host.StartAsync());
        return host;
    }
}
