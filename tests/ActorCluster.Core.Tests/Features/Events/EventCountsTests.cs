using ActorCluster.Core.Events;
using ActorCluster.Core.Raft;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class EventCountsTests
{
    private static readonly string[] Topics = ["a", "b", "c"];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_numbers_of_topics_and_groups_follow_every_change_and_survive_snapshots(ulong seed)
    {
        var (rng, replica) = (new Rng(seed), new RestartingReplica(null));
        for (var step = 1; step <= 500; step++)
        {
            var (topic, group) = (Topics[rng.Between(0, 2)], $"g{rng.Between(0, 2)}");
            EventOperation[] choices =
            [
                new Publish(topic, [new("", "", "1"u8.ToArray())]), new ConfigureTopic(topic, new()), new DeleteTopic(topic),
                new ConfigureGroup(topic, group, new()), new ReceiveEvents(topic, group, "m", 1), new FetchGroup(topic, group, "m", 1, 5),
                new DeleteGroup(topic, group),
            ];
            replica.Append(choices[rng.Between(0, choices.Length - 1)], step);
            if (step % 20 == 0)
            {
                replica.Snapshot(movesToFiles: false, isWhole: true);
                replica.Restart();
            }

            var store = replica.Store;
            Assert.Equal((store.LastOffsets().Count, store.GroupPositions().Count()), (store.TopicCount, store.GroupCount));
        }
    }
}
