using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events;

/// <summary>The tables that can hold a key's events. A node compacts them after an erasure.</summary>
internal static class EventTables
{
    /// <summary>Topic, key → version, and a number of <see cref="Streams.StreamRequests"/>.</summary>
    public static readonly Table Versions = new(128);

    /// <summary>Topic, key, version → offset, and the event itself if it is small.</summary>
    public static readonly Table Entries = new(129);

    /// <summary>Topic, key, name → version, tag, data.</summary>
    public static readonly Table Snapshots = new(130);

    /// <summary>Topic, key, dead-letter topic, offset → nothing.</summary>
    public static readonly Table Copies = new(131);

    /// <summary>Topic, due time, number → a publish of one event.</summary>
    public static readonly Table Delayed = new(132);

    /// <summary>The rows of <see cref="Erasures"/>.</summary>
    public static readonly Table LastErasure = new(133);

    /// <summary>Topic, hash of an erased key → its version after the erasure.</summary>
    public static readonly Table ErasedVersions = new(134);

    /// <summary>Topic, partition, key → offset, size and run of the key's last compacted event.</summary>
    public static readonly Table LastValues = new(135);

    /// <summary>Topic, offset → the time at which compaction reached a tombstone, and its key in <see cref="LastValues"/>.</summary>
    public static readonly Table Tombstones = new(136);

    /// <summary>Topic → the progress of its <see cref="Compactor"/>.</summary>
    public static readonly Table Compactions = new(137);

    /// <summary>Topic, hash of a key, due time, number → nothing. A row with the topic alone says that the topic has this index.</summary>
    public static readonly Table DelayedByKey = new(138);

    /// <summary>Topic, offset → nothing. These events had only a key of one byte, so their erasure has not shortened them.</summary>
    public static readonly Table Unshortened = new(251);

    /// <summary>Topic, entry, hash of a key → version and last offset. See <see cref="Streams.ErasureFeed"/>.</summary>
    public static readonly Table ErasureFeed = new(239);

    /// <summary>Topic, key, hash of a request ID → nothing. See <see cref="Streams.StreamRequests"/>.</summary>
    public static readonly Table Requests = new(254);
}
