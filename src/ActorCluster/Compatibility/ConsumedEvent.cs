using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;
using ActorCluster.Client.Topics;
using ActorCluster.Core.Events;

namespace ActorCluster.Events;

/// <summary>An event that a consumer group was handed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ConsumedEvent
{
    private readonly Client.Wire.Topics.Event _event;
    private readonly GroupMember _member;

    internal ConsumedEvent(Client.Wire.Topics.Event source, GroupMember member) => (_event, _member) = (source, member);

    /// <summary>Its place in the topic: 1, 2, 3, …</summary>
    public Offset Offset => new(_event.Offset);

    /// <summary>When it was published, by the clock of the node that took it.</summary>
    public DateTimeOffset At => DateTimeOffset.FromUnixTimeMilliseconds(_event.AtUnixMs);

    /// <summary>What happened.</summary>
    public string Type => _event.Type;

    /// <summary>What it happened to.</summary>
    public string Key => _event.Key;

    /// <summary>The data as they were published.</summary>
    public ReadOnlyMemory<byte> Data => _event.Data.Memory;

    /// <inheritdoc cref="Event.MessageId"/>
    public string MessageId => _event.MessageId;

    /// <inheritdoc cref="Event.Headers"/>
    public IReadOnlyDictionary<string, string> Headers =>
        field ??= _event.Headers.ToDictionary(header => header.Name, header => header.Value);

    /// <summary>
    /// The trace in which it was published, as the parent of an <see cref="Activity"/> in which it is processed; the default for none.
    /// </summary>
    public ActivityContext TraceContext => TraceOf(_event);

    /// <summary>The data as an object, read with the application's JSON options and the class's upcasts.</summary>
    /// <exception cref="JsonException">The data are no such object.</exception>
    public T? DataAs<T>() => new Client.Event(_event) { Values = _member.Values }.UpcastOrRead<T>(Data);

    /// <summary>
    /// Says that this event and all before it are done: the group is not handed them again. It is repeated until the cluster has taken it.
    /// </summary>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="CommandFailedException">It took too long, and another member of the group was handed the event; or the node has stopped.</exception>
    public Task AcknowledgeAsync(CancellationToken cancellationToken = default) =>
        _member.AcknowledgeAsync(_event.Offset, cancellationToken);

    internal static ActivityContext TraceOf(Client.Wire.Topics.Event source) =>
        Core.TraceContext.Parse(source.Traceparent, source.Tracestate)?.ToActivityContext() ?? default;
}
