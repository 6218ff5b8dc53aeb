using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client;

/// <summary>An aggregate, and the version of its stream from which it was folded.</summary>
public sealed record LoadedStream<T>(string Topic, string Key, long Version, T State)
{
    internal Attached<SpaceBinding> Origin { get; init; }

    internal Attached<LoadSource> Source { get; init; }
}

/// <summary>An event of a stream. An aggregate's <c>Apply</c> method can take it as a second parameter.</summary>
public sealed class StreamEvent : Event
{
    internal StreamEvent(Wire.Topics.Event wire, long version)
        : base(wire) => Version = version;

    private StreamEvent(Event stored, long version)
        : base(stored) => Version = version;

    /// <summary>Its place in its key's stream: 1, 2, 3, …</summary>
    public long Version { get; }

    internal static StreamEvent Of(Event stored, long version) => new(stored, version);
}

/// <summary>Names the type under which a class of events is stored, so that the class can be renamed.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct, Inherited = false)]
public sealed class EventTypeAttribute(string type) : Attribute
{
    /// <summary>The events' type.</summary>
    public string Type => type;
}

/// <summary>
/// Marks a static method of an event class that makes the event from an older one, as in
/// <c>[Upcast] static Deposited From(OldDeposit old)</c>. Readers of the class then get the old events too. Stored events do not change.
/// </summary>
/// <param name="storedType">
/// The type of the old events; null: that of the method's parameter, and those that the parameter's class upcasts in turn. Name it if the
/// method takes a <see cref="System.Text.Json.JsonElement"/>. With the class's own type, the method reads all of the class's events.
/// </param>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
public sealed class UpcastAttribute(string? storedType = null) : Attribute
{
    /// <summary>The type of the old events; null: that of the method's parameter.</summary>
    public string? StoredType => storedType;
}

/// <summary>Options of a class that streams are folded into.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class AggregateAttribute : Attribute
{
    /// <summary>
    /// An update, a commit or a handler that has folded so many events stores a snapshot; 0: never. Only the same build of the application
    /// uses it. A state that would not come back exactly is not stored, and a warning names the member.
    /// </summary>
    public int SnapshotEvery { get; set; }

    /// <summary>
    /// Whether events of unknown types are passed over, which includes those of a renamed class. By default they fail the load. A declared
    /// event that the aggregate has no method for is always passed over.
    /// </summary>
    public bool SkipOtherTypes { get; set; }

    /// <summary>
    /// The declared events that the aggregate has no method for on purpose, or their base types. A service with the defaults of release
    /// 0.10 does not start if the aggregate passes over any other.
    /// </summary>
    public Type[] Ignores { get; set; } = [];

    /// <summary>
    /// Promises that no code changes a state or any of its parts, so that all callers can share one object instead of getting copies. Set
    /// it if the types do not show that, as with an <c>IReadOnlyList</c>. Breaking the promise corrupts the states of later loads.
    /// </summary>
    public bool IsImmutable { get; set; }
}
