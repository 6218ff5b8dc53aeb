using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Machine;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.Tests.Kafka;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

/// <summary>Most tests have nine events in three files, and lose offsets 4 to 6.</summary>
public sealed class LostEventsTests
{
    private static readonly LostEvents Middle = new("t", 4, 6);

    private readonly EventBus _bus = new();
    private readonly List<MemoryEventFile> _files = [];

    public LostEventsTests()
    {
        _bus.Do(new AgreeOnFormat(LogFormat.Known));
        Losses.IsOnlyCopy = true;
    }

    private EventLosses Losses => _bus.State.EventArchive.Losses;

    private EventLog Log => _bus.State.Context.Topic("t").Log;

    [Fact]
    public void A_reader_gets_the_events_on_both_sides_and_an_error_between_them()
    {
        LoseMiddle();

        Assert.Equal("1 2 3", Read(from: 1));
        Assert.Equal(Middle, Assert.Throws<LostEventsException>(() => Read(from: 4)).Lost);
        Assert.Equal("7 8 9", Read(from: 7));

        Accept();
        Assert.Equal("1 2 3 7 8 9", Read(from: 1));
    }

    [Fact]
    public void A_member_with_peers_applies_nothing_without_the_events()
    {
        LoseMiddle();
        Losses.IsOnlyCopy = false;

        Assert.Throws<InvalidDataException>(() => _bus.Receive("m"));
    }

    [Theory]
    [InlineData(false, "7 8 9", 3)]
    [InlineData(true, "4 5 6 7 8 9", 0)]
    public void A_group_waits_until_the_loss_is_accepted_or_the_file_is_back(bool isPutBack, string rest, long missed)
    {
        LoseMiddle();
        Assert.Equal("1 2 3", _bus.Receive("m"));
        _bus.Acknowledge("m", 1, 2, 3);
        Assert.Equal("", _bus.Receive("m"));
        Assert.Equal(Middle.Message, _bus.State.Ask(new ReceiveDueQuery("t", "g", "m") { FailsAtLoss = true }).Rejection?.Message);

        _files[1].IsDamaged = !isPutBack;
        Accept();

        Assert.Equal((rest, missed), (_bus.Receive("m"), _bus.Group.Missed));
    }

    [Fact]
    public void An_exclusive_member_waits_too()
    {
        LoseMiddle();
        var fetch = new FetchGroup("t", "g", "m", 100, 1000);
        Assert.Equal(3, ((Fetched)_bus.Do(fetch)).Events.Count);
        _bus.Do(new AcknowledgeGroup("t", "g", "m", new(3)));

        Assert.Empty(((Fetched)_bus.Do(fetch)).Events);
        Assert.Equal(Middle, _bus.Ask<GroupResult>(new GroupQuery("t", "g")).Loss);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_a_replay_commits_with_deliveries_that_the_loss_has_prevented(bool isReplay)
    {
        LoseMiddle();
        Losses.ReplaysThrough = isReplay ? long.MaxValue : 0;
        _bus.Receive("m");

        for (var offset = 1; offset <= 8; offset++)
        {
            var delivery = new RequireDelivery("t", "g", "m", Generation: 1, offset, Delivery: 1);
            _bus.Try(delivery, delivery.Acknowledgement, new Publish("out", [EventBus.EventOf("")]));
        }

        Assert.Equal(isReplay ? (8, 8) : (3, 3), (_bus.Read("out").Count, (int)_bus.Group.Position));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_replay_keeps_the_commits_of_members_that_share_events_without_keys(bool isDamaged)
    {
        for (var file = 0; file < 3; file++)
        {
            File([.. Enumerable.Repeat(EventBus.EventOf("", size: 2000), 3)]);
        }

        Losses.ReplaysThrough = long.MaxValue;
        if (isDamaged)
        {
            Damage(1);
        }

        _bus.Receive("a", max: 6);
        _bus.Receive("b", max: 3);
        _bus.Acknowledge("a", 1, 2, 3, 4, 5, 6);
        _bus.Receive("a");
        for (var offset = 7; offset <= 9; offset++)
        {
            var delivery = new RequireDelivery("t", "g", "b", Generation: 2, offset, Delivery: 1);
            _bus.Do(delivery, delivery.Acknowledgement, new Publish("out", [EventBus.EventOf("")]));
        }

        Assert.Equal((3, 9), (_bus.Read("out").Count, (int)_bus.Group.Position));
    }

    [Fact]
    public void Only_rejections_that_may_depend_on_lost_events_stop_a_replay()
    {
        LoseMiddle();
        Losses.ReplaysThrough = long.MaxValue;
        _bus.Receive("m");
        _bus.Do(new ConfigureTopic("t", new() { IndexByKey = true }));
        var delivery = new RequireDelivery("t", "g", "m", Generation: 1, Offset: 1, Delivery: 1);
        var late = delivery with { Generation = 2 };
        var publish = new Publish("t", [EventBus.EventOf("a")]);

        Assert.False(Stops(new DeleteTopic("absent")));
        Assert.False(Stops(delivery with { Topic = "other" }, publish));
        Assert.False(Stops(delivery, delivery.Acknowledgement, publish with { Topic = "out", ExpectedLast = new(7) }));
        Assert.False(Stops(late.Acknowledgement));
        Assert.False(Stops(late, late.Acknowledgement));
        Assert.False(Stops(new AcknowledgeGroup("t", "g", "m", new(99))));
        Assert.True(Stops(late, late.Acknowledgement, publish));
        Assert.True(Stops(delivery with { Topic = "t.g.dead" }, publish));
        Assert.True(Stops(publish with { ExpectedVersions = [new("a", 3)] }));
        Assert.True(Stops(new EraseStream("t", "a")));

        bool Stops(params Operation[] operations)
        {
            Assert.NotNull(_bus.Try(operations).Rejection);
            return ReplayRejections.MayLoseWrite(new(_bus.Now, operations), _bus.State.Context);
        }
    }

    [Fact]
    public void A_Kafka_fetch_fails_only_at_the_lost_offsets()
    {
        LoseMiddle();

        Assert.Equal((KafkaError.None, 3), (_bus.Fetch(0, 0).Error, _bus.Fetch(0, 0).Events.Count));
        Assert.Equal(KafkaError.CorruptMessage, _bus.Fetch(0, 3).Error);

        Accept();
        Assert.Equal([7, 8, 9], _bus.Fetch(0, 3).Events.Select(each => each.Offset.Value));
    }

    [Fact]
    public void A_stream_is_not_read_without_its_lost_event_until_that_is_accepted()
    {
        _bus.Do(new ConfigureTopic("t", new() { IndexByKey = true }));
        LoseMiddle();
        var query = new StreamQuery("t", "a", 100, int.MaxValue);
        Assert.Equal(Middle, Assert.Throws<LostEventsException>(() => _bus.State.Ask(query)).Lost);

        Accept();

        Assert.Equal([1, 3], _bus.Ask<StreamPage>(query).Events.Select(each => each.Version));
    }

    [Fact]
    public void Under_any_seed_retention_and_compaction_go_on_and_the_totals_stay_exact()
    {
        foreach (var seed in Tier.Seeds(0, Tier.Pick(200, 3000)))
        {
            var failure = Record.Exception(() => new LostEventsTests().Simulate(new(seed)));
            Assert.True(failure is null, $"seed {seed}: {failure}");
        }
    }

    private void Simulate(Random random)
    {
        var retention = new TopicOptions { MaxBytes = random.Next(3) * 900, MaxAgeMs = random.Next(2) * 200_000 };
        _bus.Do(new ConfigureTopic("t", retention with { Compact = random.Next(2) == 0 }));
        _bus.Configure(new());
        Action[] steps =
        [
            Publish,
            Publish,
            () => Damage(random.Next(_files.Count)),
            () => _bus.Do(new MaintainTopic("t")),
            () => _bus.Ask<TopicDuties>(new TopicDutiesQuery()),
            Consume,
        ];
        Publish();
        for (var turn = 0; turn < 60; turn++)
        {
            _bus.Now += random.Next(20_000);
            (random.Next(15) == 0 ? Accept : steps[random.Next(steps.Length)])();
        }

        Accept();
        Assert.Equal(EventTally.Of(_bus.Read("t").Where(each => !each.IsGap)), new(Log.Count, Log.Bytes));

        void Publish() => File([.. Enumerable.Range(0, 5).Select(_ => EventBus.EventOf($"{random.Next(12)}", size: random.Next(1, 99)))]);

        void Consume()
        {
            foreach (var each in _bus.Take("m", max: 4))
            {
                Assert.False(each.Event.IsLost);
                _bus.Acknowledge("m", each.Event.Offset.Value);
            }
        }
    }

    private void LoseMiddle()
    {
        for (var file = 0; file < 3; file++)
        {
            File([.. "abc".Select(key => EventBus.EventOf($"{key}", size: 2000))]);
        }

        Damage(1);
    }

    private void File(NewEvent[] events)
    {
        _bus.Do(new Publish("t", events));
        Log.Seal(1);
        _files.Add(new());
        _bus.State.EventArchive.Moved(_bus.State.EventArchive.InMemory().ToDictionary(chunk => chunk, _files[^1].Append));
    }

    private void Damage(int file)
    {
        _files[file].IsDamaged = true;
        _bus.State.DropCaches();
    }

    private void Accept()
    {
        Log.Chunks.ForEach(Log.Probe);
        Losses.List().ForEach(lost => _bus.Do(AcceptLoss.Decode(Losses.Accepting(lost).Encode())));
        Assert.Empty(Losses.List());
    }

    private string Read(long from) =>
        string.Join(' ', _bus.Ask<EventsResult>(new EventsQuery("t", new(from), 100, int.MaxValue)).Events.Select(each => each.Offset));
}
