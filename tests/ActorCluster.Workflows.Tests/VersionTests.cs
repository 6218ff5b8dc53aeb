using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Replay;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Entities;
using Microsoft.DurableTask.Worker;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class VersionTests : Deployments
{
    [Fact]
    public async Task Every_way_to_start_uses_the_current_version()
    {
        var folder = Directory.CreateTempSubdirectory();
        var connection = $"Data Source={Path.Combine(folder.FullName, "shop.db")};Pooling=false";
        await using (var empty = new Shop(new DbContextOptionsBuilder<Shop>().UseSqlite(connection).Options))
        {
            await empty.Database.EnsureCreatedAsync();
        }

        await StartAsync("before any worker");
        await Client.TerminateInstanceAsync(await StartAsync("restart", version: "1.0"));
        var app = await DeployAsync(
            tasks => tasks
                .AddEntity<Starter>(nameof(Starter))
                .AddOrchestratorFunc("parent", context => context.CallSubOrchestratorAsync("flow"))
                .AddOrchestratorFunc("flow", context =>
                    context.CallActivityAsync("step", context.CompareVersionTo("2.0") >= 0 ? "checked" : context.InstanceId)),
            worker =>
            {
                worker.UseVersioning(new() { Version = "10.0" });
                worker.Services.AddDbContext<Shop>(options => options.UseSqlite(connection)).AddOutbox<Shop>();
                worker.Services.AddConsumer<Handler>("handled", "g");
            });
        await Cluster.WorkflowSubscriptions.PutAsync(new(Topic: "subscribed", Group: "g", Workflow: "flow"));
        await Cluster.Schedules.PutAsync("schedule", new(ScheduleTarget.Workflow("flow")) { Cron = "@yearly" });
        var overHttp = new ApiRequest(HttpMethod.Post, "/v1/workflows", Encoding.UTF8.GetBytes("""{"name": "flow"}"""));

        Task[] starts =
        [
            StartAsync(),
            Client.StartOrSignalAsync("flow", "signaled", "go"),
            Client.RestartAsync("restart"),
            Client.ScheduleNewOrchestrationInstanceAsync("parent"),
            Client.Entities.SignalEntityAsync(new(nameof(Starter), "1"), nameof(Starter.Start)),
            ((ActorClusterClient)Cluster).Calls.SendAsync(overHttp, Repetition.OnlyIfNotDone, default),
            Cluster.CommitAsync(new AtomicCommit().StartWorkflow("flow")),
            Cluster.Topics.PublishAsync("handled", NewEvent.Of("", "k", 1)),
            Cluster.Topics.PublishAsync("subscribed", NewEvent.Of("", "k", 1)),
            Cluster.Schedules.TriggerAsync("schedule"),
            StartFromOutboxAsync(app.Services),
        ];

        await Task.WhenAll(starts);
        await Eventually.HoldsAsync("all have run", () => Done.Count > starts.Length);
        Assert.Equal(Enumerable.Repeat("checked", starts.Length + 1), Done);
        await app.StopAsync();
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_replay_notices_an_input_whose_member_was_renamed()
    {
        await DeployAsync(Pay<Stay>);
        await Client.WaitForInstanceStartAsync(await Client.ScheduleNewOrchestrationInstanceAsync("flow", new Stay("ann", 80)));
        var history = await Cluster.ExportWorkflowHistoriesAsync().SingleAsync();

        Assert.Equal(1, await WorkflowReplay.VerifyAsync(history, Pay<ExtendedStay>));
        var failure = await Assert.ThrowsAsync<WorkflowReplayException>(() => WorkflowReplay.VerifyAsync(history, Pay<RenamedStay>));
        Assert.Contains("RenamedStay.Total is missing", failure.Message);

        static void Pay<T>(DurableTaskRegistry tasks) =>
            tasks.AddOrchestratorFunc<T, bool>("flow", (context, _) => context.WaitForExternalEvent<bool>("checkout"));
    }

    private static async Task StartFromOutboxAsync(IServiceProvider services)
    {
        using var scope = services.CreateScope();
        var db = scope.ServiceProvider.GetRequiredService<Shop>();
        services.GetRequiredService<Outbox<Shop>>().StartWorkflow(db, "flow");
        await db.SaveChangesAsync();
    }

    private sealed record Stay(string Guest, int Price);

    private sealed record ExtendedStay(string Guest, int Price, int Nights);

    private sealed record RenamedStay(string Guest, int Total);

    private sealed class Starter : TaskEntity<int>
    {
        public void Start() => Context.ScheduleNewOrchestration("flow");
    }

    private sealed class Handler : ITopicHandler<int>
    {
        public Task HandleAsync(TopicEvent<int> received, CancellationToken cancellationToken)
        {
            received.Commit.StartWorkflow("flow");
            return Task.CompletedTask;
        }
    }

    private sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables();
    }
}
