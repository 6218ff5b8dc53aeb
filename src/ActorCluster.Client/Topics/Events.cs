using System.Collections.ObjectModel;
using System.Diagnostics;
using System.Text.Json;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <summary>An event to be published.</summary>
/// <param name="Type">What happened, in a word of your own, such as "placed"; may be empty.</param>
/// <param name="Key">What it happened to, such as "order-1"; may be empty.</param>
/// <param name="Data">JSON.</param>
public sealed record NewEvent(string Type, string Key, Bytes Data)
{
    private readonly Bytes _data = Data;

    /// <summary>JSON.</summary>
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

    private Attached<CapturedValue> Source { get; init; }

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

    /// <summary>This event with its object written by a client's serializer.</summary>
    internal NewEvent With(ValueSerializer values) => Source.Value is { } source ? this with { Data = source.WriteWith(values) } : this;
}

/// <summary>An event of a topic.</summary>
public class Event
{
    private protected Event(JsonElement json)
    {
        Offset = json.GetProperty("offset").GetInt64();
        At = json.GetProperty("at").GetDateTimeOffset();
        Type = json.GetProperty("type").GetString()!;
        Key = json.GetProperty("key").GetString()!;
        Data = Json.Raw(json.GetProperty("data"));
        MessageId = json.TryGetProperty("messageId", out var id) ? id.GetString() : null;
        Headers = json.TryGetProperty("headers", out var headers)
            ? headers.Deserialize<Dictionary<string, string>>()!
            : ReadOnlyDictionary<string, string>.Empty;
        if (json.TryGetProperty(ActivityHeaders.Parent, out var parent))
        {
            var state = json.TryGetProperty(ActivityHeaders.State, out var found) ? found.GetString() : null;
            TraceContext = ActivityContext.TryParse(parent.GetString(), state, isRemote: true, out var context) ? context : default;
        }
    }

    /// <summary>Its place in the topic: 1, 2, 3, …</summary>
    public long Offset { get; }

    /// <summary>When it was published, by the clock of the node that took it.</summary>
    public DateTimeOffset At { get; }

    /// <summary>What happened.</summary>
    public string Type { get; }

    /// <summary>What it happened to.</summary>
    public string Key { get; }

    /// <summary>JSON; <c>ToString()</c> gives its text.</summary>
    public Bytes Data { get; }

    /// <summary>The publisher's; null for none.</summary>
    public string? MessageId { get; }

    /// <summary>The publisher's.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; }

    /// <summary>
    /// The trace in which it was published, as the parent of an <see cref="Activity"/> in which it is processed; the default for none.
    /// </summary>
    public ActivityContext TraceContext { get; }

    internal ValueSerializer Values { get; set; } = ValueSerializer.Default;

    /// <summary>The data as an object.</summary>
    /// <exception cref="JsonException">The data are no such object.</exception>
    /// <exception cref="NotSupportedException">The type has no way to take one of the members.</exception>
    public T? DataAs<T>() => Values.Read<T>(Data);

    internal static Event Of(JsonElement json) => new(json);
}
