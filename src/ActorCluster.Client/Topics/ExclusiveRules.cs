namespace ActorCluster.Client;

/// <summary>Decides which fetched events an exclusive member hands to the application, in a client and in a node alike.</summary>
/// <param name="hold">How long the group leaves fetched events with this member.</param>
/// <param name="time">Measures how much of that has passed.</param>
internal sealed class ExclusiveRules(TimeSpan hold, TimeProvider time)
{
    /// <summary>Before events come again that were not acknowledged. It uses up their time, so they are then fetched anew.</summary>
    public static readonly TimeSpan RedeliveryPause = TimeSpan.FromSeconds(1);

    private Task? _lastFetch;
    private long _fetched;
    private long _offered;
    private long _position;

    /// <summary>Whether a member that ends has events to release.</summary>
    public bool HoldsEvents => _position < _fetched;

    /// <summary>
    /// A fetch was canceled, and may have got events. They are released only if the group exists: a fetch would make it again.
    /// </summary>
    public bool MayHoldEvents => _lastFetch?.IsCanceled == true;

    /// <summary>Notes a fetch that has begun, and gives it back.</summary>
    public Task<T> Track<T>(Task<T> fetch)
    {
        _lastFetch = fetch;
        return fetch;
    }

    /// <summary>Takes the answer to a fetch.</summary>
    /// <returns>The events for the application; null if <see cref="RedeliveryPause"/> is due instead.</returns>
    public IEnumerable<T>? Take<T>(IReadOnlyList<T> events, Func<T, long> offsetOf)
    {
        if (events.Count == 0)
        {
            return [];
        }

        var first = offsetOf(events[0]);
        var isRepeated = first <= _offered;

        // After a seek these may be events that were acknowledged before.
        (_fetched, _position, _offered) = (offsetOf(events[^1]), Math.Min(_position, first - 1), 0);
        return isRepeated ? null : Offer(events, offsetOf, time.GetTimestamp());
    }

    /// <param name="position">The group's position in the answer. After a seek it can be beyond the acknowledged event.</param>
    public void Acknowledged(long position) => _position = Math.Max(_position, position);

    /// <summary>An acknowledgement was refused. There is nothing to release, and a fetch would make a deleted group again.</summary>
    public void Lose() => _fetched = 0;

    private IEnumerable<T> Offer<T>(IReadOnlyList<T> events, Func<T, long> offsetOf, long fetchedAt)
    {
        foreach (var next in events)
        {
            yield return next;
            _offered = offsetOf(next);

            // The others are passed or lost, or may soon be another member's. The next fetch tells, and keeps them.
            if (_position > _offered || !HoldsEvents || time.GetElapsedTime(fetchedAt) > hold / 2)
            {
                yield break;
            }
        }
    }
}
