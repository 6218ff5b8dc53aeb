using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Aggregates;

internal enum FoldPurpose
{
    /// <summary>Only the state is needed.</summary>
    Read,

    /// <summary>Others will continue from the result.</summary>
    Keep,

    /// <summary>A snapshot needs a twin.</summary>
    Snapshot,
}

/// <summary>An aggregate while events are folded into it.</summary>
internal sealed class Fold<T>
    where T : class
{
    private readonly ClusterCalls _calls;
    private readonly FoldedStream<T> _start;
    private readonly StateKeeper<T>? _keeper;
    private readonly bool _hasTwin;
    private DateTimeOffset _latestAt;
    private long _offset;
    private long _count;

    /// <param name="calls">The client.</param>
    /// <param name="start">Must have its state.</param>
    /// <param name="purpose">What the caller needs.</param>
    public Fold(ClusterCalls calls, FoldedStream<T> start, FoldPurpose purpose)
    {
        var kept = start.Kept ?? throw new ArgumentException("the state was not kept", nameof(start));
        _calls = calls;
        _start = start;
        _keeper = purpose == FoldPurpose.Keep ? new(calls, kept) : null;
        _hasTwin = purpose == FoldPurpose.Snapshot;
        _latestAt = start.LatestAt;
        _offset = start.Offset;
        State = kept.Make();
        Twin = _hasTwin ? kept.Make() : null;
        Version = start.Version;
    }

    /// <summary>The caller's own object; null before the first event.</summary>
    public T? State { get; private set; }

    /// <summary>The same state, folded separately.</summary>
    public T? Twin { get; private set; }

    public long Version { get; set; }

    public void Apply(StreamEvent stored)
    {
        var type = AggregateType<T>.Instance;
        var isFirst = State is null;
        try
        {
            State = type.Apply(State, stored);
        }
        catch (Exception thrown) when (ExceptionOrigins.Note(thrown, ExceptionOrigin.Client))
        {
            throw;
        }

        Inspect(type, stored, isFirst);
        Twin = _hasTwin ? type.Apply(Twin, stored) : null;
        Version = stored.Version;
        _latestAt = stored.OriginalAt is var at && at > _latestAt ? at : _latestAt;
        _offset = stored.Offset;
        _count++;
        _keeper?.Add(stored);
        if (_keeper is { IsStepDue: true } && _keeper.Keep(State) is SharedState<T> shared)
        {
            State = shared.Make();
        }
    }

    /// <summary>Ends the fold. Call it before the application gets <see cref="State"/>.</summary>
    public FoldedStream<T> Finish() => _start with
    {
        Kept = _keeper?.Keep(State),
        Version = Version,
        Offset = _offset,
        LatestAt = _latestAt,
        EventsSinceSnapshot = _start.EventsSinceSnapshot + _count,
        IsBehind = _start.IsBehind && _count == 0,
    };

    private void Inspect(AggregateType<T> type, StreamEvent stored, bool isFirst)
    {
        if (type.SkipsUnknownNames && type.Declaration!.ClassOf(stored.Type) is null)
        {
            _calls.State.Get<AggregateWarnings>().Skipped(typeof(T), stored.Type);
        }

        if (State is not null && State.GetType() != typeof(T))
        {
            AggregateGuard.CheckState(State);
        }

        if (isFirst && State is not null && type.IdProblemOf(State, stored.Key) is { } problem)
        {
            _calls.State.Get<AggregateWarnings>().BadId(typeof(T), problem);
        }
    }
}
