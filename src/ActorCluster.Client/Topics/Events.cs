using System.Collections.ObjectModel;
using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client;

/// <summary>An event to be published.</summary>
/// <param name="Type">What happened, in a word of your own, such as "placed"; may be empty.</param>
/// <param name="Key">What it happened to, such as "order-1"; may be empty.</param>
/// <param name="Data">JSON, or with <see cref="IsBinary"/> any bytes.</param>
public sealed record NewEvent(string Type, string Key, Bytes Data)
{
    private readonly Bytes _data = Data;

    /// <summary>JSON, or with <see cref="IsBinary"/> any bytes.</summary>
    /// <exception cref="JsonException">The default options cannot write the object that <see cref="Of"/> was given.</exception>
    public Bytes Data
    {
        get => Source.Value?.WriteWith(ValueSerializer.Default) ?? _data;
        init => (_data, Source) = (value, default);
    }

    /// <summary>Events with the same ID are stored once within the topic's window, so a publish whose answer is lost is repeated.</summary>
    public string? MessageId { get; init; }

    /// <summary>Texts of your own.</summary>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }

    /// <summary>The data is not JSON. Readers find it in <see cref="Event.RawData"/>.</summary>
    public bool IsBinary { get; init; }

    /// <summary>Groups and webhooks pass over the event once it has been in its topic for this long; null: never.</summary>
    public TimeSpan? ExpiresAfter { get; init; }

    /// <summary>Null unless the event was named by its object's class.</summary>
    internal Type? EventClass => Class.Value;

    private Attached<CapturedValue> Source { get; init; }

    /// <summary>The class that has named the event.</summary>
    private Attached<Type> Class { get; init; }

    /// <summary>
    /// An event with an object as its data, written with the JSON options of the client that publishes it. If a member would be lost,
    /// publishing throws a <see cref="JsonException"/> that names the member.
    /// </summary>
    /// <param name="type">What happened.</param>
    /// <param name="key">What it happened to.</param>
    /// <param name="data">The object.</param>
    public static NewEvent Of(string type, string key, object data)
    {
        var captured = new CapturedValue(data);
        return new(type, key, captured.Json) { Source = new(captured) };
    }

    /// <summary>
    /// An event whose type is the name of its object's class, or the class's <see cref="EventTypeAttribute"/>. An
    /// <see cref="ITopicHandler{T}"/> of that class receives it.
    /// </summary>
    /// <param name="key">What it happened to; may be empty.</param>
    /// <param name="data">The object.</param>
    /// <exception cref="ArgumentException">The object is a collection, a string, a number or of an anonymous class.</exception>
    public static NewEvent For(string key, object data)
    {
        ArgumentNullException.ThrowIfNull(data);
        if (data is NewEvent or Event or Bytes or CancellationToken or JsonElement or System.Text.Json.Nodes.JsonNode)
        {
            throw new ArgumentException($"{data.GetType().Name} cannot name an event: give an object of your own class", nameof(data));
        }

        return OfClass(key, data);
    }

    /// <summary>As <see cref="For"/>, for any class that has a name.</summary>
    internal static NewEvent OfClass(string key, object data) =>
        Of(StreamEvents.TypeOf(data.GetType()), key, data) with { Class = new(data.GetType()) };

    /// <summary>
    /// Call it where the application names a topic in the argument that is the key in the overloads for declared events. Giving such an
    /// event a header makes it a <see cref="NewEvent"/>, and the compiler then silently picks the overload with a topic.
    /// </summary>
    /// <exception cref="ArgumentException">It is a declared event with a header, an ID or an expiry, and its key is the topic.</exception>
    internal void RefuseKeyAsTopic(string topic)
    {
        if (topic != Key || Class.Value is not { } type || DeclaredTopic.Of(type) is not { } declared || declared.Name == topic)
        {
            return;
        }

        if (MessageId is not null || ExpiresAfter is not null || Headers is not null)
        {
            throw new ArgumentException(
                $"'{topic}' is the key of this {type.Name}, but the argument before a NewEvent is a topic: pass \"{declared.Name}\". "
                + $"To publish to a topic '{topic}', put the event into an EventBatch, or create it with NewEvent.Of",
                nameof(topic));
        }
    }

    /// <summary>This event with its object written by a client's serializer.</summary>
    internal NewEvent With(ValueSerializer values) => Source.Value is { } source ? this with { Data = source.WriteWith(values) } : this;
}

/// <summary>An event of a topic.</summary>
public class Event
{
    private readonly bool _isBinary;
    private object? _json;

    internal Event(P.Event wire)
    {
        _isBinary = wire.IsBinary;
        Offset = wire.Offset;
        At = DateTimeOffset.FromUnixTimeMilliseconds(wire.AtUnixMs);
        Type = wire.Type;
        Key = wire.Key;
        RawData = EventWire.DataOf(wire);
        MessageId = wire.MessageId.Length > 0 ? wire.MessageId : null;
        Headers = wire.Headers.Count > 0
            ? wire.Headers.ToDictionary(header => header.Name, header => header.Value)
            : ReadOnlyDictionary<string, string>.Empty;
        if (Headers.TryGetValue("traceparent", out var own)
            && ActivityContext.TryParse(own, Headers.GetValueOrDefault("tracestate"), isRemote: true, out var named))
        {
            TraceContext = named;
        }
        else if (wire.Traceparent.Length > 0)
        {
            var state = wire.Tracestate.Length > 0 ? wire.Tracestate : null;
            TraceContext = ActivityContext.TryParse(wire.Traceparent, state, isRemote: true, out var context) ? context : default;
        }
    }

    private protected Event(Event other)
    {
        _isBinary = other._isBinary;
        Offset = other.Offset;
        At = other.At;
        Type = other.Type;
        Key = other.Key;
        RawData = other.RawData;
        MessageId = other.MessageId;
        Headers = other.Headers;
        TraceContext = other.TraceContext;
        Values = other.Values;
    }

    /// <summary>Its place in the topic: 1, 2, 3, …</summary>
    public long Offset => Stored(field, "offset");

    /// <summary>When it was published, by the clock of the node that took it. For an imported event, when it was imported.</summary>
    public DateTimeOffset At => Stored(field, "time");

    /// <summary>When it first happened: the time that an import has brought along, or else <see cref="At"/>.</summary>
    [JsonIgnore]
    public DateTimeOffset OriginalAt => OriginalTime.In(Headers) ?? At;

    /// <summary>What happened.</summary>
    public string Type { get; }

    /// <summary>What it happened to.</summary>
    public string Key { get; }

    /// <summary>JSON on one line; <c>ToString()</c> gives its text. Other data is a JSON string with its base64.</summary>
    [JsonConverter(typeof(EmbeddedJsonConverter))]
    public Bytes Data => (Bytes)(_json ??= (_isBinary ? null : JsonSyntax.OneLine(RawData.Memory)) is { } json
        ? new Bytes(json)
        : (Bytes)$"\"{Convert.ToBase64String(RawData.Span)}\"");

    /// <summary>The bytes that were published. JSON may have lost the white space between its tokens.</summary>
    [JsonIgnore]
    public Bytes RawData { get; }

    /// <summary>The publisher's; null for none.</summary>
    public string? MessageId => field ?? Stored(field, "message ID");

    /// <summary>The publisher's.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; }

    /// <summary>
    /// The trace in which it was published, as the parent of an <see cref="Activity"/> in which it is processed; the default for none.
    /// A <c>traceparent</c> among the event's <see cref="Headers"/> takes precedence over the trace of the request.
    /// </summary>
    [JsonIgnore]
    public ActivityContext TraceContext => Stored(field, "trace");

    /// <summary>Whether it has a key, and its data is <c>null</c> or empty. In a compacted topic, such an event deletes its key.</summary>
    [JsonIgnore]
    public bool IsTombstone => Key.Length > 0 && (RawData.Span.IsEmpty || (!_isBinary && RawData.Span.SequenceEqual("null"u8)));

    internal ValueSerializer Values { get; set; } = ValueSerializer.Default;

    /// <summary>Whether the event is not stored yet, so that reading what the cluster will add to it throws.</summary>
    internal bool IsPending { get; init; }

    /// <summary>
    /// The data as an object, after the class's upcasts. If a <see cref="TopicAttribute"/> declares <typeparamref name="T"/>, the event's
    /// type picks the class, and a tombstone gives null.
    /// </summary>
    /// <exception cref="JsonException">The data are no such object.</exception>
    /// <exception cref="NotSupportedException">The type has no way to take one of the members.</exception>
    public T? DataAs<T>()
    {
        if (EventReaders<T>.Strict is not { } reader)
        {
            return UpcastOrRead<T>(Data);
        }

        if (IsTombstone && default(T) is null)
        {
            return default;
        }

        var read = reader.Read(this) ?? throw new JsonException(
            $"the event '{Type}' at offset {Offset} is not a {typeof(T).Name}: read it as {reader.Topic!.Root.Name}");
        return (T)read.Data;
    }

    /// <summary>Reads the data as a class whatever the event's type is, unless one of the class's upcasts takes that type.</summary>
    internal T? UpcastOrRead<T>(Bytes data) => !IsTombstone && EventClass.Unchecked(typeof(T)) is var target && target.Upcasts(Type)
        ? (T)target.Checked().Read(this)
        : Values.Read<T>(data);

    private T Stored<T>(T value, string name) => !IsPending ? value : throw new MistakeException(
        $"an aggregate reads the {name} of a new {Type}, which is known only once the commit is stored, so no state can be returned. "
        + "Put the value into the event, or use a call that returns no state: commit.DecideAsync, or context.UpdateAsync without select");
}
