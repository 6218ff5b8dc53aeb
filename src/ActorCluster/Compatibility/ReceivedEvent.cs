using System.ComponentModel;
using System.Diagnostics;
using ActorCluster.Core.Events;

namespace ActorCluster.Events;

/// <summary>
/// An event that a member of a group holds. Each call is repeated until the cluster has taken it. An acknowledgement or extension
/// throws a <see cref="CommandFailedException"/> if the member has lost the event meanwhile.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReceivedEvent
{
    internal ReceivedEvent(Client.ReceivedEvent held) => Held = held;

    /// <inheritdoc cref="ConsumedEvent.Offset"/>
    public Offset Offset => new(Held.Offset);

    /// <inheritdoc cref="ConsumedEvent.At"/>
    public DateTimeOffset At => Held.At;

    /// <inheritdoc cref="ConsumedEvent.Type"/>
    public string Type => Held.Type;

    /// <inheritdoc cref="ConsumedEvent.Key"/>
    public string Key => Held.Key;

    /// <inheritdoc cref="ConsumedEvent.Data"/>
    public ReadOnlyMemory<byte> Data => Held.RawData.Memory;

    /// <inheritdoc cref="Event.MessageId"/>
    public string MessageId => Held.MessageId ?? "";

    /// <inheritdoc cref="Event.Headers"/>
    public IReadOnlyDictionary<string, string> Headers => Held.Headers;

    /// <inheritdoc cref="ConsumedEvent.TraceContext"/>
    public ActivityContext TraceContext => ConsumedEvent.TraceOf(Held.Batch.WireOf(Held.Offset));

    /// <summary>
    /// How often the group was handed it, from 1. That counts batches in which a loop never reached it, so leave the limit of attempts to
    /// the group.
    /// </summary>
    public int Delivery => Held.Delivery;

    internal Client.ReceivedEvent Held { get; }

    /// <inheritdoc cref="ConsumedEvent.DataAs"/>
    public T? DataAs<T>() => Held.UpcastOrRead<T>(Held.RawData);

    /// <summary>This event, and no other, is done.</summary>
    public Task AcknowledgeAsync(CancellationToken cancellationToken = default) => Held.AcknowledgeAsync(cancellationToken);

    /// <summary>The attempt has failed. The event comes again after the delay or the group's back-off, or becomes a dead letter.</summary>
    public Task RefuseAsync(string reason, TimeSpan? delay = null, CancellationToken cancellationToken = default) =>
        Held.RefuseAsync(reason, delay, cancellationToken);

    /// <summary>No attempt can succeed: the event becomes a dead letter at once.</summary>
    public Task DeadLetterAsync(string reason, CancellationToken cancellationToken = default) =>
        Held.DeadLetterAsync(reason, cancellationToken);

    /// <summary>Keeps the event for so long from now, and those behind it at least as long; null: the group's time.</summary>
    /// <remarks>In a handler, the time is at least the group's, and null does not shorten it.</remarks>
    public Task ExtendAsync(TimeSpan? time = null, CancellationToken cancellationToken = default) =>
        Held.ExtendAsync(time, cancellationToken);
}
