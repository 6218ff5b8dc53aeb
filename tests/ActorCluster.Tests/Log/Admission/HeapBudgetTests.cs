using ActorCluster.Auth.Wire;
using ActorCluster.Core.Events;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Spaces;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Subscriptions;
using ActorCluster.Core.Workflows;
using ActorCluster.Events;
using ActorCluster.Machine;
using ActorCluster.Spaces;
using ActorCluster.Subscriptions;
using ActorCluster.Workflows;
using Google.Protobuf;
using Xunit;
using AlarmAction = ActorCluster.Kv.Wire.AlarmRequest.Types.AlarmAction;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;
using Operation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Tests.Node;

public sealed class HeapBudgetTests
{
    private const int BudgetBytes = 64 << 10;
    private const string Setting = "actorcluster.memory.state-bytes";

    private static readonly MemberName Outsider = new("", null, -1);

    /// <summary>Each kind's name in a refusal, and the operations that create and delete the thing with a number.</summary>
    private static readonly (string Name, Func<int, Operation> Create, Func<int, Operation[]> Delete)[] Kinds =
    [
        ("topics", i => Of(new ConfigureTopic($"t{i}", new())), i => [Of(new DeleteTopic($"t{i}"))]),
        ("partitions", i => Of(new ShapeTopic($"t{i}", IsNew: true, 100)), i => [Of(new DeleteTopic($"t{i}"))]),
        ("consumer groups",
            i => Of(new ConfigureGroup("base", $"g{i}", new() { Filter = new() { KeyPrefix = new('k', 200) } })),
            i => [Of(new DeleteGroup("base", $"g{i}"))]),
        ("group members", i => Of(new ReceiveEvents("base", "base", $"m{i}", 1)), i => [Of(new LeaveGroup("base", "base", $"m{i}"))]),
        ("offsets of Kafka groups",
            i => Of(
                new CommitOffsets($"g{i}", Outsider, 0, [.. Enumerable.Range(0, 50).Select(p => new PartitionCommit("base", p, 0, ""))])),
            i => [Of(new DeleteKafkaGroup($"g{i}"))]),
        ("Kafka groups",
            i => Of(new JoinMember($"g{i}", "consumer", new("m", null, "", "", 600_000, 600_000, [new("range", new byte[4000])]), true)),
            i => [Of(new RemoveMembers($"g{i}", [new("m", null, 0)])), Of(new DeleteKafkaGroup($"g{i}"))]),
        ("users and roles",
            i => new() { Auth = new() { Kind = ChangeAuth.Types.Kind.AddUser, User = $"{i}".PadRight(1000, 'u') } },
            i => [new() { Auth = new() { Kind = ChangeAuth.Types.Kind.DeleteUser, User = $"{i}".PadRight(1000, 'u') } }]),
        ("leases", i => new() { Leases = new() { Grant = new() { Id = i, TtlSeconds = 3600 } } },
            i => [new() { Leases = new() { Revoke = i } }]),
        ("alarms", i => AlarmOf(i, AlarmAction.Activate), i => [AlarmOf(i, AlarmAction.Deactivate)]),
        ("subscriptions",
            i => SubscriptionKinds.ToWire(new PutSubscription(new("base", $"s{i}", default, "w"), false)),
            i => [SubscriptionKinds.ToWire(new DeleteSubscription("base", $"s{i}"))]),
        ("forwards",
            i => SpaceKinds.ToWire(new PutForward(new("base", "other", $"t{i}", 1))),
            i => [SpaceKinds.ToWire(new DeleteForward(new("base", "other", $"t{i}", 1)))]),
        ("workers",
            i => WorkflowCommands.ToWire(new ConnectWorker(new(i, "n1") { Limits = new(5, 0, 1000, 1000, 1 << 20, 1000) })),
            i => [WorkflowCommands.ToWire(new DisconnectWorker(i, 0))]),
    ];

    [Fact, Long]
    public async Task Each_kind_is_refused_by_name_while_keys_and_events_work_and_deleting_makes_room()
    {
        await using var cluster = await StartAsync($"memory.state-bytes = {BudgetBytes}");
        var node = cluster.Nodes[0];
        await RunAsync(node, Of(new ShapeTopic("base", IsNew: true, 50)));
        await RunAsync(node, Of(new ConfigureGroup("base", "base", new() { SessionTimeoutMs = 600_000 })));
        foreach (var (name, create, delete) in Kinds)
        {
            var count = 0;
            Machine.Wire.Answer answer;
            while ((answer = await node.ExecuteAsync(CommandBytes.Of(create(count + 1)), default)).Failure is null)
            {
                Assert.True(++count < 1000, $"{name} have no limit");
            }

            Assert.True(count > 0 && answer.Failure.Code == Code.NoSpace, $"{name}: {answer.Failure}");
            Assert.Contains(name, answer.Failure.Message);
            Assert.Contains(Setting, answer.Failure.Message);

            // It is an alarm's purpose to refuse puts.
            await (name == "alarms" ? Task.CompletedTask : node.Keys.PutAsync("key", name));
            (await node.Topics.PublishAsync("base", [new("", "", "1"u8.ToArray())])).EnsureSuccess();
            foreach (var operation in Enumerable.Range(1, count).SelectMany(delete).Append(create(count + 1)).Concat(delete(count + 1)))
            {
                await RunAsync(node, operation);
            }
        }
    }

    [Fact]
    public async Task Commands_in_flight_cannot_overdraw_the_budget_together()
    {
        await using var cluster = await StartAsync($"memory.state-bytes = {BudgetBytes}");
        var node = cluster.Nodes[0];

        await Task.WhenAll(Enumerable.Range(0, 200).Select(i => node.ExecuteAsync(CommandBytes.Of(Kinds[0].Create(i)), default)));

        Assert.InRange(node.Replica.View.Heap.Total, BudgetBytes - 2048, BudgetBytes);
        Assert.Contains(node.Replica.Status().Warnings, warning => warning.Contains("above all topics") && warning.Contains(Setting));
    }

    [Fact]
    public async Task Message_IDs_registers_shared_data_and_actor_stores_count_too()
    {
        await using var cluster = await StartAsync($"memory.state-bytes = {BudgetBytes}");
        var node = cluster.Nodes[0];
        await AssertRefusedAsync("registers", async i => (await node.Registers.SetAsync($"r{i}", new byte[30_000])).Failure?.Message);
        await Task.WhenAll(Enumerable.Range(0, 5).Select(i => node.Registers.DeleteAsync($"r{i}")));
        await AssertRefusedAsync("shared data", async i =>
            (await Record.ExceptionAsync(() => node.Shared.Map($"m{i}").SetAsync("k", new string('v', 10_000))))?.Message);
        await AssertRefusedAsync("actor stores", async i =>
        {
            var append = new ActorStores.Wire.Append { Writer = 1, First = 1, Last = 1 };
            append.Events.Add(new ActorStores.Wire.StoredEvent { SequenceNr = 1, Body = ByteString.CopyFromUtf8("event") });
            var changes = new ActorStores.Wire.Changes { Store = $"s{i}" };
            changes.Items.Add(new ActorStores.Wire.Change { Id = "a", Write = 1, Append = append });
            return (await node.ExecuteAsync(CommandBytes.Of(new Operation { Actors = changes }), default)).Failure?.Message;
        });

        await using var other = await StartAsync($"memory.state-bytes = {BudgetBytes / 2}");
        await AssertRefusedAsync("events", async i =>
            (await other.Nodes[0].Topics.PublishAsync("t", [new("", "", "1"u8.ToArray()) { MessageId = $"{i}".PadRight(1024) }]))
                .Failure?.Message);
    }

    [Fact]
    public async Task A_group_whose_unsettled_events_fill_the_budget_still_gets_all_its_events_in_order()
    {
        await using var cluster = await StartAsync($"memory.state-bytes = {BudgetBytes}");
        var node = cluster.Nodes[0];
        var calls = node.Replica.TopicService.Calls;
        var receive = new ReceiveEvents("t", "g", "m", 50) { RedeliverAfterMs = 600_000 };
        await RunAsync(node, Of(new ConfigureGroup("t", "g", new() { SessionTimeoutMs = 600_000 })));
        await PublishAsync(count: 200);

        // The search for a second key opens all events.
        var received = await calls.ReceiveAsync(receive with { OnePerKey = true }, TimeSpan.Zero, default);
        await PublishAsync(count: 200);
        var full = node.Replica.View.Heap[HeapKind.GroupMembers];

        Assert.Empty((await calls.ReceiveAsync(receive, TimeSpan.FromMilliseconds(1), default)).Events);
        Assert.Equal(full, node.Replica.View.Heap[HeapKind.GroupMembers]);
        var newcomer = await Assert.ThrowsAsync<CommandFailedException>(
            () => calls.ReceiveAsync(receive with { Member = "other" }, TimeSpan.Zero, default));
        Assert.Equal(Code.NoSpace, newcomer.Code);

        List<long> offsets = [];
        while (received.Events.Count > 0)
        {
            long[] held = [.. received.Events.Select(each => each.Event.Offset.Value)];
            offsets.AddRange(held);
            await calls.ChangeAsync(new SettleEvents("t", "g", "m", received.Generation, Settlement.Acknowledge, held), default);
            received = await calls.ReceiveAsync(receive, TimeSpan.Zero, default);
        }

        Assert.Equal(Enumerable.Range(1, 400).Select(offset => (long)offset), offsets);

        async Task PublishAsync(int count) =>
            (await node.Topics.PublishAsync("t", [.. Enumerable.Repeat(new Core.Events.NewEvent("", "key", new byte[100]), count)]))
                .EnsureSuccess();
    }

    [Fact]
    public async Task A_flood_of_events_leaves_each_running_kind_some_room()
    {
        await using var cluster = await StartAsync("memory.state-bytes = 1MiB");
        var node = cluster.Nodes[0];
        await RunAsync(node, Of(new ConfigureGroup("base", "base", new() { SessionTimeoutMs = 600_000 })));
        node.Replica.View.Heap.Add(HeapKind.Events, 2 << 20);

        foreach (var (name, create, _) in Kinds.Where(kind => kind.Name is "leases" or "workers" or "Kafka groups" or "group members"))
        {
            await RunAsync(node, create(1));
            await AssertRefusedAsync(name, async i => (await node.ExecuteAsync(CommandBytes.Of(create(i + 2)), default)).Failure?.Message);
        }

        await RunAsync(node, Start(0));
        await AssertRefusedAsync(
            "workflow tasks", async i => (await node.ExecuteAsync(CommandBytes.Of(Start(i + 1)), default)).Failure?.Message);
        Assert.Null(Isolate(0));
        await AssertRefusedAsync("breakers", i => Task.FromResult(Isolate(i + 1)));

        static Operation Start(int number) => WorkflowCommands.ToWire(new StartWorkflow($"w{number}", $"name{number}", null));

        string? Isolate(int number)
        {
            var problem = node.Breakers.MakeRoomFor($"service{number}");
            node.Breakers.Isolate($"service{number}");
            return problem;
        }
    }

    private static async Task AssertRefusedAsync(string kind, Func<int, Task<string?>> create)
    {
        string? refusal = null;
        for (var i = 0; refusal is null && i < 200; i++)
        {
            refusal = await create(i);
        }

        Assert.Contains($"no room for more {kind}", refusal);
    }

    private static Task<LocalCluster> StartAsync(string settings) =>
        LocalCluster.OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, [new("n1")], settings);

    private static async Task RunAsync(ClusterNode node, Operation operation) =>
        (await node.ExecuteAsync(CommandBytes.Of(operation), default)).EnsureSuccess();

    private static Operation Of(TopicChange change) => TopicChangeTranslation.OperationOf(change);

    private static Operation Of(KafkaOperation operation) =>
        WireOperations.Of(LogKind.KafkaChange, KafkaCoding.Encode(operation).Span);

    private static Operation AlarmOf(int member, AlarmAction action) =>
        new() { Alarm = new() { MemberID = (ulong)member, Action = action } };
}
