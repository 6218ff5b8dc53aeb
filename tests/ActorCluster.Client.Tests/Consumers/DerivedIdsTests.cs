using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Sagas;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Client.Consumers;

/// <summary>Each event causes a saga, two workflows and two events. Each workflow commits two more events.</summary>
public sealed class DerivedIdsTests : ConsumerTestBase
{
    private const int IdsPerEvent = 9;

    private static readonly NewEvent Plain = NewEvent.Of("", "k", 1);
    private static readonly NewEvent Named = Plain with { MessageId = "order-1" };

    private int _failingSteps;

    [Fact]
    public async Task Work_that_a_restore_repeats_has_the_same_ids_and_other_work_does_not()
    {
        await using var host = await StartShopAsync();
        await host.Cluster.Topics.PauseGroupAsync("t", "g");
        await host.Cluster.Topics.PublishAsync("t", Plain);
        using var backup = new MemoryStream();
        await host.Cluster.Backups.SaveAsync(backup);
        await host.Cluster.Topics.ResumeGroupAsync("t", "g");
        var ofSurvivor = await NewIdsAsync(host, []);
        await host.Cluster.Topics.PublishAsync("t", Plain);
        var ofLost = await NewIdsAsync(host, ofSurvivor);
        await host.Cluster.Topics.PublishAsync("t", Named);
        var ofNamed = await NewIdsAsync(host, [.. ofSurvivor, .. ofLost]);

        // This time a workflow needs a retry, which shifts the numbers of its later actions.
        await host.RestoreAsync(backup.ToArray());
        _failingSteps = 1;
        await host.Cluster.Topics.ResumeGroupAsync("t", "g");
        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(ofSurvivor, await NewIdsAsync(host, []));

        // The first of these has the lost event's offset.
        await host.Cluster.Topics.PublishAsync("t", Plain);
        var ofSuccessor = await NewIdsAsync(host, ofSurvivor);
        Assert.Empty(ofSuccessor.Intersect(ofLost));
        await host.Cluster.Topics.PublishAsync("t", Plain);
        var ofNext = await NewIdsAsync(host, [.. ofSurvivor, .. ofSuccessor]);
        await host.Cluster.Topics.PublishAsync("t", Named);
        Assert.Equal(ofNamed, await NewIdsAsync(host, [.. ofSurvivor, .. ofSuccessor, .. ofNext]));
    }

    [Fact]
    public async Task A_seek_a_new_group_a_reused_id_and_a_restart_do_their_work_anew()
    {
        await using var host = await StartShopAsync();
        var topics = host.Cluster.Topics;
        await topics.UpdateAsync("t", new() { DuplicateWindowMs = 0 });
        await topics.PublishAsync("t", Named);
        var known = await NewIdsAsync(host, []);

        await topics.SeekAsync("t", "g", TopicStart.Offset(1));
        known.AddRange(await NewIdsAsync(host, known));

        await topics.DeleteGroupAsync("t", "g");
        await topics.UpdateGroupAsync("t", "g", new());
        known.AddRange(await NewIdsAsync(host, known));

        await topics.PublishAsync("t", Named);
        known.AddRange(await NewIdsAsync(host, known));
        Assert.Equal(0, (await topics.GetGroupAsync("t", "g"))!.DeadLetters);

        var workflows = host.Services.GetRequiredService<DurableTaskClient>();
        await workflows.RestartAsync((await workflows.GetAllInstancesAsync().FirstAsync()).InstanceId);
        await NewIdsAsync(host, known, count: 2);
    }

    [Fact]
    public async Task Other_data_and_a_purged_instance_never_get_an_earlier_id()
    {
        await using var host = await StartAsync(services => ScriptedHandler
            .Add(services, (received, _) => Task.FromResult(received.Commit.Publish("notices", "ann", new Credited(1))))
            .AddWorkflows(tasks => tasks.AddOrchestratorFunc<int>("deposit", async (context, amount) =>
            {
                await context.CommitAsync(new AtomicCommit().Publish("notices", "ann", new Credited(amount)));
            })));
        using var backup = new MemoryStream();
        await host.Cluster.Backups.SaveAsync(backup);
        var known = await WorkAsync(10);

        await host.RestoreAsync(backup.ToArray());
        var ofOtherData = await WorkAsync(99);
        Assert.Empty(ofOtherData.Intersect(known));

        // The topic drops the second publish, so only the workflow adds an event.
        Assert.Single((await WorkAsync(99)).Except(ofOtherData));

        async Task<List<string?>> WorkAsync(int amount)
        {
            var workflows = host.Services.GetRequiredService<DurableTaskClient>();
            await host.Cluster.Topics.PublishAsync("t", NewEvent.Of("", "k", amount) with { MessageId = "reused" });
            await workflows.ScheduleNewOrchestrationInstanceAsync("deposit", amount, new StartOrchestrationOptions("nightly"));
            await workflows.WaitForInstanceCompletionAsync("nightly");
            await workflows.PurgeInstanceAsync("nightly");
            await DrainedAsync(host.Cluster);
            return await host.Cluster.Topics.ReadAsync("notices").Select(each => each.MessageId).ToListAsync();
        }
    }

    [Fact]
    public async Task A_topic_drops_no_event_whose_derived_id_it_has_seen()
    {
        await using var host = await StartAsync(services => ScriptedHandler.Add(services, (received, _) =>
        {
            received.Commit.Publish("notices", "ann", new Credited(received.Data));
            if (received.Data == 2)
            {
                received.Commit.StartSaga("wait");
            }

            return Task.CompletedTask;
        }).AddActorCluster(node => node.AddSaga(SagaDefinition.Named("wait").WaitForSignal("never"))));
        await host.Cluster.Topics.UpdateAsync("t", new() { DuplicateWindowMs = 0 });

        foreach (var amount in new[] { 1, 1, 2, 2 })
        {
            await host.Cluster.Topics.PublishAsync("t", NewEvent.Of("", "k", amount) with { MessageId = "reused" });
        }

        await DrainedAsync(host.Cluster);
        Assert.Equal(4, await host.Cluster.Topics.ReadAsync("notices").CountAsync());
        Assert.Equal(2, await host.Cluster.Sagas.ListAsync().CountAsync());
    }

    [Fact]
    public async Task A_commit_with_an_id_of_its_own_is_still_a_repeat_for_a_second_event()
    {
        await using var host = await StartAsync(services => ScriptedHandler.Add(services, (received, _) =>
        {
            received.Commit.Publish("notices", Named, Plain).Put("welcomed", "yes");
            return Task.CompletedTask;
        }));

        await host.Cluster.Topics.PublishAsync("t", [Plain, Plain]);
        await DrainedAsync(host.Cluster);

        Assert.Equal(["order-1", null], await host.Cluster.Topics.ReadAsync("notices").Select(each => each.MessageId).ToListAsync());
        Assert.Equal(0, (await host.Cluster.Topics.GetGroupAsync("t", "g"))!.DeadLetters);
    }

    /// <summary>Waits for so many IDs beside the known ones. An ID that is used twice never completes them.</summary>
    private static async Task<List<string>> NewIdsAsync(ActorClusterTestHost host, List<string> known, int count = IdsPerEvent)
    {
        var found = await Eventually.GetAsync($"the work has {count} new IDs", async () =>
        {
            var workflows = host.Services.GetRequiredService<DurableTaskClient>().GetAllInstancesAsync().Select(each => each.InstanceId);
            var all = await host.Cluster.Topics.ReadAsync("notices").Select(each => each.MessageId!)
                .Concat(workflows).Concat(host.Cluster.Sagas.ListAsync().Select(saga => saga.Id)).ToListAsync();
            var added = all.Except(known).Order(StringComparer.Ordinal).ToList();
            return added.Count >= count ? added : null;
        });
        Assert.Equal(count, found.Count);
        Assert.All(found, id => Assert.True(Guid.TryParseExact(id, "N", out _), id));
        return found;
    }

    private Task<ActorClusterTestHost> StartShopAsync() => StartAsync(services =>
    {
        services.AddActorCluster(node => node.AddSaga(SagaDefinition.Named("wait").WaitForSignal("never")));
        ScriptedHandler.Add(services, (received, _) =>
        {
            received.Commit.StartSaga("wait").StartWorkflow("pay").StartWorkflow("pay")
                .Publish("notices", "ann", new Credited(1))
                .AppendUnchecked("notices", "ann", null, new Credited(1));
            return Task.CompletedTask;
        });
        services.AddWorkflows(tasks => tasks
            .AddActivityFunc("step", _ => Interlocked.Decrement(ref _failingSteps) >= 0 ? throw new IOException() : Task.CompletedTask)
            .AddOrchestratorFunc("pay", async context =>
            {
                await context.CallActivityAsync("step", TaskOptions.FromRetryPolicy(new(2, TimeSpan.FromSeconds(1))));
                await context.CommitAsync(new AtomicCommit().AppendUnchecked("notices", "ann", null, new Debited(1)));
                await context.CommitAsync(new AtomicCommit().Publish("notices", "ann", new Debited(1)));
            }));
    });
}
