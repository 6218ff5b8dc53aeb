namespace ActorCluster.Core.Kafka.Transactions;

/// <summary>Named as in Kafka's responses, and numbered as in the store. One entry ends a transaction, so none is ever prepared.</summary>
internal enum TransactionState
{
    Empty = 0,
    Ongoing = 1,
    CompleteCommit = 2,
    CompleteAbort = 3,
}

/// <summary>One instance of a transactional producer. A higher epoch fences the lower ones.</summary>
internal readonly record struct ProducerEpoch(long Id, int Epoch)
{
    public static ProducerEpoch None => new(-1, -1);
}

/// <summary>A transactional ID with its producer and its latest transaction.</summary>
/// <remarks>
/// Kafka's requests do not name their transaction. Say an EndTxn waits in a frozen node, and the client repeats it at another node and
/// begins its next transaction. When the first node thaws, the old request would commit half of the new transaction. So each operation
/// carries the last entry that its connection has heard of, and is refused if the transaction has moved on since. A client that still
/// waits on that connection repeats the request, which then passes.
/// </remarks>
internal sealed record Transaction(string Id, ProducerEpoch Producer, long TimeoutMs)
{
    /// <summary>An ID without a transaction is forgotten after this time.</summary>
    public const long KeepIdleMs = 7L * 24 * 60 * 60 * 1000;

    public TransactionState State { get; init; }

    /// <summary>When the state last changed.</summary>
    public long SinceUnixMs { get; init; }

    /// <summary>The instance that may still ask for <see cref="Producer"/>: it has timed out, or may have missed the response.</summary>
    public ProducerEpoch Previous { get; init; } = ProducerEpoch.None;

    /// <summary>The last entry that began or ended a transaction; 0 until this epoch's first has ended.</summary>
    public long BoundaryIndex { get; init; }

    /// <summary>The same for offsets, which come over another connection: the last entry that staged, discarded or missed any.</summary>
    public long OffsetsIndex { get; init; }

    /// <summary>The same for batches: this epoch's last abort. Before a commit they are all stored, so a late copy is known.</summary>
    public long AbortIndex { get; init; }

    /// <summary>When its timer fires. That may be before <see cref="DueUnixMs"/>, so that most transactions leave it alone.</summary>
    public long TimerUnixMs { get; init; } = long.MaxValue;

    public bool IsOpen => State == TransactionState.Ongoing;

    public bool HasTimedOut => State == TransactionState.CompleteAbort && Previous != ProducerEpoch.None && BoundaryIndex == 0;

    /// <summary>When it times out, or is forgotten.</summary>
    public long DueUnixMs => SinceUnixMs + (IsOpen ? TimeoutMs : KeepIdleMs);

    public static Transaction Decode(string id, CompactReader row) => new(id, new(row.Number(), (int)row.Number()), row.Number())
    {
        State = (TransactionState)row.Number(),
        SinceUnixMs = row.Number(),
        Previous = new(row.Number(), (int)row.Number()),
        BoundaryIndex = row.Number(),
        OffsetsIndex = row.Number(),
        TimerUnixMs = row.Number(),
        AbortIndex = row.Number(),
    };

    public long[] Encode() =>
    [
        Producer.Id, Producer.Epoch, TimeoutMs, (int)State, SinceUnixMs, Previous.Id, Previous.Epoch, BoundaryIndex, OffsetsIndex,
        TimerUnixMs, AbortIndex,
    ];
}
