using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;

namespace ActorCluster.Client;

/// <summary>
/// An event that a member of a group holds. An acknowledgement or extension throws an <see cref="ActorClusterException"/> with
/// <see cref="ErrorCodes.Conflict"/> if the member has lost the event meanwhile.
/// </summary>
public sealed class ReceivedEvent : Event
{
    private readonly GroupReceiver.Batch _batch;
    private SettleVerb? _outcome;

    internal ReceivedEvent(Wire.Topics.Event wire, GroupReceiver.Batch batch)
        : base(wire) => (Delivery, _batch) = (wire.Delivery, batch);

    /// <summary>
    /// How often the group was handed it, from 1. That counts batches in which a loop never reached it, so leave the limit of attempts to
    /// the group.
    /// </summary>
    public int Delivery { get; private set; }

    /// <summary>The topic that holds the event.</summary>
    public string Topic => _batch.Calls.Topic;

    /// <summary>The consumer group that has delivered the event.</summary>
    public string Group => _batch.Calls.Group;

    /// <summary>The space that holds the topic; null if the client names none.</summary>
    public string? Space => (_batch.Calls as GroupCalls)?.Cluster.Space;

    internal bool IsSettled => _outcome is not null;

    internal bool IsAcknowledged => _outcome == SettleVerb.Complete;

    internal GroupReceiver.Batch Batch => _batch;

    /// <summary>Collects the headers for this event's effects; null if its client adds none.</summary>
    internal Func<AddedHeaders?>? Collector =>
        _batch.Calls is GroupCalls group && EventHeaders.Of(group.Cluster) is { IsEmpty: false } headers ? CollectorOf(headers) : null;

    /// <summary>More than 1 only if a test's fault mode has repeated the handler. Each run adds the time that a delivery has.</summary>
    internal int Runs => 1 + Delivery - _batch.WireOf(Offset).Delivery;

    /// <summary>This event, and no other, is done.</summary>
    public Task AcknowledgeAsync(CancellationToken cancellationToken = default) =>
        SettleAsync(SettleVerb.Complete, null, null, cancellationToken);

    /// <summary>
    /// Acknowledges the event in the background, together with others, so that the loop goes on at once. If the member has lost the event,
    /// or the process ends before the acknowledgement is stored, the event comes again.
    /// </summary>
    public void Acknowledge()
    {
        _outcome = SettleVerb.Complete;
        _batch.Acknowledge(Offset);
    }

    /// <summary>The attempt has failed. The event comes again after the delay or the group's back-off, or becomes a dead letter.</summary>
    public Task RefuseAsync(string reason, TimeSpan? delay = null, CancellationToken cancellationToken = default) =>
        SettleAsync(SettleVerb.Refuse, BatchRules.Shorten(reason), delay, cancellationToken);

    /// <summary>No attempt can succeed: the event becomes a dead letter at once.</summary>
    public Task DeadLetterAsync(string reason, CancellationToken cancellationToken = default) =>
        SettleAsync(SettleVerb.DeadLetter, BatchRules.Shorten(reason), null, cancellationToken);

    /// <summary>Keeps the event for so long from now, and those behind it at least as long; null: the group's time.</summary>
    /// <remarks>In a handler, the time is at least the group's, and null does not shorten it.</remarks>
    public Task ExtendAsync(TimeSpan? time = null, CancellationToken cancellationToken = default) =>
        _batch.ExtendAsync(Offset, time, cancellationToken);

    /// <summary>Whether a failure of these calls says that the group has taken the event back.</summary>
    internal bool IsLostBy(Exception failure) => _batch.Calls.CodeOf(failure) == ErrorCodes.Conflict;

    /// <summary>Gives the event back without using an attempt.</summary>
    internal Task ReleaseAsync(TimeSpan delay, CancellationToken cancellationToken) =>
        SettleAsync(SettleVerb.Release, null, delay, cancellationToken);

    /// <summary>A commit has acknowledged the event, or has found that its delivery is over.</summary>
    internal void EndByCommit(bool isApplied)
    {
        _outcome = isApplied ? SettleVerb.Complete : SettleVerb.Release;
        if (!isApplied)
        {
            _batch.Rules.Lose();
        }
    }

    internal void MarkUnsettled() => _outcome = null;

    /// <summary>Calls the event's handler. A test's fault mode may deliver the event again, unless the handler has settled it.</summary>
    internal Task RunHandlerAsync(Func<Task> handle, CancellationToken cancellationToken) =>
        Collector is null ? RunAsync(handle, cancellationToken) : RunAsCauseAsync(handle, cancellationToken);

    private Func<AddedHeaders?> CollectorOf(EventHeaders headers) => () => headers.Collect(Headers);

    private async Task RunAsCauseAsync(Func<Task> handle, CancellationToken cancellationToken)
    {
        EventHeaders.Cause = Headers;
        await RunAsync(handle, cancellationToken).ConfigureAwait(false);
    }

    private Task RunAsync(Func<Task> handle, CancellationToken cancellationToken) =>
        _batch.Calls.Faults is { } faults ? RunWithFaultsAsync(faults, handle, cancellationToken) : handle();

    private Task RunWithFaultsAsync(FaultInjector faults, Func<Task> handle, CancellationToken cancellationToken)
    {
        // The group's own count, so that a handler that runs again after losing a race meets the same faults.
        var attempt = _batch.WireOf(Offset).Delivery;
        var work = new RepeatableWork($"group {Group}, event {Type}".TrimEnd(), attempt) { IsRecorded = () => IsSettled };
        return faults.RunAsync(work, RunOnceAsync, cancellationToken);

        async Task<bool> RunOnceAsync(bool isRepeat)
        {
            Delivery += isRepeat ? 1 : 0;
            await handle().ConfigureAwait(false);
            return true;
        }
    }

    private async Task SettleAsync(SettleVerb verb, string? reason, TimeSpan? delay, CancellationToken cancellationToken)
    {
        var before = _outcome;
        _outcome = verb;
        try
        {
            var settling = verb == SettleVerb.Complete
                ? _batch.AcknowledgeAsync(Offset, cancellationToken)
                : _batch.SettleAsync(verb, [Offset], reason, delay, cancellationToken);
            await settling.ConfigureAwait(_batch.Calls.KeepsContext);
        }
        catch (Exception failure) when (failure is OperationCanceledException || _batch.Calls.CodeOf(failure) == ErrorCodes.Invalid)
        {
            _outcome = before; // If this ends the loop, the attempt must count: otherwise the event would end it again and again.
            throw;
        }
    }
}
