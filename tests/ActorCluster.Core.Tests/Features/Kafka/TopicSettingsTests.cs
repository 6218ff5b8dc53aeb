using ActorCluster.Core.Events;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Tests.Events;
using Xunit;

namespace ActorCluster.Core.Tests.Kafka;

public sealed class TopicSettingsTests
{
    private readonly EventBus _bus = new();

    private Dictionary<string, string> Given => _bus.Find(new ShapesQuery(["t"]) { WithSettings = true })[0].Given!;

    [Fact]
    public void Given_settings_are_bounded_and_last_as_long_as_their_topic()
    {
        var half = new string('é', SettingsChange.MaxBytes / 4);
        Assert.Equal(KafkaError.None, Set(isNew: true, "a", half));
        Assert.Equal(KafkaError.InvalidConfig, Set(isNew: false, "b", half));
        _bus.Reload();
        Assert.Equal(["a"], Given.Keys);

        _bus.Do(new DeleteTopic("t"));
        _bus.Run<Outcome>(new ShapeTopic("t", IsNew: true));
        Assert.Empty(Given);
    }

    [Fact]
    public void Reservations_are_bounded_and_expire()
    {
        for (var number = 0; number <= ReserveTopic.MaxTopics; number++)
        {
            _bus.Do(new ReserveTopic($"t{number}"));
        }

        _bus.Reload();
        Assert.False(_bus.Find(new IsReservedQuery("t0", _bus.Now)));
        Assert.True(_bus.Find(new IsReservedQuery("t1", _bus.Now)));
        Assert.False(_bus.Find(new IsReservedQuery("t1", _bus.Now + ReserveTopic.LastsMs)));
    }

    private KafkaError Set(bool isNew, string name, string value)
    {
        var shape = new ShapeTopic("t", isNew) { Given = new(ReplacesAll: false, [(name, value)]) };
        return ((Outcome)_bus.Do(SettingsChange.Decode(SettingsChange.Encode(shape)))).Error;
    }
}
