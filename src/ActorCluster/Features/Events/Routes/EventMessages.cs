using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Search;
using ActorCluster.Routing;

namespace ActorCluster.Events.Routes;

// The bodies of the routes of topics and groups. The OpenAPI document is made from them.
internal sealed record FetchBody(string Member, int Max = EventRequests.DefaultPage, long WaitMs = 0, long? RedeliverAfterMs = null);

internal sealed record AckBody(string Member, long Offset);

internal sealed record ReceiveBody(
    string Member, int Max = EventRequests.DefaultPage, long WaitMs = 0, long RedeliverAfterMs = 0, bool? OnePerKey = null,
    bool Rejoin = false, bool Create = true, JsonElement? From = null);

internal sealed record SettleBody(
    string Member, long Generation, long[]? Offsets = null, long UpTo = 0, long? DelayMs = null, string? Reason = null,
    int[]? Deliveries = null);

internal sealed record LeaveBody(string Member, long Generation = 0);

internal sealed record DeclareBody(
    string Member, GroupFilter? Filter = null, string[]? HandledTypes = null, bool Create = false, string[]? IgnoredTypes = null);

internal sealed record DeclaredReply(bool IsDeclared);

internal sealed record SeekBody(JsonElement To);

internal sealed record RedriveBody(long[]? Offsets = null, bool Discard = false);

internal sealed record PublishedReply(
    long FirstOffset,
    long LastOffset,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Duplicates = 0,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] IReadOnlyList<long>? Offsets = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] string[]? Warnings = null)
{
    public static PublishedReply Of(Published published) =>
        new(published.First.Value, published.Last.Value, published.Duplicates, published.Duplicates > 0 ? published.Offsets : null);
}

internal sealed record BatchesReply(IEnumerable<PublishedReply> Batches);

internal sealed record PageReply(
    IEnumerable<EventReply> Events, long LastOffset, long FirstOffset, long NextOffset,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] string[]? Warnings = null);

internal sealed record OffsetReply(long Offset);

internal sealed record ConfiguredReply(
    bool Created, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] string[]? Warnings = null);

internal sealed record AbortBody(string Id);

internal sealed record AbortedReply(bool Aborted = true);

internal sealed record DeletedReply(bool Deleted = true);

internal sealed record PositionReply(long Position);

internal sealed record RedrivenReply(int Count, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Gone = 0);

internal sealed record SettledReply(long Position, int Count, IReadOnlyList<long> NotHeld);

internal sealed record FetchedReply(
    IEnumerable<EventReply> Events, long Position, string? BusyWith, DateTimeOffset? BusyUntil,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool NoLeader = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] string[]? Warnings = null);

internal sealed record ReceivedReply(
    long Generation, long RedeliverAfterMs, IEnumerable<EventReply> Events,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool NoLeader = false);

internal sealed record TopicsReply(
    IEnumerable<TopicStatus> Topics,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] string? Next = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] string[]? Warnings = null);

internal sealed record GroupsReply(
    IEnumerable<GroupReply> Groups, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] string? Next = null);

internal sealed record DeliveryReply(string Member, long LastOffset, DateTimeOffset Until);

internal sealed record GroupReply(
    long Position, long LastOffset, DeliveryReply? Delivery, string Group, bool Exists, long Lag, int DeadLetters, long Missed,
    IReadOnlyList<GroupMemberStatus> Members, GroupOptions? Options,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] FailingEvent? Failing = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Paused = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] long Expired = 0,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Kafka = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool FilterIsDeclared = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] string? FilterProblem = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int BlockedKeys = 0,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Waiting = 0)
{
    public static GroupReply Of(GroupStatus group, Offset last) => new(
        group.Position,
        last.Value,
        group.Delivery is { } held ? new(held.Member, held.Last.Value, DateTimeOffset.FromUnixTimeMilliseconds(held.UntilUnixMs)) : null,
        group.Group, Exists: true, group.Lag, group.DeadLetters, group.Missed, group.Members, group.Options, group.Failing,
        group.IsPaused, group.Expired, group.KafkaGroup is not null, group.HasDeclaredFilter,
        BlockedKeys: group.BlockedKeys, Waiting: group.Waiting);
}

/// <summary>An event on its way out; as a CloudEvent if its topic is given.</summary>
[JsonConverter(typeof(Converter))]
[DescribedAs(typeof(RouteShapes.Event))]
internal sealed record EventReply(Event Event, int Delivery = 0, string? CloudEventOf = null, long Version = 0, KafkaPlace? Kafka = null)
{
    public void WriteTo(Utf8JsonWriter writer)
    {
        if (CloudEventOf is { } topic)
        {
            CloudEventJson.Write(writer, topic, Event);
        }
        else
        {
            EventJson.Write(writer, Event, Delivery, Version, Kafka);
        }
    }

    internal sealed class Converter : JsonConverter<EventReply>
    {
        public override EventReply Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, EventReply value, JsonSerializerOptions options) => value.WriteTo(writer);
    }
}
