using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Tests.Events;
using ActorCluster.Workflows;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace ActorCluster.Tests.Client.Contracts;

/// <summary>The bank has accounts and a schedule, and a second service tries to write them.</summary>
public sealed class WriteOwnerTests(EventNode node) : InOwnSpace(node)
{
    private const string Refusal = "service 'fees' cannot write topic 'accounts', which belongs to service 'bank'";

    private static readonly Build Bank = new(services => services.AddAggregate<Account>()) { Service = "bank" };
    private static readonly Build Fees = Bank with { Service = "fees" };
    private static readonly EventBatch Unchecked = new("accounts", [NewEvent.For("ann", new Booked(1))]) { IsUnchecked = true };

    private static readonly Dictionary<string, Func<IActorCluster, Task>> Writes = new()
    {
        ["update"] = BookAsync,
        ["decide"] = cluster => cluster.CommitAsync(commit => commit.UpdateAsync<Account>("ann", _ => [new Booked(1)])),
        ["commit"] = cluster => cluster.CommitAsync(new AtomicCommit().Publish(Unchecked)),
        ["publish"] = cluster => cluster.Topics.PublishAllAsync([Unchecked]),
        ["publish two"] = cluster => cluster.Topics.PublishAllAsync([new("fees", [NewEvent.Of("t", "k", 1)]), Unchecked]),
        ["put and publish"] = cluster => cluster.Topics.PutAndPublishAsync("k", "v", 0, [Unchecked]),
        ["schedule"] = cluster => cluster.Schedules.PutAsync("fee", new(ScheduleTarget.Event("accounts")) { Cron = "0 1 * * *" }),
    };

    [Fact]
    public async Task The_first_service_that_appends_owns_the_topic_and_other_clients_are_not_checked()
    {
        var fees = await StartAsync(Fees);
        await fees.Streams.Of<Account>().LoadAsync("ann");
        await BookAsync(await StartAsync(Bank));

        foreach (var (name, write) in Writes)
        {
            var refused = await Assert.ThrowsAsync<ActorClusterException>(() => write(fees));
            Assert.True(refused.Code == ErrorCodes.PermissionDenied && refused.Message.Contains(Refusal), $"{name}: {refused.Message}");
        }

        await BookAsync(Cluster);
        Assert.Equal(new(2), (await fees.Streams.Of<Account>().LoadAsync("ann")).State);
    }

    [Fact]
    public async Task A_plain_publish_claims_nothing()
    {
        await BookAsync(Cluster);
        await Writes["publish"](await StartAsync(Fees));

        await BookAsync(await StartAsync(Bank));

        Assert.Equal(new(3), (await Cluster.Streams.Of<Account>().LoadAsync("ann")).State);
    }

    [Fact]
    public async Task An_append_claims_its_topic_also_right_after_a_plain_publish()
    {
        await BookAsync(Cluster);
        var bank = await StartAsync(Bank);
        await Writes["publish"](bank);

        await BookAsync(bank);

        var fees = await StartAsync(Fees);
        Assert.Contains(Refusal, (await Assert.ThrowsAsync<ActorClusterException>(() => BookAsync(fees))).Message);
    }

    [Fact]
    [Long]
    public async Task A_takeover_binds_a_running_owner()
    {
        var bank = await StartAsync(Bank);
        await BookAsync(bank);

        await BookAsync(await StartAsync(Fees with { Declare = service => service.TakeOver(from: "bank", "accounts") }));

        await Eventually.HoldsAsync("the bank is refused", async () =>
            await Record.ExceptionAsync(() => BookAsync(bank)) is ActorClusterException { Code: ErrorCodes.PermissionDenied });
    }

    [Fact]
    public async Task Another_service_neither_replaces_nor_deletes_a_registered_schedule()
    {
        await Builds.DeployAsync(Bank.And(Nightly("0 1 * * *")));
        var fees = (await StartAsync(Fees)).Schedules;
        ScheduleDefinition later = new(ScheduleTarget.Event("ticks")) { Cron = "0 2 * * *" };

        foreach (var write in new Func<Task>[] { () => fees.PutAsync("nightly", later), () => fees.DeleteAsync("nightly") })
        {
            Assert.Contains("belongs to service 'bank'", (await Assert.ThrowsAsync<ActorClusterException>(write)).Message);
        }

        Assert.Equal("0 1 * * *", (await Cluster.Schedules.GetAsync("nightly"))!.Definition.Cron);
        await fees.PutAsync("weekly", later);
        Assert.True(await (await StartAsync(Bank)).Schedules.DeleteAsync("weekly"));
    }

    [Fact]
    public async Task Neither_a_handler_nor_a_workflow_of_another_service_writes()
    {
        await BookAsync(await StartAsync(Bank));
        var fees = await Builds.StartAsync(Fees.And(services => services.AddConsumer<Charging>("fees").AddWorkflows(tasks => tasks
            .AddOrchestratorFunc("charge", context => context.UpdateAsync<Account>("ann", _ => [new Booked(1)])))));
        var workflows = fees.Services.GetRequiredService<DurableTaskClient>();

        var id = await workflows.ScheduleNewOrchestrationInstanceAsync("charge");

        await Builds.WaitForAsync(fees, HealthStatus.Degraded, Refusal);
        var ended = await workflows.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true).WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Contains(Refusal, ended.FailureDetails?.ErrorMessage);
        Assert.Equal(new(1), (await Cluster.Streams.Of<Account>().LoadAsync("ann")).State);
    }

    [Fact]
    public async Task A_topic_can_be_shared_and_taken_over()
    {
        await BookAsync(await StartAsync(Bank));

        await BookAsync(await StartAsync(Fees with { Declare = service => service.Share(with: "bank", "accounts") }));
        await BookAsync(await StartAsync(Bank));
        await BookAsync(await StartAsync(Fees with { Declare = service => service.TakeOver(from: "bank", "accounts") }));

        var refused = await Assert.ThrowsAsync<ActorClusterException>(async () => await BookAsync(await StartAsync(Bank)));
        Assert.Contains("belongs to service 'fees'", refused.Message);
    }

    [Fact]
    public async Task A_second_service_with_a_schedule_s_name_fails_its_check_and_its_start()
    {
        await Builds.DeployAsync(Bank.And(Nightly("0 1 * * *")));
        var fees = Fees.And(Nightly("0 2 * * *"));

        Assert.Equal(1, (await Builds.CheckAsync(fees)).ExitCode);
        Assert.Contains("schedule 'nightly', which belongs to service 'bank'", await Builds.RefusalOfAsync(fees));

        Assert.Equal("0 1 * * *", (await Cluster.Schedules.GetAsync("nightly"))!.Definition.Cron);
        await Builds.DeployAsync(fees with { Declare = service => service.TakeOver(from: "bank", "nightly") });
        Assert.Equal("0 2 * * *", (await Cluster.Schedules.GetAsync("nightly"))!.Definition.Cron);
    }

    private static Action<IServiceCollection> Nightly(string cron) =>
        services => services.AddSchedule("nightly", new(ScheduleTarget.Event("ticks")) { Cron = cron });

    private static Task BookAsync(IActorCluster cluster) => cluster.Streams.Of<Account>().UpdateAsync("ann", _ => [new Booked(1)]);

    private async Task<IActorCluster> StartAsync(Build build) => Builds.ClusterOf(await Builds.StartAsync(build));

    [Topic("accounts")]
    private sealed record Booked(int Amount);

    private sealed record Account(int Balance)
    {
        public static Account Create(Booked first) => new(first.Amount);

        public Account Apply(Booked next) => new(Balance + next.Amount);
    }

    private sealed class Charging : ITopicHandler<Booked>
    {
        public Task HandleAsync(TopicEvent<Booked> booked, CancellationToken stop) =>
            booked.Commit.UpdateAsync<Account>("ann", _ => [new Booked(1)]);
    }
}
