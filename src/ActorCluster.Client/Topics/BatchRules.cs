namespace ActorCluster.Client.Topics;

/// <summary>Decides which events of one answer a group's member hands to the application.</summary>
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

    /// <summary>Before a member asks again, if the group is busy or the node knows no leader.</summary>
    public static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(200);

    /// <summary>More than a group keeps, so that the group still makes the cut, at the end of a character.</summary>
    private const int SentReasonLength = 1000;

    private readonly List<long> _skipped = [];
    private readonly long _began = time.GetTimestamp();
    private readonly Dictionary<long, double> _extendedUntilMs = [];
    private Task _extensions = Task.CompletedTask;
    private volatile bool _isLost;

    /// <summary>The offsets that <see cref="Offer"/> has left out. The member gives them back to the group.</summary>
    public IReadOnlyList<long> Skipped => _skipped;

    /// <summary>Whether a <see cref="HandlerLoop"/> extends the events too.</summary>
    public bool IsExtendedByLoop { get; set; }

    /// <summary>A reason may quote a large event. Sent whole, it could exceed a request, and the attempt would not count.</summary>
    public static string Shorten(string reason) => reason is { Length: > SentReasonLength } ? reason[..SentReasonLength] : reason;

    /// <summary>Leaves out events behind one of their key that is not acknowledged, and all once half of their time is over.</summary>
    /// <param name="events">The answer's events, in order.</param>
    /// <param name="stateOf">Describes an event as it is at the time of the call.</param>
    public IEnumerable<T> Offer<T>(IEnumerable<T> events, Func<T, (long Offset, string Key, bool IsAcknowledged)> stateOf)
    {
        Dictionary<string, T> lastOfKey = [];
        foreach (var next in events)
        {
            var (offset, key, _) = stateOf(next);
            var isLate = lastOfKey.Count > 0 && time.GetElapsedTime(_began).TotalMilliseconds > holdMs / 2;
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

    /// <summary>The offsets that an extension names: its own, and the later ones whose time it does not shorten.</summary>
    /// <param name="offsets">Of the answer's events, in order.</param>
    /// <param name="own">The event that the application extends.</param>
    /// <param name="hold">From now; null for the group's time.</param>
    public long[] Extend(IEnumerable<long> offsets, long own, TimeSpan? hold)
    {
        lock (_extendedUntilMs)
        {
            var untilMs = time.GetElapsedTime(_began).TotalMilliseconds + (hold?.TotalMilliseconds ?? holdMs);
            var later = offsets.SkipWhile(each => each != own).Skip(1);
            long[] extended = [own, .. later.Where(each => _extendedUntilMs.GetValueOrDefault(each, holdMs) <= untilMs)];
            Array.ForEach(extended, each => _extendedUntilMs[each] = untilMs);
            return extended;
        }
    }

    /// <summary>Sends the offsets of <see cref="Extend"/> after earlier extensions have ended: the group keeps the last time.</summary>
    public async Task<T> ExtendAsync<T>(
        IEnumerable<long> offsets, long own, TimeSpan? hold, Func<long[], TimeSpan?, Task<T>> send, CancellationToken cancellation)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        long[] extended;
        Task earlier;
        Dictionary<long, double> before;
        lock (_extendedUntilMs)
        {
            hold = IsExtendedByLoop ? HoldInLoop(own, hold) : hold;
            before = new(_extendedUntilMs);
            (extended, earlier) = (Extend(offsets, own, hold), _extensions);
            _extensions = Task.WhenAll(earlier, ended.Task);
        }

        try
        {
            await earlier.WaitAsync(cancellation).ConfigureAwait(false);
            return await send(extended, hold).ConfigureAwait(false);
        }
        catch when (hold is not null)
        {
            // The group may have either time, so the shorter one counts. The group's own time stays: it paces the handler's loop.
            lock (_extendedUntilMs)
            {
                foreach (var each in extended)
                {
                    _extendedUntilMs[each] = Math.Min(_extendedUntilMs[each], before.GetValueOrDefault(each, holdMs));
                }
            }

            throw;
        }
        finally
        {
            ended.SetResult();
        }
    }

    /// <summary>How long the member still holds an event, and the group's time for that.</summary>
    public (TimeSpan Left, TimeSpan Whole) HoldOf(long offset)
    {
        lock (_extendedUntilMs)
        {
            var until = TimeSpan.FromMilliseconds(_extendedUntilMs.GetValueOrDefault(offset, holdMs));
            return (until - time.GetElapsedTime(_began), TimeSpan.FromMilliseconds(holdMs));
        }
    }

    /// <summary>Why an extension has failed that the group took for the later events only.</summary>
    public static string NotHeld(string member, long offset) =>
        $"member '{member}' does not hold offset {offset}: its time is over, or it or an earlier event of its key was given back";

    /// <summary>A settlement has failed, so the member may have lost the batch: no further event is offered.</summary>
    public void Lose() => _isLost = true;

    /// <summary>The loop must not shorten a time of its handler, and that time must not end before the loop extends it.</summary>
    private TimeSpan? HoldInLoop(long offset, TimeSpan? asked)
    {
        var (left, whole) = HoldOf(offset);
        return asked is null && left > whole ? left : asked < whole ? whole : asked;
    }
}
