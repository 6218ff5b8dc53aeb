using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Tests.TestSupport;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class StreamChecksTests
{
    private readonly EventBus _bus = new();

    public StreamChecksTests()
    {
        _bus.Do(new ConfigureTopic("t", new() { IndexByKey = true }));
        _bus.Publish("k");
    }

    [Theory]
    [InlineData("no spaces", "k", "topic 'no spaces'")]
    [InlineData("no spaces", "", "topic 'no spaces'")]
    [InlineData("t", "", "the key is empty")]
    public void Every_call_on_a_stream_needs_a_valid_topic_name_and_a_key(string topic, string key, string problem)
    {
        Rejection?[] rejections =
        [
            _bus.State.Ask(new StreamQuery(topic, key, 10, 1000)).Rejection,
            _bus.Try(new EraseStream(topic, key)).Rejection,
            _bus.Try(new SaveStreamSnapshot(topic, key, 1, SnapshotOf("state", version: 1))).Rejection,
            _bus.Try(new RequireStreamVersion(topic, key, 0)).Rejection,
        ];

        Assert.All(rejections, each => Assert.Equal(RejectionReason.Invalid, each?.Reason));
        Assert.All(rejections, each => Assert.StartsWith(problem, each?.Message));
    }

    [Fact]
    public void A_caller_with_an_empty_key_is_not_told_to_index_the_topic()
    {
        _bus.Do(new Publish("plain", [EventBus.EventOf("k")]));

        Assert.StartsWith("the key is empty", _bus.State.Ask(new StreamQuery("plain", "", 10, 1000)).Rejection?.Message);
    }

    [Fact]
    public void An_erasure_accepts_a_missing_key_but_not_a_missing_topic()
    {
        Assert.Equal(new StreamChanged(0), _bus.Do(new EraseStream("t", "missing")));
        Assert.Equal(RejectionReason.NotFound, _bus.Try(new EraseStream("missing", "k")).Rejection?.Reason);
    }

    [Theory]
    [InlineData(0, RejectionReason.Invalid)]
    [InlineData(1, null)]
    [InlineData(1000, null)]
    [InlineData(1001, RejectionReason.Invalid)]
    internal void The_name_of_a_snapshot_has_1_to_1000_characters(int length, RejectionReason? reason)
    {
        var save = new SaveStreamSnapshot("t", "k", 1, SnapshotOf(new string('n', length), version: 1));

        Assert.Equal(reason, _bus.Try(save).Rejection?.Reason);
    }

    [Fact]
    public void A_snapshot_of_a_missing_version_is_refused_even_with_offset_0()
    {
        var save = new SaveStreamSnapshot("t", "k", 0, SnapshotOf("state", version: 2));

        Assert.Equal(RejectionReason.Conflict, _bus.Try(save).Rejection?.Reason);
    }

    [Fact]
    public void A_conflict_names_the_key_and_both_versions() =>
        Assert.StartsWith("the version of key 'k' in topic 't' is 1, not 7", ConflictOf("k", expected: 7));

    [Fact]
    public void A_conflict_shows_only_the_first_200_characters_of_a_key()
    {
        var shown = new string('a', 199) + "\U0001F600";

        Assert.Contains($"key '{shown}' in", ConflictOf(shown + "rest", expected: 7));
    }

    [Fact]
    public void A_condition_with_an_unknown_part_is_not_decoded()
    {
        byte[] longer = [.. RetiredParts.Encode(new RequireStreamVersion("t", "k", 1)).Span, 0];

        Assert.Throws<FormatException>(() => RequireStreamVersion.Decode(longer));
    }

    private static StreamSnapshot SnapshotOf(string name, long version) => new(name, version, "v1", "7"u8.ToArray());

    private string? ConflictOf(string key, long expected) =>
        _bus.Try(new Publish("t", [EventBus.EventOf(key)]) { ExpectedVersions = [new(key, expected)] }).Rejection?.Message;
}
