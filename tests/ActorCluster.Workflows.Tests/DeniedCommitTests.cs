using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Hosting;
using ActorCluster.Tests.Harness;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class DeniedCommitTests
{
    private static readonly RolePermission Receipts = new(PermittedAccess.ReadWrite, "+topics/receipts");

    [Theory]
    [InlineData("commit")]
    [InlineData("decision")]
    public async Task A_charged_order_is_paid_when_a_missing_permission_is_back(string way)
    {
        await using var cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory().FullName, [new("n1")], "");
        await using var listener = await ClientListener.StartAsync(cluster.Nodes[0]);
        var address = $"{cluster.Nodes[0].Settings.Self.Client}";
        await AddUsersAsync(address);
        using var root = new ActorClusterClient(new ActorClusterClientOptions { Endpoints = address, User = "root", Password = "pw" });
        var log = new RecordedLog();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<ILoggerProvider>(log).AddActorClusterClient($"Endpoints={address};User=shop;Password=pw");
        builder.Services.AddActorClusterService("shop")
            .CopyMessages()
            .AddWorkflows(tasks => tasks.AddOrchestratorFunc("flow", context => way switch
            {
                "commit" => context.CommitAsync(Pay(new())),
                _ => context.CommitAsync("pay", commit => Task.FromResult(Pay(commit)) as Task),
            }));
        using var service = builder.Build();
        await service.StartAsync();
        var client = service.Services.GetRequiredService<DurableTaskClient>();

        var id = await client.ScheduleNewOrchestrationInstanceAsync("flow");
        await log.WaitForAsync($"of workflow instance {id} has failed");
        await Eventually.HoldsAsync(
            "it is a problem", () => cluster.Nodes[0].Replica.WorkflowHealth.CountOf(WaitProblem.Retrying) == 1);
        await root.Auth.GrantPermissionAsync("shop", Receipts);

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await client.WaitForInstanceCompletionAsync(id)).RuntimeStatus);
        Assert.Equal(1, (await root.Topics.GetAsync("receipts"))?.LastOffset);
        await service.StopAsync();

        static AtomicCommit Pay(AtomicCommit commit) => commit.Publish("1", new Paid());
    }

    [Fact]
    public async Task A_denied_commit_throws_in_an_instance_with_the_earliest_defaults()
    {
        await using var cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory().FullName, [new("n1")], "");
        await using var listener = await ClientListener.StartAsync(cluster.Nodes[0]);
        var address = $"{cluster.Nodes[0].Settings.Self.Client}";
        await AddUsersAsync(address);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterClient($"Endpoints={address};User=shop;Password=pw").AddService("shop", BeginsWith.Defaults0);
        builder.Services.AddWorkflows(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            var failure = await Record.ExceptionAsync(() => context.CommitAsync(new AtomicCommit().Publish("1", new Paid())));
            return ((ActorClusterException)failure).Code;
        }));
        using var service = builder.Build();
        await service.StartAsync();
        var client = service.Services.GetRequiredService<DurableTaskClient>();

        var id = await client.ScheduleNewOrchestrationInstanceAsync("flow");

        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var ended = await client.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true, timeout.Token);
        Assert.Equal(ErrorCodes.PermissionDenied, ended.ReadOutputAs<string>());
        await service.StopAsync();
    }

    [Fact]
    public async Task A_worker_cannot_wait_for_a_stream_that_its_user_may_not_read()
    {
        await using var cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory().FullName, [new("n1")], "");
        await using var listener = await ClientListener.StartAsync(cluster.Nodes[0]);
        var address = $"{cluster.Nodes[0].Settings.Self.Client}";
        await AddUsersAsync(address);
        var options = new TaskOptions { Tags = new Dictionary<string, string> { ["actorcluster.stream"] = "1" } };
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterClient($"Endpoints={address};User=shop;Password=pw").AddActorClusterService("shop");
        builder.Services.AddWorkflows(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            var failure = await Record.ExceptionAsync(() => context.CallActivityAsync("actorcluster.wait:receipts", "1", options));
            return ((TaskFailedException)failure).FailureDetails.ErrorType;
        }));
        using var service = builder.Build();
        await service.StartAsync();
        var client = service.Services.GetRequiredService<DurableTaskClient>();

        var id = await client.ScheduleNewOrchestrationInstanceAsync("flow");

        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var ended = await client.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true, timeout.Token);
        Assert.Equal(ErrorCodes.PermissionDenied, ended.ReadOutputAs<string>());
        await service.StopAsync();
    }

    [Fact]
    public async Task A_user_who_may_only_read_a_workflow_neither_starts_signals_nor_cancels_it_in_a_commit()
    {
        await using var cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory().FullName, [new("n1")], "");
        await using var listener = await ClientListener.StartAsync(cluster.Nodes[0]);
        var address = $"{cluster.Nodes[0].Settings.Self.Client}";
        await AddUsersAsync(address);
        using var root = new ActorClusterClient(new ActorClusterClientOptions { Endpoints = address, User = "root", Password = "pw" });
        using var shop = new ActorClusterClient(new ActorClusterClientOptions { Endpoints = address, User = "shop", Password = "pw" });
        await root.CommitAsync(new AtomicCommit().StartWorkflow("flow", id: "a"));
        await root.Auth.GrantPermissionAsync("shop", RolePermission.ForPrefix(PermittedAccess.Read, "+workflows/"));
        AtomicCommit[] commits =
            [new AtomicCommit().StartWorkflow("flow"), new AtomicCommit().RaiseEvent("a", "go"), new AtomicCommit().CancelWorkflow("a")];

        await Assert.AllAsync(commits, async commit => Assert.Equal(
            ErrorCodes.PermissionDenied, (await Assert.ThrowsAsync<ActorClusterException>(() => shop.CommitAsync(commit))).Code));
    }

    private static async Task AddUsersAsync(string address)
    {
        using var open = new ActorClusterClient(address);
        await open.Auth.AddUserAsync("root", "pw");
        await open.Auth.AddUserAsync("shop", "pw");
        await open.Auth.AddRoleAsync("shop");
        await open.Auth.GrantRoleAsync("shop", "shop");
        await open.Auth.GrantPermissionAsync("shop", RolePermission.ForPrefix(PermittedAccess.ReadWrite, "+workflows/"));
        await open.Auth.EnableAsync();
    }

    [Topic("receipts")]
    private sealed record Paid;
}
