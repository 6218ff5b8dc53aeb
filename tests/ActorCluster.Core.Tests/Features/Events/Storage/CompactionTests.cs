using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Machine;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Tests.Kafka;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class CompactionTests
{
    private const long LagMs = 30_000;

    private readonly EventBus _bus = new();

    public CompactionTests() => _bus.Do(new AgreeOnFormat(LogFormat.SafeDeployments));

    private string Kept => string.Join(' ', _bus.Read("t").Where(each => !each.IsErased).Select(each => $"{each.Offset}{each.Key}"));

    [Fact]
    public void Replaced_events_go_after_the_lag_and_tombstones_after_their_retention()
    {
        _bus.Do(new ConfigureTopic("t", new() { Compact = true, MinCompactionLagMs = 60_000, TombstoneRetentionMs = 500 }));
        Publish("a=1 b=1 a=2 c=null b=null");
        Pass(59_999);
        Assert.Equal("1a 2b 3a 4c 5b", Kept);
        Pass(1);
        Pass(499);
        Assert.Equal("3a 4c 5b", Kept);
        Pass(1);
        Assert.Equal("3a", Kept);

        Assert.Equal((1, 5, 1), (_bus.Topic.FirstOffset, _bus.Topic.LastOffset, _bus.Topic.Events));
        Assert.Empty(_bus.Ask<TopicDuties>(new TopicDutiesQuery()).Maintenance);
        Assert.Equal(0, LostAfter(0));
        Assert.Equal("3", _bus.Receive("m"));
        _bus.Acknowledge("m", 3);
        Assert.Equal((5, 0, 0), (_bus.Group.Position, _bus.Group.Lag, _bus.Group.Missed));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public void Files_chunks_and_rows_end_near_the_size_of_the_last_values(int partitions)
    {
        var archive = _bus.State.EventArchive;
        _bus.Run<Outcome>(new ShapeTopic("t", IsNew: true, partitions));
        for (var i = 0; i < 25; i++)
        {
            var keys = Enumerable.Range(0, 1000).Select(n => n == 0 ? $"once{i}" : $"{n % 75}");
            _bus.Do(new Publish("t", [.. keys.Select(key => EventBus.EventOf(key, size: 99))]));
        }

        File();
        _bus.Do(new ConfigureTopic("t", new() { Compact = true }));
        Pass(LagMs);
        File();

        Assert.Equal(100, _bus.Topic.Events);
        Assert.InRange(archive.Files.Sum(file => file.Length), 9900, 12_000);
        Assert.Single(_bus.State.Context.Topic("t").Log.Chunks);
        Assert.InRange(Rows(PartitionTables.Runs), 0, 100 + partitions);

        void File() => archive.Moved(archive.Plan(0).ToDictionary(chunk => chunk, new MemoryEventFile().Append));
    }

    [Fact]
    public void The_index_forgets_keys_that_retention_has_removed_and_goes_with_its_topic()
    {
        _bus.Do(new ConfigureTopic("t", new() { Compact = true, MaxAgeMs = 2 * LagMs }));
        for (var window = 0; window < 50; window++)
        {
            _bus.Publish(Enumerable.Range(0, 10).Select(key => $"{window}-{key}"));
            Pass(LagMs);
        }

        Assert.InRange(Rows(EventTables.LastValues), 10, 60);
        _bus.Do(new DeleteTopic("t"));
        Assert.Equal(0, Rows(EventTables.LastValues) + Rows(EventTables.Compactions));
    }

    [Fact]
    public void Events_without_a_key_and_options_that_contradict_compaction_are_refused()
    {
        _bus.Do(new ConfigureTopic("t", new() { Compact = true }));

        Assert.Contains("needs a key", _bus.Try(new Publish("t", [EventBus.EventOf("")])).Rejection?.Message);
        Assert.Equal(KafkaError.InvalidRecord, _bus.Produce(0, [1]).Error);
        Assert.NotNull(_bus.Try(new Publish("t", [EventBus.EventOf("k")]) { ExpectedVersions = [new("k", 0)] }).Rejection);
        Assert.NotNull(_bus.Try(new ConfigureTopic("t", new() { IndexByKey = true }) { Only = ChangedOptions.IndexByKey }).Rejection);
        Assert.NotNull(_bus.Try(new ConfigureTopic("t", new() { MinCompactionLagMs = 2, MaxCompactionLagMs = 1 })).Rejection);
    }

    [Fact]
    public void A_busy_partition_keeps_to_its_limit_and_leaves_its_quiet_neighbour_alone()
    {
        _bus.Run<Outcome>(new ShapeTopic("t", IsNew: true, 2, PartitionBytes: 4000));
        _bus.Configure(new());
        _bus.Produce(0, [1, 2]);
        for (var i = 0; i < 100; i++)
        {
            _bus.Produce(1, new long[20]);
        }

        Assert.Equal(2, _bus.Fetch(0, 0).Events.Count);
        Assert.Equal(1900, _bus.Fetch(1, 0).Start);
        Assert.Equal((4080, 1900), (_bus.Topic.Bytes, _bus.Group.Missed));
        _bus.Reload();
        Assert.Equal((1900, 2, 0), (LostAfter(0), LostAfter(1900), LostAfter(1902)));

        _bus.Run<Outcome>(new DeleteRecords("t", 0, -1));
        Assert.Equal((4000, 1902), (_bus.Topic.Bytes, _bus.Group.Missed));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_event_above_the_limit_leaves_the_same_first_offset_wherever_the_chunks_end(bool endsChunk)
    {
        _bus.Do(new ConfigureTopic("t", new() { Compact = true, MaxBytes = 100, TombstoneRetentionMs = 1 }));
        Publish("a=1 b=null");
        Pass(LagMs);
        Pass(1);
        _bus.State.Context.Topic("t").Log.Seal(endsChunk ? 1 : long.MaxValue);

        _bus.Do(new Publish("t", [EventBus.EventOf("c", size: 200)]));

        Assert.Equal(("3c", 2), (Kept, _bus.Topic.FirstOffset));
    }

    [Fact]
    public void An_erased_key_leaves_the_index_of_a_compacted_topic_with_its_dead_letters()
    {
        _bus.Do(new ConfigureTopic("t", new() { IndexByKey = true }));
        _bus.Do(new ConfigureTopic("dead", new() { Compact = true }));
        _bus.Configure(new() { DeadLetterTopic = "dead" });
        Publish("a=null b=1");
        _bus.Receive("m");
        _bus.Do(_bus.Settle("m", Settlement.DeadLetter, 1, 2));
        _bus.Now += LagMs;
        _bus.Do(new MaintainTopic("dead"));

        _bus.Do(new EraseStream("t", "a"));

        Assert.Equal((1, 0), (Rows(EventTables.LastValues), Rows(EventTables.Tombstones)));
    }

    [Fact]
    public void Compaction_goes_on_after_a_clock_that_was_ahead_is_reset()
    {
        _bus.Do(new ConfigureTopic("t", new() { Compact = true, MaxAgeMs = 2 * LagMs }));
        _bus.Now = 1L << 40;
        Publish("a=1");
        Pass(2 * LagMs);
        _bus.Do(new ResetTime(_bus.Now = 1000));

        Publish("a=2 a=3");
        Pass(LagMs);

        Assert.Equal("3a", Kept);
    }

    private long LostAfter(long position) =>
        _bus.Ask<EventsResult>(new EventsQuery("t", new(position + 1), 9, 999)).LostAfter(position).Count;

    private int Rows(Table table) => _bus.State.Context.Store.Rows(table, [], []).Count();

    private void Publish(string pairs) =>
        _bus.Do(new Publish("t", [.. pairs.Split(' ').Select(pair => new NewEvent("", pair[..1], Encoding.UTF8.GetBytes(pair[2..])))]));

    /// <summary>Moves the clock, and does what the leader would.</summary>
    private void Pass(long ms)
    {
        for (_bus.Now += ms; _bus.Ask<TopicDuties>(new TopicDutiesQuery()).Maintenance.Any(each => each.AtUnixMs <= _bus.Now);)
        {
            _bus.Do(new MaintainTopic("t"));
        }
    }
}
