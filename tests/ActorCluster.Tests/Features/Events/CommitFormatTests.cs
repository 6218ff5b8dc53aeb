using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Core.Formats;
using ActorCluster.Spaces;
using Xunit;

namespace ActorCluster.Tests.Events;

/// <summary>A commit enters the log as its message, also under a hold.</summary>
public sealed class CommitFormatTests : IAsyncLifetime
{
    private readonly string _saga = Path.GetTempFileName();
    private EventNode _node = null!;

    public Task InitializeAsync() =>
        File.WriteAllTextAsync(_saga, """{"name": "wait", "topic": "sagas", "steps": [{"name": "w", "signal": "go"}]}""");

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        File.Delete(_saga);
    }

    [Theory]
    [InlineData("default", "off")]
    [InlineData("tenant", "off")]
    [InlineData("default", "on")]
    [InlineData("tenant", "on")]
    public async Task The_first_commit_of_a_space_is_one_message_in_the_format_of_its_cluster(string space, string hold)
    {
        await StartAsync($"hold-log-format = {hold}");
        await _node.Client.Spaces.CreateAsync("tenant");
        var cluster = _node.Client.InSpace(space);

        await cluster.CommitAsync(new AtomicCommit().Put("key", "1").Publish("t", NewEvent.Of("e", "k", 1)));

        var kinds = await KindsAsync(space);
        Assert.Equal(LogFormat.AgreementOn(hold == "on" ? LogFormat.Minimum : LogFormat.Known), kinds[0]);
        Assert.Contains(LogKind.Commit, kinds);
        Assert.Equal(hold == "off", kinds.Contains(LogFormat.AgreementOn(LogFormat.Known)));
    }

    [Fact]
    public async Task A_commit_with_every_part_is_applied_once_and_its_repeat_is_recognized()
    {
        await StartAsync();
        var cluster = _node.Client;
        await cluster.CommitAsync(new AtomicCommit().Put("old", "1").StartWorkflow("w", id: "a").StartWorkflow("w", id: "b"));
        await cluster.AppendUncheckedAsync("people", "gone", 0, [NewEvent.Of("e", "gone", 1)]);
        var commit = new AtomicCommit().IfExists("old").Delete("old").Put("new", "2").CancelDelayed("t", "k").Forget("people", "gone")
            .StartSaga("wait", id: "s").StartWorkflow("w", id: "c").RaiseEvent("a", "go").CancelWorkflow("b")
            .Publish("t", NewEvent.Of("e", "k", 1) with { MessageId = "once" });

        var first = await cluster.CommitAsync(commit);
        var repeat = await cluster.CommitAsync(commit);

        Assert.Equal((false, true), (first.IsRepeat, repeat.IsRepeat));
        Assert.Equal((1, 1), (first.Batches.Single().LastOffset, repeat.Batches.Single().LastOffset));
        Assert.Null(await cluster.Keys.GetAsync("old"));
        Assert.NotNull(await cluster.Keys.GetAsync("new"));
        await _node.CallAsync(200, "GET /v1/sagas/s");
        await _node.CallAsync(200, "GET /v1/workflows/c");
    }

    [Fact]
    public async Task A_commit_that_announces_its_saga_itself_gets_no_second_event_and_keeps_its_other_parts()
    {
        await StartAsync();
        var commit = new AtomicCommit().Put("key", "1").StartSaga("wait", id: "s").StartWorkflow("w", id: "c")
            .Publish("t", NewEvent.Of("e", "k", 1), NewEvent.Of("e", "k", 2)).Publish("sagas", NewEvent.Of("saga.started", "s", 1));

        var result = await _node.Client.CommitAsync(commit);

        Assert.Equal([2, 1], result.Batches.Select(batch => batch.LastOffset));
        Assert.Equal(1, await _node.Client.Topics.ReadAsync("sagas").CountAsync());
        Assert.NotNull(await _node.Client.Keys.GetAsync("key"));
        await _node.CallAsync(200, "GET /v1/workflows/c");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Each_condition_of_a_message_counts(int falseOne)
    {
        await StartAsync();
        await _node.Client.Keys.PutAsync($"key{falseOne}", "1");
        var commit = new AtomicCommit().IfMissing("key0").IfMissing("key1").Put("written", "1");

        var failure = await Assert.ThrowsAsync<ActorClusterException>(() => _node.Client.CommitAsync(commit));

        Assert.Equal(ErrorCodes.Conflict, failure.Code);
    }

    private Task StartAsync(string settings = "")
    {
        _node = new() { MoreSettings = $"sagas.definitions = [{JsonSerializer.Serialize(_saga)}]\n{settings}" };
        return _node.InitializeAsync();
    }

    private async Task<T> InReplicaAsync<T>(string space, Func<Replica, Task<T>> read)
    {
        if (space == "default")
        {
            return await read(_node.Node.Replica);
        }

        var node = _node.Node.Replica.Node;
        using var use = await node.SpaceAccess.UseAsync(node.HostedSpaces.All.Single());
        return await read(use.Replica);
    }

    private async Task<List<int>> KindsAsync(string space) =>
    [
        .. from entry in (await InReplicaAsync(space, replica => replica.Log.Committed.ReadAsync(new(0), default)))!.Entries
           where entry.Kind == Core.Raft.EntryKind.Command
           from operation in Admitted.Of(entry.Payload).Operations
           select operation.Kind.Number,
    ];
}
