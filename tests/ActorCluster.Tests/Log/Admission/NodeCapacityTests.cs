using System.Text;
using ActorCluster.ActorStores;
using ActorCluster.Admission;
using ActorCluster.Core.Events;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using Xunit;
using Actors = ActorCluster.ActorStores;
using Answer = ActorCluster.Machine.Wire.Answer;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Tests.Node;

public sealed class NodeCapacityTests
{
    private const string Waiting = """{"name": "waiting", "steps": [{"name": "wait", "signal": "go"}]}""";

    private const string Parent = """
        {"name": "parent", "steps": [
          {"name": "wait", "signal": "go"},
          {"name": "child", "saga": {"definition": {"name": "child", "steps": [
            {"name": "tell", "action": {"publish": {"topic": "of-child", "type": "told"}}}
          ]}}}
        ]}
        """;

    private static readonly NewEvent[] One = [new("type", "key", "1"u8.ToArray())];

    [Fact]
    public async Task A_topic_above_the_limit_is_refused_until_another_is_deleted()
    {
        await using var cluster = await LocalCluster.StartAsync("events.max-topics = 2");
        var (first, second) = (cluster.Nodes[0], cluster.Nodes[1]);
        (await first.Topics.PublishAsync("a", One)).EnsureSuccess();
        await AssertFullAsync("events.max-topics is 2", () => first.Topics.PublishAllAsync([new("b", One), new("c", One)]));
        Assert.Empty(WarningsOf(first));
        await first.Topics.PublishAllAsync([new("a", One), new("b", One), new("b", One)]);

        AssertFull("events.max-topics is 2", await first.Topics.PublishAsync("c", One));
        await AssertFullAsync("events.max-topics is 2", () => first.Topics.ConfigureAsync("c", new()));
        await AssertFullAsync("events.max-topics is 2", () => first.Topics.ConfigureGroupAsync("c", "g", new()));
        Assert.Contains("events.max-topics is 2", Assert.Single(WarningsOf(first)));
        (await first.Topics.PublishAsync("a", One)).EnsureSuccess();
        await first.Keys.PutAsync("key", "1"u8.ToArray());

        await second.Topics.ChangeAsync(new DeleteTopic("b"));
        (await first.Topics.PublishAsync("c", One)).EnsureSuccess();
        Assert.Equal(["a", "c"], (await second.Topics.ListAsync()).Select(topic => topic.Topic));
    }

    [Fact]
    public async Task To_delete_and_compact_keys_without_values_makes_room()
    {
        await using var cluster = await StartOneAsync("keys.quota-bytes = 1000");
        var node = cluster.Nodes[0];
        var key = new string('k', 1000);
        await node.Keys.PutAsync(key, "");
        await node.Keys.DeleteAsync(key);
        await Assert.ThrowsAsync<ActorCluster.Client.ActorClusterException>(() => node.Keys.PutAsync("b", "1"));

        (await node.Sagas.ExecuteAsync([new() { Compact = new() { Revision = 3 } }])).EnsureSuccess();

        Assert.Equal(4, await node.Keys.PutAsync("b", "1"));
    }

    [Fact]
    public async Task A_compaction_lets_puts_in_while_a_backup_is_written()
    {
        await using var cluster = await StartOneAsync("keys.quota-bytes = 1MiB");
        var node = cluster.Nodes[0];
        await node.Keys.PutAsync("a", new byte[600_000]);
        var revision = await node.Keys.PutAsync("a", new byte[600_000]);
        TaskCompletionSource begun = new(), resumed = new();
        var backup = ActorCluster.Backups.BackupWriter.WriteAsync(node.Replica, _ =>
        {
            begun.TrySetResult();
            return resumed.Task;
        });
        await begun.Task;
        await Assert.ThrowsAsync<ActorCluster.Client.ActorClusterException>(() => node.Keys.PutAsync("b", "1"));
        (await node.Sagas.ExecuteAsync([new() { Compact = new() { Revision = revision } }])).EnsureSuccess();

        await node.Keys.PutAsync("b", "1");
        resumed.SetResult();
        await backup;
    }

    [Fact]
    public async Task A_node_catches_up_before_it_refuses_a_put_for_the_quota()
    {
        var settings = Replication.Given.Settings(Replication.Given.N1);
        var view = new NodeView(settings.Name);
        new NodeView.KeysWriter(view).KeySpace = new(2, []);
        var capacity = new NodeCapacity(
            settings with { Keys = settings.Keys with { QuotaBytes = 1 } }, view, CatchUpAsync, (_, _) => Task.FromResult(new Answer()));
        var put = Admitted.Of(Replication.Given.Command("k", "v"));

        Assert.Null((await capacity.ExecuteAsync(put, put.FindLimits(), default)).Failure);

        Task<ReadAnswer> CatchUpAsync(Core.Query? query, CancellationToken cancellation)
        {
            new NodeView.KeysWriter(view).KeySpace = new(0, []);
            return Task.FromResult<ReadAnswer>(null!);
        }
    }

    [Theory]
    [InlineData(2, 66, false)]
    [InlineData(2, 67, true)]
    [InlineData(100, 200, false)]
    [InlineData(100, 201, true)]
    public void Large_results_may_take_the_quota_once_more_and_at_least_64_MiB(long quotaMiB, long sizeMiB, bool isRefused)
    {
        var view = new NodeView(Replication.Given.N1);
        new NodeView.KeysWriter(view).KeySpace = new(sizeMiB << 20, []);
        var quota = new SpaceQuota("a", () => quotaMiB << 20, view, () => 0);

        Assert.Equal(isRefused, quota.ProblemOf(OperationCost.ContinuesWork.LimitsFor(5000)) is not null);
        Assert.Null(quota.ProblemOf(OperationCost.ContinuesWork.LimitsFor(100)));
    }

    [Theory]
    [InlineData(30, 0, null)]
    [InlineData(41, 0, "puts are refused")]
    [InlineData(41, 60, null)]
    public void Without_a_quota_keys_in_memory_may_take_two_fifths_of_the_heap(long usedMiB, long quotaMiB, string? said)
    {
        var room = new KeyRoom(quotaMiB << 20, HeapBytes: 100 << 20);
        var warning = new KeySpace(usedMiB << 20, []).Problem(room);
        Assert.True(said is null ? warning is null : warning?.Contains(said, StringComparison.Ordinal), warning);
    }

    [Fact]
    public async Task A_full_heap_refuses_events_and_sagas_but_not_what_makes_room()
    {
        await using var cluster = await StartOneAsync("");
        var node = cluster.Nodes[0];
        (await node.Topics.PublishAsync("a", One)).EnsureSuccess();
        node.Replica.Node.Checkup.Heap = new HeapWatch(100, 70, () => 99, () => { });
        node.Replica.Node.Checkup.Heap.Check();

        AssertFull("of its heap", await node.Topics.PublishAsync("a", One));
        AssertFull("of its heap", await node.Sagas.StartAsync("s", Encoding.UTF8.GetBytes(Waiting), "{}"));
        await node.Topics.ChangeAsync(new DeleteTopic("a"));
        Assert.Empty(await node.Topics.ListAsync());
    }

    [Fact]
    public async Task A_full_heap_refuses_registers_and_more_shared_data_but_not_what_makes_room()
    {
        await using var cluster = await StartOneAsync("");
        var (node, shared) = (cluster.Nodes[0], cluster.Nodes[0].Shared);
        await node.Registers.SetAsync("r", new byte[1]);
        await shared.Set("s").AddAsync("a");
        await shared.Counter("c").IncrementAsync();
        node.Replica.Node.Checkup.Heap = new HeapWatch(100, 70, () => 99, () => { });
        node.Replica.Node.Checkup.Heap.Check();

        Assert.Contains("of its heap", (await node.Registers.SetAsync("r", new byte[2])).Failure?.Message);
        Assert.Contains("of its heap", (await Assert.ThrowsAsync<CommandFailedException>(() => shared.Set("s").AddAsync("b"))).Message);
        await Assert.ThrowsAsync<CommandFailedException>(() => shared.Counter("new").IncrementAsync());
        Assert.Equal(1001, (await shared.Counter("c").IncrementAsync(1000)).Value);
        Assert.Empty((await shared.Set("s").RemoveAsync("a")).Value);
        Assert.True((await node.Registers.DeleteAsync("r")).Written);
    }

    [Fact]
    public async Task A_full_heap_refuses_new_events_of_persistent_actors_but_not_a_repeat()
    {
        await using var cluster = await StartOneAsync("");
        var node = cluster.Nodes[0];
        Assert.Empty(await RefusalAsync("a"));
        node.Replica.Node.Checkup.Heap = new HeapWatch(100, 70, () => 99, () => { });
        node.Replica.Node.Checkup.Heap.Check();

        Assert.Contains("of its heap", await RefusalAsync("b"));
        Assert.Empty(await RefusalAsync("a"));

        async Task<string> RefusalAsync(string id)
        {
            var append = new Actors.Wire.Append { Writer = 1, First = 1, Last = 1 };
            append.Events.Add(new Actors.Wire.StoredEvent { SequenceNr = 1, Body = Google.Protobuf.ByteString.CopyFromUtf8("event") });
            var change = new Actors.Wire.Change { Id = id, Write = 1, Append = append };
            return (await node.Replica.ActorCalls.ChangeAsync(new() { Store = "s", Items = { change } }, default))
                .Items[0].Message;
        }
    }

    [Fact]
    public async Task Many_idle_topics_expire_under_a_small_limit_of_commands()
    {
        await using var cluster = await StartOneAsync("requests.max-bytes = 2KiB");
        var topics = cluster.Nodes[0].Topics;
        await Task.WhenAll(Enumerable.Range(0, 60).Select(async i =>
        {
            await topics.ConfigureAsync($"{i}{new string('t', 190)}", new() { MaxAgeMs = 1000 });
            (await topics.PublishAsync($"{i}{new string('t', 190)}", One)).EnsureSuccess();
        }));

        await Eventually.HoldsAsync("all have expired", async () => (await topics.ListAsync()).All(topic => topic.FirstOffset == 2));
    }

    [Fact]
    public async Task The_groups_of_all_topics_count_together_also_after_a_restart()
    {
        await using var cluster = await StartOneAsync("events.max-groups = 2");
        (await cluster.Nodes[0].Topics.PublishAsync("a", One)).EnsureSuccess();
        await cluster.Nodes[0].Topics.ConfigureGroupAsync("a", "g", new());
        await cluster.Nodes[0].Topics.ConfigureGroupAsync("b", "g", new());
        await cluster.KillAsync(cluster.Nodes[0]);
        await cluster.StartNodesAsync([new("n1")]);

        var topics = cluster.Nodes[0].Topics;
        await AssertFullAsync("events.max-groups is 2", () => topics.ConfigureGroupAsync("a", "h", new()));
        await AssertFullAsync("events.max-groups is 2", () => ReceiveAsync("h"));
        AssertFull("events.max-groups is 2", await topics.FetchAsync("a", "h", "m", 1, TimeSpan.Zero));
        await ReceiveAsync("g");

        await topics.ChangeAsync(new DeleteTopic("b"));
        await ReceiveAsync("h");

        Task ReceiveAsync(string group) => topics.Calls.ReceiveAsync(new ReceiveEvents("a", group, "m", 1), TimeSpan.Zero, default);
    }

    [Fact]
    public async Task At_the_limit_a_start_can_be_repeated_and_a_running_saga_ends()
    {
        await using var cluster = await StartOneAsync("sagas.max-unfinished = 1, events.max-topics = 1");
        var sagas = cluster.Nodes[0].Sagas;
        await cluster.Nodes[0].Topics.ConfigureAsync("only", new());
        (await StartAsync("first", Parent)).EnsureSuccess();
        AssertFull("sagas.max-unfinished is 1", await StartAsync("second", Waiting));
        (await StartAsync("first", Parent)).EnsureSuccess();

        (await sagas.Interventions.SignalAsync("first", "go")).EnsureSuccess();
        Assert.Equal(SagaStatus.Completed, (await sagas.WhenEndedAsync("first").WaitAsync(LocalCluster.Patience))!.Status);
        (await StartAsync("second", Waiting)).EnsureSuccess();

        Task<Answer> StartAsync(string id, string definition) => sagas.StartAsync(id, Encoding.UTF8.GetBytes(definition), "{}");
    }

    [Fact]
    public async Task At_the_limit_a_definition_that_starts_itself_fails()
    {
        await using var cluster = await StartOneAsync("sagas.max-unfinished = 3");
        var sagas = cluster.Nodes[0].Sagas;
        sagas.Registry.Register(SagaDefinition.Named("ping").Child("next", "pong"));
        sagas.Registry.Register(SagaDefinition.Named("pong").Child("next", "ping").Child("more", "ping"));

        (await sagas.StartAsync("s", "ping", "{}")).EnsureSuccess();

        Assert.Equal(SagaStatus.Compensated, (await sagas.WhenEndedAsync("s").WaitAsync(LocalCluster.Patience))!.Status);
        var last = await sagas.WhenEndedAsync("s:next:next");
        Assert.Contains("'pong' starts itself several times, and there is no room for more unfinished sagas", SagaJson.ErrorOf(last!));
    }

    [Theory, Long]
    [InlineData(true, SagaStatus.Completed)]
    [InlineData(false, SagaStatus.Stuck)]
    internal async Task After_its_pivot_a_saga_that_starts_itself_waits_a_while_for_room(bool getsRoom, SagaStatus end)
    {
        await using var cluster = await StartOneAsync($"sagas {{ max-unfinished = 2, step-timeout = {(getsRoom ? "5m" : "2s")} }}");
        var sagas = cluster.Nodes[0].Sagas;
        sagas.Registry.Register(SagaDefinition.Named("renew").Step("pay", (_, _) => Task.FromResult("")).AsPivot()
            .Child("next", "renew", _ => "0").When(step => step.Input != "0")
            .Child("more", "renew", _ => "0").When(step => step.Input != "0"));
        (await sagas.StartAsync("other", Encoding.UTF8.GetBytes(Waiting), "{}")).EnsureSuccess();
        (await sagas.StartAsync("s", "renew", "1")).EnsureSuccess();
        await WhenAsync("it has paid", saga => saga.History.Any(entry => entry.Outcome == "succeeded"));

        if (getsRoom)
        {
            (await sagas.Interventions.CancelAsync("other")).EnsureSuccess();
        }

        await WhenAsync($"it is {end}", saga => saga.Status == end);

        Task WhenAsync(string what, Func<SagaState, bool> holds) => Eventually.HoldsAsync(what, async () =>
            holds(((SagaQueryResult)(await cluster.Nodes[0].ReadAsync(new SagaQuery("s"), Consistency.Local, default)).Result!).Saga));
    }

    [Fact]
    public async Task Concurrent_requests_at_a_node_do_not_pass_a_limit_together()
    {
        await using var cluster = await StartOneAsync("events.max-topics = 50, events.max-groups = 3, sagas.max-unfinished = 4");
        var (topics, sagas) = (cluster.Nodes[0].Topics, cluster.Nodes[0].Sagas);
        (await topics.PublishAsync("first", One)).EnsureSuccess();
        Assert.Equal(49, await AcceptedOfHundredAsync(i => topics.PublishAsync($"t{i}", One)));
        Assert.Equal(3, await AcceptedOfHundredAsync(i => topics.FetchAsync("first", $"g{i}", "m", 1, TimeSpan.Zero)));
        Assert.Equal(4, await AcceptedOfHundredAsync(i => sagas.StartAsync($"s{i}", Encoding.UTF8.GetBytes(Waiting), "{}")));
    }

    [Fact]
    public async Task Concurrent_requests_for_the_same_name_share_the_last_place()
    {
        await using var cluster = await StartOneAsync("events.max-topics = 1, sagas.max-unfinished = 1");
        var node = cluster.Nodes[0];
        Assert.Equal(100, await AcceptedOfHundredAsync(_ => node.Topics.PublishAsync("t", One)));
        Assert.Equal(100, await AcceptedOfHundredAsync(_ => node.Sagas.StartAsync("s", Encoding.UTF8.GetBytes(Waiting), "{}")));
    }

    private static async Task<int> AcceptedOfHundredAsync(Func<int, Task<Answer>> request)
    {
        var answers = await Task.WhenAll(Enumerable.Range(0, 100).Select(request));
        Assert.All(answers.Where(answer => answer.Failure is not null), answer => AssertFull("no room", answer));
        return answers.Count(answer => answer.Failure is null);
    }

    private static Task<LocalCluster> StartOneAsync(string settings) =>
        LocalCluster.OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, [new("n1")], settings);

    private static IEnumerable<string> WarningsOf(ClusterNode node) =>
        node.Replica.Status().Warnings.Where(text => text.Contains("no room"));

    private static void AssertFull(string limit, Answer answer)
    {
        Assert.Equal(Code.NoSpace, answer.Failure?.Code);
        Assert.Contains(limit, answer.Failure!.Message);
    }

    private static async Task AssertFullAsync(string limit, Func<Task> call)
    {
        var refusal = await Assert.ThrowsAsync<CommandFailedException>(call);
        Assert.Equal(Code.NoSpace, refusal.Code);
        Assert.Contains(limit, refusal.Message);
    }
}
