using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;
using ActorCluster.Core.Events;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;
using IHeldEvent = ActorCluster.Client.IHeldEvent;

namespace ActorCluster.Events;

/// <summary>
/// An event that a member of a group holds. Each call is repeated until the cluster has taken it. An acknowledgement or extension
/// throws a <see cref="CommandFailedException"/> if the member has lost the event meanwhile.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReceivedEvent : IHeldEvent
{
    private readonly Event _event;
    private readonly GroupReceiver.Batch _batch;

    internal ReceivedEvent(DeliveredEvent delivered, GroupReceiver.Batch batch) =>
        (_event, Delivery, _batch) = (delivered.Event, delivered.Delivery, batch);

    /// <inheritdoc cref="ConsumedEvent.Offset"/>
    public Offset Offset => _event.Offset;

    /// <inheritdoc cref="ConsumedEvent.At"/>
    public DateTimeOffset At => DateTimeOffset.FromUnixTimeMilliseconds(_event.AtUnixMs);

    /// <inheritdoc cref="ConsumedEvent.Type"/>
    public string Type => _event.Type;

    /// <inheritdoc cref="ConsumedEvent.Key"/>
    public string Key => _event.Key;

    /// <inheritdoc cref="ConsumedEvent.Data"/>
    public ReadOnlyMemory<byte> Data => _event.Data;

    /// <inheritdoc cref="Event.MessageId"/>
    public string MessageId => _event.MessageId;

    /// <inheritdoc cref="Event.Headers"/>
    public IReadOnlyDictionary<string, string> Headers => _event.Headers;

    /// <inheritdoc cref="ConsumedEvent.TraceContext"/>
    public ActivityContext TraceContext => _event.TraceContext;

    /// <summary>
    /// How often the group was handed it, from 1. That counts batches in which a loop never reached it, so leave the limit of attempts to
    /// the group.
    /// </summary>
    public int Delivery { get; }

    /// <summary>What the application has said of it; null while it has not.</summary>
    internal Settlement? Outcome { get; private set; }

    bool IHeldEvent.IsSettled => Outcome is not null;

    (TimeSpan Left, TimeSpan Whole) IHeldEvent.Hold => _batch.HoldOf(Offset.Value);

    void IHeldEvent.EnterLoop() => _batch.EnterLoop();

    bool IHeldEvent.IsLostBy(Exception failure) => failure is CommandFailedException { Code: Code.Conflict };

    /// <inheritdoc cref="ConsumedEvent.DataAs"/>
    public T? DataAs<T>() => _batch.Values.Read<T>(Data);

    /// <summary>This event, and no other, is done.</summary>
    public Task AcknowledgeAsync(CancellationToken cancellationToken = default) =>
        SettleAsync(Settlement.Acknowledge, "", null, cancellationToken);

    /// <summary>The attempt has failed. The event comes again after the delay or the group's back-off, or becomes a dead letter.</summary>
    public Task RefuseAsync(string reason, TimeSpan? delay = null, CancellationToken cancellationToken = default) =>
        SettleAsync(Settlement.Refuse, reason, delay, cancellationToken);

    /// <summary>No attempt can succeed: the event becomes a dead letter at once.</summary>
    public Task DeadLetterAsync(string reason, CancellationToken cancellationToken = default) =>
        SettleAsync(Settlement.DeadLetter, reason, null, cancellationToken);

    /// <summary>Keeps the event for so long from now, and those behind it at least as long; null: the group's time.</summary>
    /// <remarks>In a handler, the time is at least the group's, and null does not shorten it.</remarks>
    public Task ExtendAsync(TimeSpan? time = null, CancellationToken cancellationToken = default) =>
        _batch.ExtendAsync(Offset.Value, time, cancellationToken);

    private async Task SettleAsync(Settlement outcome, string reason, TimeSpan? delay, CancellationToken cancellationToken)
    {
        var before = Outcome;
        Outcome = outcome;
        try
        {
            await _batch.SettleAsync(outcome, [Offset.Value], reason, delay, cancellationToken);
        }
        catch (Exception failure) when (failure is OperationCanceledException or CommandFailedException { Code: Code.Invalid })
        {
            Outcome = before; // If this ends the loop, the attempt must count: otherwise the event would end it again and again.
            throw;
        }
    }
}
