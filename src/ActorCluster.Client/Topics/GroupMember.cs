using System.Runtime.CompilerServices;
using ActorCluster.Client.Values.Serialization;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Topics;

/// <summary>The loop of an exclusive member of a consumer group.</summary>
/// <param name="calls">The way to the group.</param>
/// <param name="hold">How long the group leaves fetched events with this member.</param>
/// <param name="time">Measures how much of that has passed.</param>
internal sealed class GroupMember(IGroupCalls calls, TimeSpan hold, TimeProvider time)
{
    /// <summary>Before events come again that were not acknowledged. It uses up their time, so they are then fetched anew.</summary>
    private static readonly TimeSpan RedeliveryPause = TimeSpan.FromSeconds(1);

    private Task? _lastFetch;
    private long _fetched;
    private long _offered;
    private long _position;

    public ValueSerializer Values => calls.Values;

    private bool HoldsEvents => _position < _fetched;

    public async IAsyncEnumerable<ConsumedEvent> ConsumeAsync(int max, [EnumeratorCancellation] CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                foreach (var next in await FetchAsync(max, cancellation).ConfigureAwait(false))
                {
                    cancellation.ThrowIfCancellationRequested();
                    yield return new ConsumedEvent(next, this);
                }
            }
        }
        finally
        {
            await ReleaseAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Gets the group's next events, or after a while none.</summary>
    public async Task<IEnumerable<P.Event>> FetchAsync(int max, CancellationToken cancellation)
    {
        var fetching = calls.FetchAsync(max, cancellation);
        _lastFetch = fetching;
        if (await fetching.ConfigureAwait(false) is not [var first, ..] events)
        {
            return [];
        }

        var isRepeated = first.Offset <= _offered;
        _fetched = events[^1].Offset;
        _position = Math.Min(_position, first.Offset - 1); // After a seek these may be events that were acknowledged before.
        _offered = 0;
        if (!isRepeated)
        {
            return Offer(events, time.GetTimestamp());
        }

        await Task.Delay(RedeliveryPause, time, cancellation).ConfigureAwait(false);
        return [];
    }

    /// <summary>Moves the group's position. After a seek, that can be beyond the acknowledged event already.</summary>
    public async Task AcknowledgeAsync(long offset, CancellationToken cancellation)
    {
        try
        {
            var position = await calls.AcknowledgeAsync(offset, cancellation).ConfigureAwait(false);
            _position = Math.Max(_position, position);
        }
        catch (Exception lost) when (calls.CodeOf(lost) == ErrorCodes.Conflict)
        {
            _fetched = 0; // There is nothing to release, and a fetch would create a deleted group again.
            throw;
        }
    }

    /// <summary>Lets other members have the events that this one was handed and has not acknowledged.</summary>
    public async Task ReleaseAsync()
    {
        using var timeout = new CancellationTokenSource(BatchRules.LeaveWithin);
        try
        {
            // A canceled fetch may have got events. Releasing them would create a deleted group again.
            if (HoldsEvents || (_lastFetch is { IsCanceled: true } && await calls.ExistsAsync(timeout.Token).ConfigureAwait(false)))
            {
                await calls.ReleaseAsync(timeout.Token).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is OperationCanceledException || calls.CodeOf(failure) is not null)
        {
            // They are handed out again when their time is over.
        }
    }

    private IEnumerable<P.Event> Offer(IReadOnlyList<P.Event> events, long fetchedAt)
    {
        foreach (var next in events)
        {
            yield return next;
            _offered = next.Offset;

            // The others are passed or lost, or may soon be another member's. The next fetch tells, and keeps them.
            if (_position > _offered || !HoldsEvents || time.GetElapsedTime(fetchedAt) > hold / 2)
            {
                yield break;
            }
        }
    }
}
