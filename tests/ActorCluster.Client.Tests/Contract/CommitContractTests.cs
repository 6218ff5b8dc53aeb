using ActorCluster.Client;
using ActorCluster.Workflows;
using Xunit;

namespace ActorCluster.Tests.Client.Contract;

public sealed class CommitContractTests(ContractCluster fixture) : ContractSuite(fixture)
{
    [Theory, BothTransports]
    public async Task A_commit_writes_deletes_publishes_and_starts_once(Transport transport)
    {
        var (cluster, order) = (Over(transport), new Order($"{Name}/tea", 42));
        byte[] binary = [0xFF, .. Guid.NewGuid().ToByteArray()];
        await cluster.Keys.PutAsync($"{Name}/cart", "full");
        var commit = new AtomicCommit()
            .IfMissing(Name).IfValue($"{Name}/cart", "full")
            .PutValue(Name, order).Put(binary, binary).Delete($"{Name}/cart")
            .Publish(Name, NewEvent.Of("placed", "k", order) with { MessageId = "placed" })
            .StartSaga("order", order);

        var (first, again) = (await cluster.CommitAsync(commit), await cluster.CommitAsync(commit));

        Assert.Equal((false, new PublishedBatch(1, 1)), (first.IsRepeat, first.Batches.Single()));
        Assert.Equal((true, new PublishedBatch(1, 1, 1)), (again.IsRepeat, again.Batches.Single()));
        var key = (await cluster.Keys.GetAsync(Name))!;
        Assert.Equal((order, first.Revision), (key.ValueAs<Order>(), key.ModRevision));
        Assert.Equal(binary, (await cluster.Keys.GetAsync(binary))!.Value.Span.ToArray());
        Assert.Null(await cluster.Keys.GetAsync($"{Name}/cart"));
        Assert.Equal(order, (await cluster.Sagas.GetAsync(first.SagaIds.Single()))!.InputAs<Order>());
    }

    [Theory, BothTransports]
    public async Task A_commit_starts_its_workflow_once_or_changes_nothing(Transport transport)
    {
        var (cluster, placed) = (Over(transport), NewEvent.Of("placed", "k", 1) with { MessageId = "placed" });
        var commit = new AtomicCommit().Publish(Name, placed).StartWorkflow(Name, new Order("tea", 42), version: "2");
        await AssertRefusedAsync(ErrorCodes.Conflict, () => cluster.CommitAsync(new AtomicCommit().IfExists(Name).StartWorkflow(Name)));

        var (first, again) = (await cluster.CommitAsync(commit), await cluster.CommitAsync(commit));

        var id = first.WorkflowIds.Single();
        Assert.Equal((false, true, id), (first.IsRepeat, again.IsRepeat, again.WorkflowIds.Single()));
        AtomicCommit[] conflicts =
            [new AtomicCommit().Put(Name, "1").StartWorkflow(Name, id: id), new AtomicCommit().Publish(Name, placed).StartWorkflow(Name)];
        foreach (var other in conflicts)
        {
            await AssertRefusedAsync(ErrorCodes.Conflict, () => cluster.CommitAsync(other));
        }

        Assert.Null(await cluster.Keys.GetAsync(Name));
        Assert.Equal([id, "2"], (await cluster.QueryAsync($"select id, version from _workflows where name = '{Name}'")).Rows.Single());
        await Fixture.Node.Replica.WorkflowService.ExecuteAsync(new Core.Workflows.TerminateWorkflow(id, null), default);
        await Fixture.Node.Replica.WorkflowService.ExecuteAsync(new Core.Workflows.PurgeWorkflow(id), default);
        Assert.True((await cluster.CommitAsync(commit)).IsRepeat);
        Assert.Empty((await cluster.QueryAsync($"select id from _workflows where name = '{Name}'")).Rows);
    }

    [Theory, BothTransports]
    public async Task Any_failed_part_throws_and_changes_nothing(Transport transport)
    {
        var (cluster, guard) = (Over(transport), $"{Name}/guard");
        await cluster.Keys.PutAsync(guard, "a");
        var outdated = (await cluster.Keys.GetAsync(guard))!;
        var released = await cluster.Locks.AcquireAsync($"{Name}/lock");
        await cluster.CommitAsync(new AtomicCommit().IfHeld(released).IfUnchanged(outdated).IfExists(guard).Put(guard, "b"));
        await released.DisposeAsync();
        AtomicCommit[] conflicts =
        [
            Effects().IfMissing(guard), Effects().IfExists(Name), Effects().IfVersion(guard, 1), Effects().IfValue(guard, "a"),
            Effects().IfUnchanged(outdated), Effects().IfHeld(released), Effects().Publish(new EventBatch($"{Name}.b", [Event(1)], 7)),
        ];

        foreach (var commit in conflicts)
        {
            await AssertRefusedAsync(ErrorCodes.Conflict, () => cluster.CommitAsync(commit));
        }

        await Assert.ThrowsAsync<ActorClusterException>(() => cluster.CommitAsync(Effects().StartSaga("misspelt")));
        Assert.Null(await cluster.Keys.GetAsync(Name));
        Assert.Null(await cluster.Sagas.GetAsync(Name));
        Assert.Equal(new PublishedBatch(1, 1), (await cluster.CommitAsync(Effects().IfVersion(guard, 2))).Batches[0]);

        AtomicCommit Effects() => new AtomicCommit().Put(Name, "").Publish(Name, Event(1)).StartSaga("order", new Order(guard, 1), Name);
    }

    [Theory, BothTransports]
    public async Task A_known_message_ID_with_other_data_is_a_conflict_by_every_conditional_call(Transport transport)
    {
        var cluster = Over(transport);
        await cluster.Topics.PublishAllAsync([new(Name, [Event(30)], 0)]);
        EventBatch other = new(Name, [Event(70)]);

        await AssertRefusedAsync(ErrorCodes.Conflict, () => cluster.Topics.PublishAllAsync([other with { ExpectedLastOffset = 0 }]));
        await AssertRefusedAsync(ErrorCodes.Conflict, () => cluster.Topics.PutAndPublishAsync(Name, "1", 0, [other]));
        await AssertRefusedAsync(ErrorCodes.Conflict, () => cluster.CommitAsync(new AtomicCommit().Publish(other)));

        Assert.Null(await cluster.Keys.GetAsync(Name));
        Assert.Equal(1, (await cluster.Topics.PublishAllAsync([new(Name, [Event(30)], 0)]))[0].Duplicates);
    }

    [Theory, BothTransports]
    public async Task Concurrent_updates_of_settings_all_take_effect(Transport transport)
    {
        var topics = Over(transport).Topics;

        await Task.WhenAll(
            topics.UpdateAsync(Name, new() { DuplicateWindowMs = 5 }),
            topics.UpdateAsync(Name, new() { MaxAgeMs = 6 }),
            topics.UpdateGroupAsync(Name, "g", new() { MaxAttempts = 7 }),
            topics.UpdateGroupAsync(Name, "g", new() { BackoffMs = 8 }));

        var topic = (await topics.ListAsync()).Single(each => each.Topic == Name).Options;
        var group = (await topics.ListGroupsAsync(Name)).Single().Options;
        Assert.Equal([5, 6, 7, 8], new[] { topic.DuplicateWindowMs, topic.MaxAgeMs, group.MaxAttempts, group.BackoffMs });
    }

    private static NewEvent Event(int amount) => NewEvent.Of("t", "k", amount) with { MessageId = "v1" };
}
