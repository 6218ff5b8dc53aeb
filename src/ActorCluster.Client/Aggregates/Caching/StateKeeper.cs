using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Aggregates.Caching;

/// <summary>Follows a fold, and keeps its state in the cheapest safe form: shared, else copied, else as its events.</summary>
/// <param name="calls">The client.</param>
/// <param name="start">The state before the first event.</param>
internal sealed class StateKeeper<T>(ClusterCalls calls, KeptState<T> start)
    where T : class
{
    /// <summary>A long stream is kept in steps, so that its events need not all be in memory.</summary>
    private const int MinStepBytes = 4 << 20;

    private readonly List<StreamEvent> _events = [];
    private KeptState<T>? _kept = start;
    private long _eventBytes;

    public bool IsStepDue => _kept is not null && _eventBytes > Math.Max(MinStepBytes, _kept.Bytes);

    public void Add(StreamEvent applied)
    {
        if (_kept is not null)
        {
            _events.Add(applied);
            _eventBytes += ReplayedState<T>.SizeOf(applied);
        }
    }

    /// <param name="state">The fold's own object after the added events. It is only read.</param>
    /// <returns>Null if only its events could keep the state, and they outgrow the cache.</returns>
    public KeptState<T>? Keep(T? state)
    {
        if (_kept is not null && _events.Count > 0)
        {
            _kept = Share(state) ?? Copy(state!, ReplayedState<T>.Of(_kept, _events));
            _events.Clear();
            _eventBytes = 0;
        }

        return _kept;
    }

    private static SharedState<T>? Share(T? state)
    {
        if (state is null)
        {
            return new(null, bytes: 0);
        }

        var type = AggregateType<T>.Instance;
        if (type.IsDeclaredImmutable)
        {
            return new(state, ObjectSizes.Estimate(state));
        }

        return type.CanShareIdentity && ImmutableValues.SizeOf(state) is { } bytes ? new(state, bytes) : null;
    }

    private KeptState<T>? Copy(T state, ReplayedState<T> replayed)
    {
        if (replayed.IsCopyDue && !replayed.IsCloseToCopy)
        {
            if (!replayed.IsAfterClone && StateCopies.TryWrite(calls.Values, state, twin: replayed.Make(), out _) is { } copied)
            {
                return copied;
            }

            if (StateCopies.TryClone(state, twin: replayed.Make()!, out var problem) is { } cloned)
            {
                return cloned;
            }

            calls.State.Get<AggregateWarnings>().NoCopy(typeof(T), problem);
            replayed = replayed.AfterFailedCopy();
        }

        return replayed.Bytes <= Math.Max(MinStepBytes, calls.State.Get<AggregateCache>().MaxBytes) ? replayed : null;
    }
}
