namespace ActorCluster.Client.Aggregates.Caching;

/// <summary>How far a stream was folded. It never changes, so any number of callers can continue from it.</summary>
internal abstract record FoldedStream
{
    /// <summary>The ID of the space's log, which a restore or a rebuild replaces. 0 if the node has not told it.</summary>
    public ulong LogId { get; init; }

    public long Version { get; init; }

    /// <summary>
    /// The offset of the last event; 0 if it is not known. One log never uses an offset twice, not even for a deleted topic's successor. So
    /// a stream that still has this version at this offset has all the earlier events too.
    /// </summary>
    public long Offset { get; init; }

    /// <summary>The latest time of the events so far.</summary>
    public DateTimeOffset LatestAt { get; init; }

    /// <summary>How many events were folded since a snapshot was read or tried.</summary>
    public long EventsSinceSnapshot { get; init; }

    /// <summary>Whether this client has decided on further events. See <see cref="UnreadStates"/>.</summary>
    public bool IsBehind { get; init; }

    /// <summary>How many decisions in a row have added events without a read.</summary>
    public int UnreadUpdates { get; init; }

    /// <summary>An estimate of the memory that it holds.</summary>
    public abstract long Bytes { get; }

    /// <summary>Whether it has the state, so that a fold can go on without a read.</summary>
    public abstract bool IsKept { get; }

    public bool MayBeContinued => IsKept && Offset > 0 && LogId != 0;
}

/// <inheritdoc cref="FoldedStream"/>
/// <param name="Kept">Null if the state was not kept.</param>
internal sealed record FoldedStream<T>(KeptState<T>? Kept) : FoldedStream
    where T : class
{
    public static FoldedStream<T> Empty { get; } = new(new SharedState<T>(null, bytes: 0));

    public override long Bytes => Kept?.Bytes ?? 0;

    public override bool IsKept => Kept is not null;
}
