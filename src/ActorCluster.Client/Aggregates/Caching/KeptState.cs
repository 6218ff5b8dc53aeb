using System.Collections.Immutable;
using System.Text.Json;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Aggregates.Caching;

/// <summary>An aggregate's state in a form that no caller can change.</summary>
internal abstract class KeptState<T>
    where T : class
{
    /// <summary>An estimate of the memory that it holds.</summary>
    public abstract long Bytes { get; }

    /// <summary>An object for one caller. Nothing that the caller does to it reaches another caller.</summary>
    public abstract T? Make();
}

/// <summary>A deeply immutable object, or null before the first event.</summary>
internal sealed class SharedState<T>(T? state, long bytes) : KeptState<T>
    where T : class
{
    public override long Bytes => bytes;

    public override T? Make() => state is null ? null : AggregateType<T>.Instance.WithOwnIdentity(state);
}

/// <summary>JSON that <see cref="StateCopies"/> has verified.</summary>
internal sealed class CopiedState<T>(Bytes json, ValueSerializer values) : KeptState<T>
    where T : class
{
    public Bytes Json => json;

    public override long Bytes => json.Span.Length;

    public override T Make() => values.Read<T>(json) ?? throw new JsonException("it is null");
}

/// <summary>An object that no caller has, for a state that JSON cannot show. <see cref="StateCopies"/> has verified it.</summary>
internal sealed class ClonedState<T>(T original, IReadOnlySet<object> outside) : KeptState<T>
    where T : class
{
    public override long Bytes { get; } = ObjectSizes.Estimate(original);

    public override T Make() => new FieldCopier(outside).Copy(original);
}

/// <summary>An earlier state and the events after it, for a state that cannot be shared, and is not copied yet or cannot be.</summary>
internal sealed class ReplayedState<T> : KeptState<T>
    where T : class
{
    private const int BytesBesideData = 256;
    private const int BytesBesideHeader = 128;

    private const int MaxEventsAfterCopy = 32;

    private readonly KeptState<T> _start;
    private readonly ImmutableList<StreamEvent> _events;

    /// <summary>How many events there were when a copy last failed.</summary>
    private readonly int _countAtFailure;

    private ReplayedState(KeptState<T> start, ImmutableList<StreamEvent> events, long bytes, int countAtFailure)
    {
        _start = start;
        _events = events;
        _countAtFailure = countAtFailure;
        Bytes = bytes;
    }

    public override long Bytes { get; }

    /// <summary>A later state may be copyable again. Trying that costs a replay, so it waits until the events have doubled.</summary>
    public bool IsCopyDue => _events.Count >= 2 * _countAtFailure;

    /// <summary>
    /// Whether the events are few, and smaller than the copy before them. Applying them then costs less than proving a new copy, which
    /// takes several copies and comparisons.
    /// </summary>
    public bool IsCloseToCopy =>
        (_start is CopiedState<T> || IsAfterClone) && _events.Count < MaxEventsAfterCopy && Bytes < 2 * _start.Bytes;

    public bool IsAfterClone => _start is ClonedState<T>;

    public static long SizeOf(Event each) => each.RawData.Span.Length + BytesBesideData
        + each.Headers.Sum(header => BytesBesideHeader + (sizeof(char) * (header.Key.Length + header.Value.Length)));

    public static ReplayedState<T> Of(KeptState<T> before, List<StreamEvent> events)
    {
        var bytes = before.Bytes + events.Sum(SizeOf);
        return before is ReplayedState<T> earlier
            ? new(earlier._start, earlier._events.AddRange(events), bytes, earlier._countAtFailure)
            : new(before, [.. events], bytes, countAtFailure: 0);
    }

    public ReplayedState<T> AfterFailedCopy() => new(_start, _events, Bytes, _events.Count);

    public override T? Make() => _events.Aggregate(_start.Make(), AggregateType<T>.Instance.Apply);
}
