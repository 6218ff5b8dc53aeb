using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using ActorCluster.Services;
using ActorCluster.Workflows;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Services;

public sealed class InstanceReportTests : ServiceHosts
{
    private ServiceBoard Board => Node.Node.Replica.ServiceBoard;

    [Fact]
    public async Task A_refused_worker_is_reported_with_its_permission_and_a_probe_is_no_denial()
    {
        using var own = Node.Node.CreateClient();
        await own.Auth.AddUserAsync("root", "secret");
        await own.Auth.AddUserAsync("shop", "secret");
        await own.Auth.AddRoleAsync("shop");
        await own.Auth.GrantRoleAsync("shop", "shop");
        await own.Auth.EnableAsync();
        Login = "User=shop;Password=secret";
        var probed = await StartAsync(name: null, _ => { });
        Assert.Equal(HealthStatus.Healthy, (await HealthOfAsync(probed, "actorcluster")).Status);
        Assert.DoesNotContain(await Node.Node.Replica.AuditAsync(), record => $"{record}".Contains("needs read permission"));

        var host = await StartAsync("orders", services => services.AddWorkflows(tasks => tasks.AddActivityFunc("a", _ => 1)));

        await Log.WaitForAsync("shop needs readwrite permission for the prefix '+workflows/'");
        Assert.Equal(HealthStatus.Degraded, (await HealthOfAsync(host, WorkflowServices.HealthCheck)).Status);
        var instance = (await WaitForServiceAsync("orders", service => service.Instances is [{ State: "failing" }])).Instances[0];
        var warning = $"instance {instance.Id} of service 'orders' is failing: its worker 'workflows' lacks a permission";
        Assert.Contains(warning, Node.Node.Replica.Status().Warnings);

        await own.Auth.GrantPermissionAsync("shop", RolePermission.ForPrefix(PermittedAccess.ReadWrite, "+workflows/"));
        await WaitForServiceAsync("orders", service => service is { State: "working", Warnings: [] });
        await WaitForHealthAsync(host, ActorClusterServiceDeclaration.HealthCheck, HealthStatus.Healthy);
    }

    [Fact]
    public async Task An_instance_of_a_named_space_reports_a_lost_permission_and_leaves_with_its_space()
    {
        using var own = Node.Node.CreateClient();
        var all = RolePermission.ForPrefix(PermittedAccess.ReadWrite, "+spaces/acme/");
        await own.Spaces.CreateAsync("acme");
        await own.Auth.AddUserAsync("root", "secret");
        await own.Auth.AddUserAsync("shop", "secret");
        await own.Auth.AddRoleAsync("shop");
        await own.Auth.GrantRoleAsync("shop", "shop");
        await own.Auth.GrantPermissionAsync("shop", all);
        await own.Auth.EnableAsync();
        Login = "User=shop;Password=secret;Space=acme";
        await StartAsync("orders", services => services.AddWorkflows(tasks => tasks.AddActivityFunc("a", _ => 1)));
        await WaitForServiceAsync("orders", service => service is { Space: "acme", State: "working" });

        await own.Auth.RevokePermissionAsync("shop", all.Key, all.End);
        await WaitForServiceAsync("orders", service => service.Instances is [{ Parts: [{ Cause: "permission" }] }]);

        await own.Spaces.DeleteAsync("acme");

        // On a busy machine, an earlier report may have timed out with the same line in the log.
        await Eventually.HoldsAsync("the service leaves", () => Board.All is []);
        await Log.WaitForAsync("has not taken the report of service orders");
        Assert.Empty(Board.All);
    }

    [Fact]
    public async Task Routine_reports_and_claims_write_nothing()
    {
        await StartAsync("orders", services => services.AddWorkflows(tasks => tasks.AddActivityFunc("a", _ => 1)));
        await Eventually.HoldsAsync("the service is registered", () => Board.IsRegistered(new("default", "orders")));
        var before = Node.Node.Replica.View.Machine.Applied.Index;

        for (var reports = 0; reports < 3; reports++)
        {
            Board.Pass(5000);
            await Eventually.HoldsAsync("a report has come", () => Board.All.Single().Instances.Single().AgeMs < 5000);
        }

        Assert.Equal(before, Node.Node.Replica.View.Machine.Applied.Index);
    }

    /// <summary>The worker keeps its stream open and makes no calls, as a frozen process does.</summary>
    [Fact]
    public async Task A_silent_instance_loses_its_activity_and_a_living_one_keeps_its_own()
    {
        var flows = await StartAsync("flows", services => services.AddWorkflows(tasks =>
            tasks.AddOrchestratorFunc("pay", context => context.CallActivityAsync<string>("charge"))));
        var workflows = flows.Services.GetRequiredService<DurableTaskClient>();
        using var channel = GrpcChannel.ForAddress($"http://{Node.Node.Settings.Self.Client}");
        var identity = JsonSerializer.Serialize(new WorkerIdentity(new("orders"), "frozen", 10, 30_000), JsonSerializerOptions.Web);
        using var frozen = new P.TaskHubSidecarService.TaskHubSidecarServiceClient(channel).GetWorkItems(
            new() { WorkItemFilters = new() { Activities = { new P.ActivityFilter { Name = "charge" } } } },
            [new(WorkerProtocol.ServiceHeader, identity)]);
        var id = await workflows.ScheduleNewOrchestrationInstanceAsync("pay");
        await frozen.ResponseStream.ReadAllAsync().FirstAsync(item => item.ActivityRequest is not null);
        TaskCompletionSource<string> charged = new();
        var attempts = 0;
        await StartAsync("orders", services => services.AddWorkflows(tasks => tasks.AddActivityFunc("charge", _ =>
        {
            Interlocked.Increment(ref attempts);
            return charged.Task;
        })));

        for (var seconds = 0; seconds < 40; seconds += 20)
        {
            Board.Pass(20_000);
            await Eventually.HoldsAsync("the other instances have reported", () =>
                Board.All.Count(service => service.Instances is [{ AgeMs: < 5000 }]) == 2);
        }

        await Eventually.HoldsAsync("the activity has moved", () => attempts == 1);
        charged.SetResult("paid");
        Assert.Equal("paid", (await workflows.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true)).ReadOutputAs<string>());
        Assert.Equal(1, attempts);
    }

    [Fact]
    public async Task Handlers_stop_after_the_last_request()
    {
        List<string> steps = [];
        TaskCompletionSource handling = new();
        IHost host = null!;
        host = await StartAsync("orders", services => services
            .AddSingleton<Func<CancellationToken, Task>>(async stop =>
            {
                handling.SetResult();
                await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                steps.Add("handler");
            })
            .AddConsumer<Handler>("placed", "orders", consumer => consumer.StopTimeout = TimeSpan.Zero)
            .AddHostedService(_ => new WebServer(async () =>
            {
                if ((await HealthOfAsync(host, "actorcluster-service")).Status == HealthStatus.Unhealthy)
                {
                    steps.Add("unready");
                }

                steps.Add("request");
            })));
        await Cluster.Topics.PublishAsync("placed", NewEvent.Of("Placed", "1", 1));
        await handling.Task;

        await host.StopAsync();

        Assert.Equal("unready, request, handler", string.Join(", ", steps));
        Assert.All(Board.All, service => Assert.Empty(service.Instances));
    }

    private sealed class Handler(Func<CancellationToken, Task> handle) : ITopicHandler<int>
    {
        public Task HandleAsync(TopicEvent<int> received, CancellationToken cancellationToken) => handle(cancellationToken);
    }
}
