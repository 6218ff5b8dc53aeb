using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Tests.TestSupport;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class CancelDelayedTests
{
    public static TheoryData<int> Seeds => [.. Tier.Seeds(1, 10)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_topic_appends_exactly_the_delayed_events_that_were_not_canceled(int seed)
    {
        var random = new Random(seed);
        var bus = new EventBus();
        List<(long Due, string Key, string Type)> waiting = [];
        List<(string Key, string Type)> appended = [];
        for (var step = 0; step < 300; step++)
        {
            var key = $"k{random.Next(4)}";
            var type = new[] { "", "a", "b" }[random.Next(3)];
            switch (random.Next(40))
            {
                case < 22:
                    var delayMs = random.Next(1, 200);
                    bus.Do(new Publish("t", [new(type, key, default)]) { DelayMs = delayMs });
                    waiting.Add((bus.Now + delayMs, key, type));
                    break;
                case < 30:
                    bus.Do(CancelDelayed.Decode(RetiredParts.Encode(new CancelDelayed("t", key, type))));
                    waiting.RemoveAll(each => each.Key == key && (type == "" || each.Type == type));
                    break;
                case < 38:
                    bus.Now += 30;
                    bus.Try(new MaintainTopic("t"));
                    var due = waiting.Where(each => each.Due <= bus.Now).OrderBy(each => each.Due);
                    appended.AddRange(due.Select(each => (each.Key, each.Type)));
                    waiting.RemoveAll(each => each.Due <= bus.Now);
                    break;
                case 38:
                    bus.Reload();
                    break;
                default:
                    bus.Try(new DeleteTopic("t"));
                    waiting.Clear();
                    appended.Clear();
                    break;
            }

            Assert.Equal(appended, bus.Read("t").Select(each => (each.Key, each.Type)));
        }
    }
}
