namespace ActorCluster.Core.Shared;

/// <summary>
/// One node's data folder. A node with a new folder is another replica, so that nothing is counted twice or taken for something older.
/// </summary>
/// <param name="Value">Random.</param>
internal readonly record struct ReplicaId(ulong Value) : IComparable<ReplicaId>
{
    /// <inheritdoc />
    public int CompareTo(ReplicaId other) => Value.CompareTo(other.Value);
}

/// <summary>
/// The place of a change among all changes of one replica. A crash can lose a change that other nodes have heard of. The next start has a
/// higher number: its changes are later than the lost one and replace it everywhere.
/// </summary>
/// <param name="Start">Counts the starts of the replica.</param>
/// <param name="Number">Counts the changes since then.</param>
internal readonly record struct ChangeId(long Start, long Number) : IComparable<ChangeId>
{
    /// <summary>The change after this one.</summary>
    /// <param name="start">The replica's current start.</param>
    public ChangeId Next(long start) => start > Start ? new ChangeId(start, 1) : this with { Number = Number + 1 };

    /// <inheritdoc />
    public int CompareTo(ChangeId other) => Start != other.Start ? Start.CompareTo(other.Start) : Number.CompareTo(other.Number);
}

/// <summary>Who makes a change.</summary>
/// <param name="Replica">The node's data.</param>
/// <param name="Start">The current start of that node.</param>
internal readonly record struct Writer(ReplicaId Replica, long Start);
