using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Tests.Events;
using ActorCluster.Core.Tests.Kv;
using Xunit;

namespace ActorCluster.Core.Tests.StateMachine;

/// <summary>One operation costs about the same among ten times as many. The memory that it allocates stands for its work.</summary>
public sealed class GrowthTests
{
    [Fact]
    public void A_publish_among_topics_that_are_at_their_limit() => AssertFlat(20, (bus, topics) =>
    {
        var names = Enumerable.Range(0, topics).Select(i => $"t{i}").ToList();
        names.ForEach(name => bus.Do(new ConfigureTopic(name, new TopicOptions { MaxEvents = 300 })));
        names.ForEach(name => bus.Do(new Publish(name, [.. Enumerable.Repeat(EventBus.EventOf("", size: 256), 301)])));
        return () => names.ForEach(name => bus.Do(new Publish(name, [EventBus.EventOf("")])));
    });

    [Fact]
    public void A_publish_among_those_of_one_transaction() => AssertFlat(200, (bus, count) =>
    {
        var publish = new Publish("t", [EventBus.EventOf("")]) { When = PublishWhen.TxnSucceeded };
        return () => bus.Do([new Txn([], [], []), .. Enumerable.Repeat(publish, count)]);
    });

    [Fact]
    public void A_read_of_the_last_key() => AssertFlat(100, (bus, count) =>
    {
        var keys = Enumerable.Range(0, count).Select(i => $"k{i}").ToList();
        keys.ForEach(key => bus.Do(KvTranscript.Put(key, "")));
        return () => keys.ForEach(_ => bus.Do(KvTranscript.Get("k", "l", limit: 1) with { SortOrder = SortOrder.Descending }));
    });

    private static void AssertFlat(int usual, Func<EventBus, int, Action> prepare)
    {
        var few = BytesOfEach(usual);
        Assert.InRange(BytesOfEach(10 * usual), 1, 3 * few);

        long BytesOfEach(int count)
        {
            var work = prepare(new EventBus(), count);
            var before = GC.GetAllocatedBytesForCurrentThread();
            work();
            return (GC.GetAllocatedBytesForCurrentThread() - before) / count;
        }
    }
}
