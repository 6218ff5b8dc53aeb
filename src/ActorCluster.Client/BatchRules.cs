namespace ActorCluster.Client;

/// <summary>Decides which events of one answer a group's member hands to the application, in a client and in a node alike.</summary>
/// <param name="holdMs">How long the group leaves the events with this member.</param>
/// <param name="time">Measures how much of that has passed.</param>
internal sealed class BatchRules(long holdMs, TimeProvider time)
{
    public const int DefaultMaxEvents = 100;

    /// <summary>Why the event at which the application left its loop is refused.</summary>
    public const string EndedReason = "the member ended at this event";

    /// <summary>How long one request waits for events.</summary>
    public static readonly TimeSpan Wait = TimeSpan.FromSeconds(20);

    /// <summary>How long a member that ends tries to tell its group.</summary>
    public static readonly TimeSpan LeaveWithin = TimeSpan.FromSeconds(2);

    private readonly List<long> _skipped = [];
    private readonly long _began = time.GetTimestamp();
    private double _offeredForMs = holdMs / 2;
    private volatile bool _isLost;

    /// <summary>The offsets that <see cref="Offer"/> has left out. The member gives them back to the group.</summary>
    public IReadOnlyList<long> Skipped => _skipped;

    /// <summary>Leaves out events behind one of their key that is not acknowledged, and all once half of their time is over.</summary>
    /// <param name="events">The answer's events, in order.</param>
    /// <param name="stateOf">Describes an event as it is at the time of the call.</param>
    public IEnumerable<T> Offer<T>(IEnumerable<T> events, Func<T, (long Offset, string Key, bool IsAcknowledged)> stateOf)
    {
        Dictionary<string, T> lastOfKey = [];
        foreach (var next in events)
        {
            var (offset, key, _) = stateOf(next);
            var isLate = lastOfKey.Count > 0 && time.GetElapsedTime(_began).TotalMilliseconds > _offeredForMs;
            var waits = key.Length > 0 && lastOfKey.TryGetValue(key, out var last) && !stateOf(last).IsAcknowledged;
            lastOfKey[key] = next;
            if (_isLost || isLate || waits)
            {
                _skipped.Add(offset);
            }
            else
            {
                yield return next;
            }
        }
    }

    /// <summary>An extension sets the time of all later events too, and can shorten it.</summary>
    public void Extend(TimeSpan? hold) =>
        _offeredForMs = Math.Min(_offeredForMs, (time.GetElapsedTime(_began) + (hold / 2))?.TotalMilliseconds ?? _offeredForMs);

    /// <summary>A settlement has failed, so the member may have lost the batch: no further event is offered.</summary>
    public void Lose() => _isLost = true;
}
