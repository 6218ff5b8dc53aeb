using ActorCluster.Core.Events;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Tests.Events;
using ActorCluster.Core.Tests.Kafka;
using Xunit;

namespace ActorCluster.Core.Tests.Machine;

public sealed class HeapTallyTests
{
    private readonly EventBus _bus = new();

    private HeapTally Heap => _bus.State.Context.Heap;

    [Fact]
    public void A_loaded_state_weighs_the_same_and_deleting_takes_all_of_it_back()
    {
        _bus.Agree();
        _bus.Run<Outcome>(new ShapeTopic("t", IsNew: true, Partitions: 10));
        _bus.Configure(new() { Filter = new() { KeyPrefix = "k" } });
        _bus.Do(new Publish("t", [EventBus.EventOf("k1", id: "first"), EventBus.EventOf("k2")]));
        _bus.Take("a");
        _bus.Refuse("a", 1);
        _bus.Commit(3, 0);
        HeapKind[] kinds =
        [
            HeapKind.Topics, HeapKind.Partitions, HeapKind.ConsumerGroups, HeapKind.GroupMembers, HeapKind.KafkaOffsets,
            HeapKind.KafkaGroups, HeapKind.Events,
        ];
        var before = Array.ConvertAll(kinds, kind => Heap[kind]);
        Assert.DoesNotContain(0, before);

        _bus.Reload();
        Assert.Equal(before, Array.ConvertAll(kinds, kind => Heap[kind]));

        _bus.Run<GroupOutcome>(new DeleteKafkaGroup("g"));
        _bus.Do(new DeleteTopic("t"));
        Assert.Equal(0, Heap.Total);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_deleted_topic_leaves_the_heap_and_its_successor_continues_its_counters(bool isAgreedFirst)
    {
        _bus.Do(new AgreeOnFormat(isAgreedFirst ? LogFormat.SafeDeployments : AgreeOnFormat.CheckedOutcomes));
        _bus.Publish("a", "b");
        var generation = ((Received)_bus.Do(new ReceiveEvents("t", "g", "m", 1))).Generation;
        _bus.Do(new DeleteTopic("t"));
        Assert.Equal(isAgreedFirst, _bus.State.Counts.FindTopic("t") is null);

        _bus.Do(new AgreeOnFormat(LogFormat.SafeDeployments));
        _bus.Reload();

        Assert.Null(_bus.State.Counts.FindTopic("t"));
        _bus.Do(new Publish("t", [EventBus.EventOf("c")]) { ExpectedLast = new(2) });
        Assert.Equal(3, _bus.State.Counts.LastOffsetOf("t").Value);
        Assert.Equal(1, _bus.State.Counts.FindTopic("t")!.Partitions.NextOf(0));
        Assert.True(((Received)_bus.Do(new ReceiveEvents("t", "g", "m", 1))).Generation > generation);
    }

    [Fact]
    public void A_tally_takes_its_bytes_along_to_another_parent()
    {
        HeapTally node = new(), replica = new(), state = new();
        state.Add(HeapKind.Topics, 5);
        replica.MoveTo(node);
        state.MoveTo(replica);
        state.Set(HeapKind.Leases, 2);
        Assert.Equal((5, 7), (node[HeapKind.Topics], node.Total));

        replica.MoveTo(null);
        state.Add(HeapKind.Topics, 1);
        Assert.Equal(0, node.Total);
    }
}
