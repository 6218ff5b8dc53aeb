using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Sagas;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Testing.Faults;

/// <summary>Code with a bug that only a fault shows.</summary>
public sealed class FaultModeTests
{
    private static readonly NewEvent Placed = NewEvent.Of("placed", "k", 1);

    private int _charges;

    [Fact]
    public async Task A_failure_names_its_seed_and_faults_and_that_seed_alone_fails_the_same_way()
    {
        var found = await FindAsync("group g, event placed: run 1 succeeded, and was repeated", ChargeInHandlerAsync);
        Assert.StartsWith($"The test failed under seed {found.Seed}: ", found.Message);
        Assert.Contains($"FaultMode.RunSeedAsync({found.Seed}, test)", found.Message);

        _charges = 0;
        var again = await Assert.ThrowsAsync<SeedFailedException>(() => FaultMode.RunSeedAsync(found.Seed, ChargeInHandlerAsync));
        Assert.Equal(found.Message, again.Message);
    }

    [Fact]
    public async Task A_test_that_faults_cannot_reach_does_not_pass()
    {
        var noNode = await Assert.ThrowsAsync<InvalidOperationException>(() => FaultMode.RunAsync(_ => Task.CompletedTask));
        Assert.Contains("started no test node", noNode.Message);

        var noWork = await Assert.ThrowsAsync<InvalidOperationException>(() => FaultMode.RunSeedAsync(1, async _ =>
        {
            await using var host = await ActorClusterTestHost.StartAsync();
            await Task.WhenAll(Enumerable.Range(0, 20).Select(i => host.Cluster.Keys.PutAsync($"{i}", "the test's own write")));
        }));
        Assert.Contains("ran no handler", noWork.Message);
    }

    [Fact]
    public async Task A_failure_without_faults_says_so()
    {
        var found = await Assert.ThrowsAsync<SeedFailedException>(() => FaultMode.RunAsync(_ => throw new IOException("no disk")));
        Assert.Equal(1, found.Seed);
        Assert.Contains("No fault was injected", found.Message);
        Assert.IsType<IOException>(found.InnerException);
    }

    [Fact]
    [Long]
    public Task A_handler_of_a_receive_loop_gets_an_event_again() => FindAsync("group g, event placed: run 1 succeeded", async _ =>
    {
        await using var host = await ActorClusterTestHost.StartAsync();
        using var stop = new CancellationTokenSource();
        await host.Cluster.Topics.PublishAsync("t", Placed);
        var loop = host.Cluster.Topics.ReceiveAsync("t", "g").HandleAsync((_, _) => ChargeAsync(), cancellationToken: stop.Token);
        await Eventually.HoldsAsync("the event is done", async () => await host.Cluster.Topics.ListGroupsAsync("t") is [{ Lag: 0 }]);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loop);
        Assert.Equal(1, _charges);
    });

    [Fact]
    [Long]
    public async Task A_webhook_gets_an_event_again()
    {
        await using var service = await StartServiceAsync();
        await FindAsync("webhook of group g: run 1 succeeded", async _ =>
        {
            await using var host = await ActorClusterTestHost.StartAsync();
            await host.Cluster.Topics.ConfigureGroupAsync("t", "g", new() { Webhook = new(service.Urls.Single(), "whsec_c2VjcmV0") });
            await host.Cluster.Topics.PublishAsync("t", Placed);
            await host.Clock.SettleAsync();
            Assert.Equal(1, _charges);
        });
    }

    [Fact]
    [Long]
    public async Task A_step_in_JSON_calls_its_service_again()
    {
        await using var service = await StartServiceAsync();
        var order = $$"""{ "name": "order", "steps": [{ "name": "pay", "action": { "url": "{{service.Urls.Single()}}" } }] }""";
        await FindAsync("saga order, step pay: run 1 succeeded", async _ =>
        {
            await using var host = await ActorClusterTestHost.StartAsync();
            await host.Cluster.Sagas.WaitForEndAsync(await host.Cluster.Sagas.StartAsync(order));
            Assert.Equal(1, _charges);
        });
    }

    [Fact]
    [Long]
    public Task A_write_to_a_named_space_loses_its_response() => FindAsync("write 1 (/v1/topics/t/events)", async faults =>
    {
        await using var host = await ActorClusterTestHost.StartAsync();
        await host.Cluster.Spaces.CreateAsync("tenant");
        var topics = host.Cluster.InSpace("tenant").Topics;
        await faults.RetryAsync(() => topics.PublishAsync("t", Placed));
        Assert.Equal(1, await topics.ReadAsync("t").CountAsync());
    });

    [Fact]
    [Long]
    public Task An_activity_runs_again_also_in_an_applications_own_host() => FindAsync("activity Charge: run 1 succeeded", async _ =>
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterClient("n1:2379").AddWorkflows(tasks => tasks
            .AddOrchestratorFunc("pay", context => context.CallActivityAsync("Charge"))
            .AddActivityFunc("Charge", _ => (Task)ChargeAsync()));
        builder.Services.UseActorClusterTestNode();
        using var host = builder.Build();
        await host.StartAsync();
        await host.Services.GetRequiredService<DurableTaskClient>().ScheduleNewOrchestrationInstanceAsync("pay");
        await host.Services.GetRequiredService<ClusterTestClock>().SettleAsync();
        await host.StopAsync();
        Assert.Equal(1, _charges);
    });

    [Fact]
    [Long]
    public Task A_saga_step_runs_again() => FindAsync("saga order, step pay: run 1 succeeded", async _ =>
    {
        await RunSagaAsync(_ => ChargeAsync());
        Assert.Equal(1, _charges);
    });

    [Fact]
    [Long]
    public Task A_step_that_takes_a_lost_response_for_a_refusal_is_not_saved_by_a_repeat() => FindAsync("lost the response", async _ =>
    {
        var saga = await RunSagaAsync(async cluster =>
        {
            try
            {
                await cluster.Keys.PutAsync("paid", "yes");
                return "{}";
            }
            catch (ActorClusterException failure)
            {
                throw new SagaStepFailedException("not paid", failure);
            }
        });
        Assert.Equal(SagaStatus.Completed, saga.Status);
    });

    [Fact]
    [Long]
    public Task A_retried_publish_without_a_message_ID_is_stored_twice() => FindAsync("write 1 (/v1/topics/t/events)", async faults =>
    {
        await using var host = await ActorClusterTestHost.StartAsync();
        await faults.RetryAsync(() => host.Cluster.Topics.PublishAsync("t", Placed));
        Assert.Equal(1, await host.Cluster.Topics.ReadAsync("t").CountAsync());
    });

    [Fact]
    [Long]
    public Task A_retried_start_without_an_ID_starts_two_workflows() => FindAsync("StartInstance), and got", async faults =>
    {
        await using var host = await ActorClusterTestHost.StartAsync(services => services.AddWorkflowClient());
        var workflows = host.Services.GetRequiredService<DurableTaskClient>();
        await faults.RetryAsync(() => workflows.ScheduleNewOrchestrationInstanceAsync("pay"));
        Assert.Equal(1, await workflows.GetAllInstancesAsync().CountAsync());
    });

    [Fact]
    [Long]
    public Task An_activity_that_reports_an_unknown_outcome_gets_through_when_its_workflow_calls_it_again() => FaultMode.RunAsync(
        async _ =>
        {
            IActorCluster cluster = null!;
            await using var host = await ActorClusterTestHost.StartAsync(services => services.AddWorkflows(tasks => tasks
                .AddOrchestratorFunc("save", async context =>
                    await context.CallActivityAsync<bool>("TrySave") || await context.CallActivityAsync<bool>("TrySave"))
                .AddActivityFunc("TrySave", _ => cluster.Keys.PutAsync("k", "1").ContinueWith(put => put.Exception is null))));
            cluster = host.Cluster;
            var workflows = host.Services.GetRequiredService<DurableTaskClient>();
            var id = await workflows.ScheduleNewOrchestrationInstanceAsync("save");
            Assert.True((await workflows.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true)).ReadOutputAs<bool>());
        },
        seeds: 8);

    private static async Task<Saga> RunSagaAsync(Func<IActorCluster, Task<string>> pay)
    {
        IActorCluster cluster = null!;
        var order = SagaDefinition.Named("order").Step("pay", (_, _) => pay(cluster));
        await using var host = await ActorClusterTestHost.StartAsync(services => services.AddActorCluster(node => node.AddSaga(order)));
        cluster = host.Cluster;
        return await cluster.Sagas.WaitForEndAsync(await cluster.Sagas.StartAsync("order"));
    }

    private async Task<WebApplication> StartServiceAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var service = builder.Build();
        service.MapPost("/", async _ => await ChargeAsync());
        await service.StartAsync();
        return service;
    }

    private async Task<SeedFailedException> FindAsync(string fault, Func<FaultMode, Task> test)
    {
        var found = await Assert.ThrowsAsync<SeedFailedException>(() => FaultMode.RunAsync(faults =>
        {
            _charges = 0;
            return test(faults);
        }));
        Assert.True(found.InnerException is Xunit.Sdk.EqualException && found.Message.Contains(fault), found.ToString());
        return found;
    }

    private async Task ChargeInHandlerAsync(FaultMode faults)
    {
        await using var host = await ActorClusterTestHost.StartAsync(services => ScriptedHandler.Add(services, (_, _) => ChargeAsync()));
        await host.Cluster.Topics.PublishAsync("t", Placed);
        await host.Clock.SettleAsync();
        Assert.Equal(1, _charges);
    }

    private Task<string> ChargeAsync() => Task.FromResult($"{Interlocked.Increment(ref _charges)}");
}
