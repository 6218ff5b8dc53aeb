using ActorCluster.Client;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Access;
using ActorCluster.Workflows;
using Grpc.Core;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Workflows;

/// <summary><c>AddWorkflows</c> over the network.</summary>
[Long]
public sealed class RegistrationTests
{
    [Fact]
    public async Task A_worker_and_a_waiting_client_move_on_when_their_node_dies()
    {
        await using var cluster = await LocalCluster.StartAsync(restart: false);
        var leader = await cluster.LeaderAsync();
        var endpoints = string.Join(',', cluster.Nodes.OrderBy(node => node != leader).Select(node => node.Client));
        using var host = await StartAsync(new() { Endpoints = endpoints, RetryFor = ServedNode.Patience });
        var client = host.Services.GetRequiredService<DurableTaskClient>();
        var id = await client.ScheduleNewOrchestrationInstanceAsync("store", "a/1");
        var output = client.OutputOfAsync<string>(id);
        await client.WaitForInstanceStartAsync(id);

        await LocalCluster.KillAsync(leader);

        await client.ReachesAsync(id, OrchestrationRuntimeStatus.Running);
        await client.RaiseEventAsync(id, "value", "v");
        Assert.Equal("stored", await output);
        await host.StopAsync();
    }

    [Fact]
    public async Task The_worker_uses_the_clients_TLS_and_user_and_commits_only_what_that_user_may_write()
    {
        using var authority = new TestAuthority();
        authority.Issue("n1");
        await using var node = await ServedNode.AloneAsync($"actorcluster.tls.clients {{ {authority.Hocon} }}");
        await node.Node.AddUserAsync("worker", TestUsers.Permission("readwrite +workflows/*"), TestUsers.Permission("write a/*"));
        await node.Node.AddUserAsync("guest");
        await node.Node.EnableAuthAsync();
        using var host = await StartAsync(OptionsOf("worker"));
        using var guest = await StartAsync(OptionsOf("guest"));
        var client = host.Services.GetRequiredService<DurableTaskClient>();

        Assert.Equal("stored", await client.OutputOfAsync<string>(await BeginAsync("a/1")));
        await BeginAsync("b/1");
        await Eventually.HoldsAsync("the denied commit waits", () => node.Node.Replica.WorkflowHealth.CountOf(WaitProblem.Retrying) == 1);

        var refusal = await Assert.ThrowsAsync<RpcException>(
            () => guest.Services.GetRequiredService<DurableTaskClient>().ScheduleNewOrchestrationInstanceAsync("store", "a/2"));
        Assert.Equal(StatusCode.PermissionDenied, refusal.StatusCode);
        await Task.WhenAll(host.StopAsync(), guest.StopAsync());

        async Task<string> BeginAsync(string key)
        {
            var id = await client.ScheduleNewOrchestrationInstanceAsync("store", key);
            await client.RaiseEventAsync(id, "value", "v");
            return id;
        }

        ActorClusterClientOptions OptionsOf(string user) =>
            new() { Endpoints = node.Client, CaFile = authority.CaFile, User = user, Password = TestUsers.Password };
    }

    [Fact]
    public async Task A_call_that_reaches_no_node_names_the_endpoint()
    {
        var endpoint = $"127.0.0.1:{Server.Nodes.FreePorts.Take(1).Single()}";
        using var host = await StartAsync(new() { Endpoints = endpoint, RetryFor = TimeSpan.Zero });

        var failure = await Assert.ThrowsAsync<RpcException>(
            () => host.Services.GetRequiredService<DurableTaskClient>().GetInstanceAsync("a"));

        Assert.Equal(StatusCode.Unavailable, failure.StatusCode);
        Assert.Contains(endpoint, failure.Status.Detail);
        await host.StopAsync();
    }

    [Fact]
    public async Task Concurrent_calls_keep_their_own_results_failures_and_cancellations()
    {
        await using var node = await ServedNode.AloneAsync();
        using var host = await StartAsync(new() { Endpoints = node.Client });
        var client = host.Services.GetRequiredService<DurableTaskClient>();

        await Task.WhenAll(Enumerable.Range(0, 50).Select(number => RunAsync($"w{number}")));

        await host.StopAsync();

        async Task RunAsync(string id)
        {
            Assert.Equal(StatusCode.NotFound, await StatusOfAsync(client.WaitForInstanceStartAsync(id)));
            await client.ScheduleNewOrchestrationInstanceAsync("store", id, new StartOrchestrationOptions(id));
            using var impatience = new CancellationTokenSource();
            var canceled = client.WaitForInstanceCompletionAsync(id, impatience.Token);
            var ended = client.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true);
            var taken = await Record.ExceptionAsync(
                () => client.ScheduleNewOrchestrationInstanceAsync("store", "", new StartOrchestrationOptions(id)));
            Assert.Contains($"'{id}' exists already", taken.Message);
            await impatience.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);
            await client.RaiseEventAsync(id, "value", "v");
            Assert.Equal((id, "stored"), ((await ended).ReadInputAs<string>(), (await ended).ReadOutputAs<string>()));
        }
    }

    [Fact]
    public async Task An_oversized_start_names_the_limit_and_a_wait_ends_with_its_host()
    {
        await using var node = await ServedNode.AloneAsync();
        using var host = await StartAsync(new() { Endpoints = node.Client });
        var client = host.Services.GetRequiredService<DurableTaskClient>();
        var wait = client.WaitForInstanceCompletionAsync(await client.ScheduleNewOrchestrationInstanceAsync("store", "a"));

        var refusal = await Assert.ThrowsAsync<RpcException>(
            () => client.ScheduleNewOrchestrationInstanceAsync("store", new string('x', 8 << 20)));
        await host.StopAsync();
        host.Dispose();

        Assert.Equal(StatusCode.ResourceExhausted, refusal.StatusCode);
        Assert.Contains("max-bytes", refusal.Status.Detail);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => wait.WaitAsync(ServedNode.Patience));
    }

    private static async Task<StatusCode> StatusOfAsync(Task call) => (await Assert.ThrowsAsync<RpcException>(() => call)).StatusCode;

    private static async Task<IHost> StartAsync(ActorClusterClientOptions options)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterService("shop");
        builder.Services.AddActorClusterClient(options)
            .AddWorkflows(tasks => tasks.AddOrchestratorFunc<string, string>("store", StoreAsync));
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private static async Task<string> StoreAsync(TaskOrchestrationContext context, string key)
    {
        await context.CommitAsync(new AtomicCommit().PutValue(key, await context.WaitForExternalEvent<string>("value")));
        return "stored";
    }
}
