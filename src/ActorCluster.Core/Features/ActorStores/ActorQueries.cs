namespace ActorCluster.Core.ActorStores;

internal abstract record ActorQuery(string Store) : Query;

/// <summary>The positions above <paramref name="After"/> and up to <paramref name="Through"/>, and how many items are wanted.</summary>
internal readonly record struct PageRange(long After, long Through, int Max);

/// <summary>Positions are sequence numbers.</summary>
internal sealed record EventsOfIdQuery(string Store, string Id, PageRange Range) : ActorQuery(Store);

/// <summary>Positions are offsets. Without a tag it finds all events.</summary>
internal sealed record EventsOfTagQuery(string Store, string? Tag, PageRange Range) : ActorQuery(Store);

/// <summary>Counts events backwards from the end of the range. The page's <c>Next</c> is an offset before those it counted.</summary>
internal sealed record CountBackQuery(string Store, string? Tag, PageRange Range) : ActorQuery(Store);

/// <summary>Positions count the persistence IDs in the order of their first writes.</summary>
internal sealed record PersistenceIdsQuery(string Store, PageRange Range) : ActorQuery(Store);

/// <summary>Finds the newest snapshot in a range, with one of its parts; part 0 is empty.</summary>
internal sealed record ActorSnapshotQuery(string Store, string Id, SnapshotRange Range, int Part) : ActorQuery(Store);

/// <summary>The work for a page is bounded, so it may be short or empty before the end.</summary>
/// <param name="Next">The next page begins after this position.</param>
/// <param name="End">The highest position that was ever written.</param>
internal sealed record ActorPage(long Next, long End) : QueryResult
{
    public IReadOnlyList<ActorEvent> Events { get; init; } = [];

    public IReadOnlyList<string> Ids { get; init; } = [];

    public long DeletedThrough { get; init; }

    public int Counted { get; init; }
}

internal readonly record struct ActorEvent(string Id, long SequenceNr, long Offset, IReadOnlyList<string> Tags, ReadOnlyMemory<byte> Body);

/// <param name="LastWrite">What the next <see cref="SnapshotChange"/> has to name.</param>
internal sealed record FoundSnapshot(long LastWrite, SnapshotHead? Head, ReadOnlyMemory<byte> Data) : QueryResult;
