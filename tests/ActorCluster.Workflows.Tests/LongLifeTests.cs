using System.Collections.Concurrent;
using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>An entity lives for years. It ends and returns, its messages come late, and its code changes.</summary>
public sealed class LongLifeTests
{
    private static readonly WorkflowSignal<int> Paid = new("paid");
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly AsyncLocal<string?> User = new();

    [Theory]
    [InlineData(BeginsWith.Today, null, 11)]
    [InlineData(BeginsWith.Today, "1.0", 0)]
    [InlineData(BeginsWith.Defaults10, null, 0)]
    public async Task A_new_step_reaches_an_old_instance_when_it_continues_as_new(BeginsWith defaults, string? named, int months)
    {
        ConcurrentQueue<int> taxed = [];
        await using var host = await ActorClusterTestHost.StartAsync(services => services.AddService("desks", defaults)
            .AddWorkflows(tasks => tasks.AddActivityFunc<int>("tax", (_, month) => taxed.Enqueue(month))
                .AddOrchestratorFunc<int>("flow", async (context, month) =>
                {
                    await context.CreateTimer(30 * Day, default);
                    await (context.CompareVersionTo("2.0") >= 0 ? context.CallActivityAsync("tax", month) : Task.CompletedTask);
                    context.ContinueAsNew(new ContinueAsNewOptions { NewInput = month + 1, NewVersion = named });
                }))
            .UseVersioning(new() { Version = "2.0" }));
        await host.Cluster.CommitAsync(new AtomicCommit().StartWorkflow("flow", 1, "old", version: "1.0"));

        await host.Clock.AdvanceAsync(365 * Day);

        Assert.Equal(Enumerable.Range(2, months), taxed);
    }

    [Fact]
    public async Task A_canceled_customer_subscribes_again_under_the_same_id()
    {
        await using var host = await StartAsync(BeginsWith.Defaults10);
        var subscribe = new AtomicCommit().Workflow<Renewal>().StartAnew(30, "acme");
        await host.Cluster.CommitAsync(subscribe);
        await host.Clock.SettleAsync();
        var running = await Assert.ThrowsAsync<ActorClusterException>(() => host.Cluster.CommitAsync(subscribe));
        Assert.Equal(ErrorCodes.Conflict, running.Code);
        Assert.Contains("exists already, and is running", running.Message);
        await host.Cluster.CommitAsync(new AtomicCommit().CancelWorkflow("acme"));
        await host.Clock.SettleAsync();

        var plain = new AtomicCommit().Workflow<Renewal>().Start(30, "acme");
        await Assert.ThrowsAsync<ActorClusterException>(() => host.Cluster.CommitAsync(plain));
        await host.Cluster.CommitAsync(subscribe);

        await host.Clock.SettleAsync();
        Assert.Equal(OrchestrationRuntimeStatus.Running, await StatusAsync(host, "acme"));
    }

    [Fact]
    public async Task A_repeated_commit_does_not_start_its_ended_instance_anew()
    {
        await using var host = await StartAsync(BeginsWith.Today);
        var subscribe = new AtomicCommit().Workflow<Renewal>().StartAnew(1, "acme")
            .Publish("desks", NewEvent.Of("subscribed", "acme", 1) with { MessageId = "once" });
        await host.Cluster.CommitAsync(subscribe);
        Assert.True((await host.Cluster.CommitAsync(subscribe)).IsRepeat);
        await host.Cluster.CommitAsync(new AtomicCommit().RaiseEvent("acme", Paid, 30));
        await host.Clock.SettleAsync();

        Assert.True((await host.Cluster.CommitAsync(subscribe)).IsRepeat);

        Assert.Equal(OrchestrationRuntimeStatus.Completed, await StatusAsync(host, "acme"));
    }

    [Theory]
    [InlineData("ended")]
    [InlineData("missing")]
    [InlineData("running")]
    public async Task A_webhook_s_event_is_stored_although_its_signal_is_dropped(string id)
    {
        await using var host = await StartAsync(BeginsWith.Defaults10);
        await host.Cluster.CommitAsync(new AtomicCommit().Workflow<Renewal>().Start(0, "ended").Workflow<Renewal>().Start(30, "running"));
        await host.Clock.AdvanceAsync(Day);

        await host.Cluster.CommitAsync(new AtomicCommit().Put("payment", "30").RaiseEventIfRunning(id, Paid, 30));

        await host.Clock.SettleAsync();
        Assert.NotNull(await host.Cluster.Keys.GetAsync("payment"));
        Assert.Equal(id == "running", await StatusAsync(host, "running") == OrchestrationRuntimeStatus.Completed);
        await Assert.ThrowsAsync<ActorClusterException>(() => host.Cluster.CommitAsync(new AtomicCommit().RaiseEvent(id, Paid, 30)));
    }

    [Fact]
    public async Task The_json_of_a_commit_has_both_options()
    {
        await using var host = await StartAsync(BeginsWith.Defaults10);
        const string body = """
            {"startWorkflows": [{"name": "Renewal", "id": "acme", "input": 0, "anew": true}],
             "raiseEvents": [{"id": "missing", "name": "paid", "ifRunning": true}]}
            """;
        Task SendAsync(string json) => ((ActorClusterClient)host.Cluster).Calls
            .SendAsync(new ApiRequest(HttpMethod.Post, "/v1/commit", Encoding.UTF8.GetBytes(json)), Repetition.OnlyIfNotDone, default);

        await SendAsync(body);
        await host.Clock.AdvanceAsync(Day);
        await SendAsync(body);

        var invalid = await Assert.ThrowsAsync<ActorClusterException>(() => SendAsync(body.Replace("g\": true", "g\": 1")));
        Assert.Equal(ErrorCodes.Invalid, invalid.Code);
    }

    [Theory]
    [InlineData(BeginsWith.Defaults10, OrchestrationRuntimeStatus.Terminated)]
    [InlineData(BeginsWith.Today, null)]
    public async Task A_canceled_instance_expires_like_a_completed_one(BeginsWith defaults, OrchestrationRuntimeStatus? left)
    {
        await using var host = await StartAsync(defaults);
        await host.Cluster.CommitAsync(new AtomicCommit().Workflow<Renewal>().Start(30, "canceled"));
        await host.Clock.SettleAsync();
        await host.Cluster.CommitAsync(new AtomicCommit().CancelWorkflow("canceled"));

        await host.Clock.AdvanceAsync(31 * Day);

        Assert.Equal(left, await StatusAsync(host, "canceled"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_shared_workflow_blocks_a_forgetting_unless_each_person_has_a_child(bool usesChild)
    {
        await using var host = await ActorClusterTestHost.StartAsync(services => services.AddWorkflows(tasks => tasks
            .AddOrchestratorFunc<string>("credit", CreditAsync)
            .AddOrchestratorFunc("shared", async context =>
            {
                var person = await context.WaitForExternalEvent<string>("due");
                await (usesChild ? context.CallSubOrchestratorAsync("credit", person) : CreditAsync(context, person));
                context.ContinueAsNew();
            })));
        await host.Cluster.CommitAsync(new AtomicCommit().StartWorkflow("shared", id: "interest"));
        await host.Cluster.CommitAsync(new AtomicCommit().RaiseEvent("interest", "due", "ann"));
        await host.Clock.SettleAsync();

        var refusal = await Record.ExceptionAsync(() => host.Cluster.Streams.Of<Shelf>().ForgetAsync("ann"));

        Assert.Equal(usesChild, refusal is null);
        Assert.EndsWith(usesChild ? "" : "must leave each person's steps to a child workflow", refusal?.Message ?? "");
        Assert.Equal(OrchestrationRuntimeStatus.Running, await StatusAsync(host, "interest"));

        static Task CreditAsync(TaskOrchestrationContext context, string person) =>
            context.UpdateAsync<Shelf>(person, _ => [new Filled(1)]);
    }

    /// <summary>With the headers of the manual's guide.</summary>
    [Fact]
    public async Task A_workflow_s_events_carry_the_correlation_id_of_its_start_and_no_user()
    {
        await using var host = await ActorClusterTestHost.StartAsync(services => services
            .AddEventHeaders(
                (_, headers) =>
                {
                    headers["user-id"] = User.Value;
                    headers["correlation-id"] = User.Value is null ? null : "request-1";
                },
                passOn: ["correlation-id"])
            .AddWorkflows(tasks => tasks.AddOrchestratorFunc("flow", async context =>
            {
                await context.WaitUntilAsync<Shelf>("tea", IsFilled);
                await context.UpdateAsync<Shelf>("tea", _ => [new Filled(2)]);
            })));

        await AsAsync("ann", () => host.Cluster.CommitAsync(new AtomicCommit().StartWorkflow("flow")));
        await AsAsync("sam", () => host.Cluster.Streams.Of<Shelf>().UpdateAsync("tea", _ => [new Filled(1)]));
        await host.Clock.SettleAsync();

        var events = await host.Cluster.Streams.ReadAsync("shelves", "tea").ToListAsync();
        Assert.Equal(["sam", null], events.Select(each => each.Headers.GetValueOrDefault("user-id")));
        Assert.Equal("request-1", events[1].Headers["correlation-id"]);

        static async Task AsAsync(string user, Func<Task> write)
        {
            User.Value = user;
            await write();
        }
    }

    [Fact]
    public Task A_restore_keeps_a_wait() => FaultMode.RunSeedAsync(1, async faults =>
    {
        await using var host = await ActorClusterTestHost.StartAsync(services => services
            .AddWorkflows(tasks => tasks.AddOrchestratorFunc("flow", context => context.WaitUntilAsync<Shelf>("tea", IsFilled))));
        await host.Cluster.CommitAsync(new AtomicCommit().StartWorkflow("flow", id: "a"));
        await host.Clock.SettleAsync();

        await faults.RepeatAfterRestoreAsync(host, async () =>
        {
            Assert.Equal(OrchestrationRuntimeStatus.Running, await StatusAsync(host, "a"));
            var shelves = host.Cluster.Streams.Of<Shelf>();
            await faults.RetryAsync(() => shelves.UpdateAsync("tea", shelf => IsFilled(shelf) ? [] : [new Filled(1)]));
            await host.Clock.SettleAsync();
            Assert.Equal(OrchestrationRuntimeStatus.Completed, await StatusAsync(host, "a"));
        });
    });

    private static bool IsFilled(Shelf? shelf) => shelf is not null;

    private static Task<ActorClusterTestHost> StartAsync(BeginsWith defaults) => ActorClusterTestHost.StartAsync(services => services
        .AddService("desks", defaults, service => service.KeepCompletedWorkflows = 30 * Day)
        .AddWorkflows(tasks => tasks.AddOrchestrator<Renewal>()));

    private static async Task<OrchestrationRuntimeStatus?> StatusAsync(ActorClusterTestHost host, string id) =>
        (await host.Services.GetRequiredService<DurableTaskClient>().GetInstanceAsync(id))?.RuntimeStatus;

    private sealed class Renewal : TaskOrchestrator<int, bool>
    {
        public override async Task<bool> RunAsync(TaskOrchestrationContext context, int days) =>
            !(await context.WaitForFirstSignalAsync(days * Day, Paid)).HasTimedOut;
    }
}
