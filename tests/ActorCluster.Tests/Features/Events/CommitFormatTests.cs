using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Formats;
using ActorCluster.Spaces;
using Xunit;
using WireJson = ActorCluster.Client.Values.Json;

namespace ActorCluster.Tests.Events;

/// <summary>A commit enters the log as its message from format 12 on, and has the same effect as the entries of format 11.</summary>
public sealed class CommitFormatTests : IAsyncLifetime
{
    private readonly string _saga = Path.GetTempFileName();
    private EventNode _node = null!;

    public async Task InitializeAsync()
    {
        await File.WriteAllTextAsync(_saga, """{"name": "wait", "topic": "sagas", "steps": [{"name": "w", "signal": "go"}]}""");
        _node = new() { MoreSettings = $"sagas.definitions = [{JsonSerializer.Serialize(_saga)}]" };
        await _node.InitializeAsync();
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        File.Delete(_saga);
    }

    [Theory]
    [InlineData("default")]
    [InlineData("tenant")]
    public async Task Each_space_writes_the_earlier_entries_until_the_cluster_has_agreed(string space)
    {
        await _node.Client.Spaces.CreateAsync("tenant");
        var cluster = _node.Client.InSpace(space);

        await cluster.CommitAsync(new AtomicCommit().Put("before", "1").Publish("t", NewEvent.Of("e", "k", 1)));
        Assert.DoesNotContain(LogKind.Commit, await KindsAsync(space));
        Assert.False(await HasAgreedAsync(space));
        await AgreeAsync();
        await cluster.CommitAsync(new AtomicCommit().Put("after", "1").Publish("t", NewEvent.Of("e", "k", 2)));

        Assert.Contains(LogKind.Commit, await KindsAsync(space));
        Assert.True(await HasAgreedAsync(space));
        Assert.Equal(2, await cluster.Topics.ReadAsync("t").CountAsync());
    }

    [Fact]
    public async Task A_named_space_of_format_11_follows_the_cluster_with_any_write()
    {
        await _node.Client.Spaces.CreateAsync("tenant");
        await _node.Client.InSpace("tenant").CommitAsync(new AtomicCommit().Publish("t", NewEvent.Of("e", "k", 1)));
        await AgreeAsync();

        await _node.Client.InSpace("tenant").Keys.PutAsync("key", "value");

        Assert.True(await HasAgreedAsync("tenant"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_commit_with_every_part_is_applied_once_and_its_repeat_after_the_agreement_is_recognized(bool isAgreed)
    {
        var cluster = _node.Client;
        await cluster.CommitAsync(new AtomicCommit().Put("old", "1").StartWorkflow("w", id: "a").StartWorkflow("w", id: "b"));
        await cluster.AppendUncheckedAsync("people", "gone", 0, [NewEvent.Of("e", "gone", 1)]);
        await (isAgreed ? AgreeAsync() : Task.CompletedTask);
        var commit = new AtomicCommit().IfExists("old").Delete("old").Put("new", "2").CancelDelayed("t", "k").Forget("people", "gone")
            .StartSaga("wait", id: "s").StartWorkflow("w", id: "c").RaiseEvent("a", "go").CancelWorkflow("b")
            .Publish("t", NewEvent.Of("e", "k", 1) with { MessageId = "once" });

        var first = await cluster.CommitAsync(commit);
        await AgreeAsync();
        var repeat = await cluster.CommitAsync(commit);

        Assert.Equal((false, true), (first.IsRepeat, repeat.IsRepeat));
        Assert.Equal((1, 1), (first.Batches.Single().LastOffset, repeat.Batches.Single().LastOffset));
        Assert.Null(await cluster.Keys.GetAsync("old"));
        Assert.NotNull(await cluster.Keys.GetAsync("new"));
        await _node.CallAsync(200, "GET /v1/sagas/s");
        await _node.CallAsync(200, "GET /v1/workflows/c");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_commit_that_announces_its_saga_itself_gets_no_second_event(bool isAgreed)
    {
        await (isAgreed ? AgreeAsync() : Task.CompletedTask);

        await _node.Client.CommitAsync(new AtomicCommit().StartSaga("wait", id: "s").Publish("sagas", NewEvent.Of("saga.started", "s", 1)));

        Assert.Equal(1, await _node.Client.Topics.ReadAsync("sagas").CountAsync());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Each_condition_of_a_message_counts(int falseOne)
    {
        await AgreeAsync();
        await _node.Client.Keys.PutAsync($"key{falseOne}", "1");
        var commit = new AtomicCommit().IfMissing("key0").IfMissing("key1").Put("written", "1");

        var failure = await Assert.ThrowsAsync<ActorClusterException>(() => _node.Client.CommitAsync(commit));

        Assert.Equal(ErrorCodes.Conflict, failure.Code);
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

    private Task<bool> HasAgreedAsync(string space) =>
        InReplicaAsync(space, replica => Task.FromResult(replica.Formats.HasAgreedOn(LogFormat.Known)));

    private Task AgreeAsync() => _node.Client.Calls.SendAsync(
        new(HttpMethod.Put, FormatStatus.Path, WireJson.Lenient(new FormatRequest("shop", LogFormat.Known))), Repetition.Read, default);

    /// <summary>Null while the member is suspended.</summary>
    private static async Task<Core.Raft.Log.EntryPage?> TryReadLogAsync(Replica replica)
    {
        try
        {
            return await replica.Log.Committed.ReadAsync(new(0), default);
        }
        catch (IOException suspended) when (suspended.Message.Contains("has not reached entry 0", StringComparison.Ordinal))
        {
            return null;
        }
    }

    private async Task<List<int>> KindsAsync(string space) =>
    [
        .. from entry in (await Eventually.GetAsync("the log can be read", () => InReplicaAsync(space, TryReadLogAsync))).Entries
           where entry.Kind == Core.Raft.EntryKind.Command
           from operation in Admitted.Of(entry.Payload).Operations
           select operation.Kind.Number,
    ];
}
