using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Tests.TestSupport;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class StreamTests
{
    private readonly EventBus _bus = new();

    /// <summary>Writers read and append in any order, between restarts and erasures. Some events are too large to be copied.</summary>
    [Fact]
    public void Of_the_appends_at_one_version_exactly_one_wins_under_seeds()
    {
        foreach (var seed in Tier.Seeds(0, 30))
        {
            var (random, bus) = (new Random(seed), new EventBus());
            List<string>[] model = [[], [], []];
            var (seen, versions) = (new long[5, model.Length], new long[model.Length]);
            bus.Do(new ConfigureTopic("t", new() { IndexByKey = true }));
            for (var step = 0; step < 200; step++)
            {
                var (writer, key, choice) = (random.Next(5), random.Next(model.Length), random.Next(100));
                if (choice < 45)
                {
                    var page = bus.Ask<StreamPage>(new StreamQuery("t", $"{key}", 1000, int.MaxValue));
                    Assert.Equal(model[key], page.Events.Select(each => each.Event.Type));
                    seen[writer, key] = page.Version;
                }
                else if (choice < 94)
                {
                    int[] keys = choice % 2 == 0 ? [key] : [key, (key + 1) % model.Length];
                    var wins = keys.All(each => seen[writer, each] == versions[each] || seen[writer, each] + model[each].Count == 0);
                    var size = random.Next(2) * 5000;
                    var result = bus.Try([.. keys.Select(each => Append($"{each}", seen[writer, each], $"{step}", size))]);
                    Assert.Equal((seed, wins ? null : RejectionReason.Conflict), (seed, result.Rejection?.Reason));
                    Array.ForEach(wins ? keys : [], each => model[each].Add($"{step}"));
                    Array.ForEach(wins ? keys : [], each => versions[each]++);
                }
                else if (choice < 97)
                {
                    Assert.Equal(new StreamChanged(model[key].Count), bus.Do(new EraseStream("t", $"{key}")));
                    versions[key] += Math.Sign(model[key].Count);
                    model[key].Clear();
                }
                else
                {
                    bus.Reload();
                }
            }

            Assert.Equal(model.Sum(types => types.Count), bus.Read("t").Count(each => !each.IsErased));
        }
    }

    [Theory]
    [InlineData(null, false, "1 2", 3)]
    [InlineData(4L, false, "4 5", null)]
    [InlineData(null, true, "5 4", 3)]
    [InlineData(1L, true, "1", null)]
    [InlineData(99L, false, "", null)]
    public void A_stream_is_read_in_pages_in_both_directions(long? from, bool isBackwards, string versions, int? next)
    {
        _bus.Do(Append("k", 0, "a"));
        _bus.Publish("k", "kk", "k", "", "k", "k");
        var page = _bus.Ask<StreamPage>(new StreamQuery("t", "k", 2, 1000) { FromVersion = from, IsBackwards = isBackwards });
        Assert.Equal((5, versions, next), (page.Version, string.Join(' ', page.Events.Select(each => each.Version)), page.NextVersion));
    }

    [Fact]
    public void A_long_topic_is_indexed_in_steps_and_gives_no_wrong_version_meanwhile()
    {
        _bus.Publish(Enumerable.Repeat("k", 25_000));
        Assert.Contains("not indexed", _bus.Try(Append("k", 25_000, "a")).Rejection?.Message);
        _bus.Do(new ConfigureTopic("t", new() { IndexByKey = true }));
        Assert.Equal(RejectionReason.NotReady, _bus.Try(Append("k", 10_000, "a")).Rejection?.Reason);
        _bus.Publish("k");
        while (_bus.Ask<TopicDuties>(new TopicDutiesQuery()).Maintenance.Count > 0)
        {
            _bus.Reload();
            _bus.Do(new MaintainTopic("t"));
        }

        _bus.Do(Append("k", 25_001, "a"));
        Assert.NotNull(_bus.Try(new ConfigureTopic("t", new() { IndexByKey = true, MaxEvents = 1 })).Rejection);
    }

    [Fact]
    public void An_erasure_takes_dead_letters_snapshots_and_delayed_events_and_groups_pass_the_gap()
    {
        _bus.Configure(new() { MaxAttempts = 1 });
        _bus.Do(Append("ann", 0, "SECRET", 70_000), Append("bob", 0, "kept"));
        _bus.Do(Append("ann", 1, "SECRET"), new Publish("t", [new("SECRET", "ann", default)]) { DelayMs = 100 });
        _bus.Do(new SaveStreamSnapshot("t", "ann", 1, new("state", 1, "", "SECRET"u8.ToArray())));
        _bus.Take("a", max: 1);
        _bus.Refuse("a", 1);
        Assert.Equal(1, _bus.Group.DeadLetters);

        Assert.Equal(new StreamChanged(3), _bus.Do(new EraseStream("t", "ann")));
        Assert.Equal("2", _bus.Receive("a"));
        using var cursor = _bus.State.BeginSnapshot();
        while (cursor.Next() is { } block)
        {
            Assert.DoesNotContain("SECRET", Encoding.Latin1.GetString(block.Span));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(9)]
    public void An_erased_event_that_had_failed_leaves_no_reason_and_does_not_block_its_key(int attempts)
    {
        _bus.Configure(new() { MaxAttempts = attempts, BlockKey = true });
        _bus.Do(Append("k", 0, "a"));
        _bus.Take("a");
        _bus.Refuse("a", 1, delayMs: 60_000);
        _bus.Do(new EraseStream("t", "k"));
        Assert.True(_bus.Group is { Position: 1, Failing: null, DeadLetters: 0 });
        _bus.Do(Append("k", 0, "b"));
        Assert.Equal("2", _bus.Receive("a"));
        Assert.Equal(RejectionReason.Conflict, _bus.Try(Append("k", 1, "stale")).Rejection?.Reason);
    }

    [Fact]
    public void A_snapshot_serves_only_its_tag_and_cannot_outlive_an_erasure()
    {
        _bus.Do(Append("k", 0, "a"));
        _bus.Do(Append("k", 1, "b"));
        var save = new SaveStreamSnapshot("t", "k", 1, new("state", 1, "v1", "7"u8.ToArray()));
        _bus.Do(save);
        var query = new StreamQuery("t", "k", 10, 1000) { Snapshot = ("state", "v1") };
        Assert.True(_bus.Ask<StreamPage>(query) is { Snapshot.Version: 1, Events: [{ Version: 2 }] });
        var pages = _bus.Ask<FirstPages>(new StreamsQuery("t", ["none", "k"], 10, 1000) { Snapshot = query.Snapshot }).Pages;
        Assert.True(pages is [{ Version: 0, Events: [] }, { Snapshot.Version: 1, Events: [{ Version: 2 }] }]);
        Assert.True(_bus.Ask<StreamPage>(query with { Snapshot = ("state", "v2") }) is { Snapshot: null, Events.Count: 2 });

        _bus.Do(new EraseStream("t", "k"));
        _bus.Do(Append("k", 0, "c"));
        Assert.Equal(RejectionReason.Conflict, _bus.Try(save).Rejection?.Reason);
    }

    [Fact]
    public void An_event_that_is_erased_while_its_chunk_is_written_stays_hidden_and_is_written_again()
    {
        _bus.Do(Append("ann", 0, "SECRET", 70_000));
        var (archive, file) = (_bus.State.EventArchive, new MemoryEventFile());
        var written = archive.Plan(atLeastBytes: 0).ToDictionary(chunk => chunk, file.Append);
        _bus.Do(new EraseStream("t", "ann"));
        archive.Moved(written);
        Assert.True(Assert.Single(_bus.Read("t")).IsErased);
        Assert.Equal([file], archive.FilesToRewrite());

        var next = new MemoryEventFile();
        archive.Moved(archive.Plan().ToDictionary(chunk => chunk, next.Append));
        Assert.Equal([next], archive.Files);
        Assert.InRange(next.Length, 1, 100);
    }

    [Fact]
    public void A_condition_on_a_stream_decides_its_command_unless_that_is_a_repeat()
    {
        _bus.Agree();
        _bus.Do(Append("k", 0, "a"));
        var condition = RequireStreamVersion.Decode(RetiredParts.Encode(new RequireStreamVersion("t", "k", 1)));
        Operation[] Commit(string id) => [new RequireKeys([]), condition, new Publish("other", [EventBus.EventOf("", id)])];
        Assert.Null(_bus.Try(Commit("first")).Rejection);

        _bus.Do(Append("k", 1, "b"));
        Assert.Null(_bus.Try(Commit("first")).Rejection);
        Assert.Equal(RejectionReason.Conflict, _bus.Try(Commit("second")).Rejection?.Reason);
        Assert.Single(_bus.Read("other"));
    }

    private static Publish Append(string key, long version, string type, int size = 0) =>
        new("t", [new(type, key, new byte[size])]) { ExpectedVersions = [new(key, version)] };
}
