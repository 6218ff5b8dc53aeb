namespace ActorCluster.Core.Kv;

/// <summary>What operations on keys give.</summary>
internal abstract record KvResult : OperationResult
{
    private protected KvResult()
    {
    }
}

/// <param name="Previous">The version before, if it was asked for and there was one.</param>
internal sealed record PutResult(KeyValue? Previous) : KvResult
{
    internal static readonly PutResult Plain = new((KeyValue?)null);
}

/// <param name="Deleted">How many keys are gone.</param>
/// <param name="Previous">They, if they were asked for, in order.</param>
internal sealed record DeleteRangeResult(long Deleted, IReadOnlyList<KeyValue> Previous) : KvResult;

/// <summary>Older versions are forgotten.</summary>
internal sealed record CompactResult : KvResult
{
    internal static readonly CompactResult Instance = new();
}

/// <param name="KeyValues">The pairs, in the order asked for.</param>
/// <param name="More">There would be more without the limit.</param>
/// <param name="Count">How many keys the range has, whatever the limit and the bounds on revisions.</param>
internal sealed record RangeResult(IReadOnlyList<KeyValue> KeyValues, bool More, long Count) : KvResult;

/// <param name="Succeeded">All comparisons held.</param>
/// <param name="Results">One for each operation of the branch that was done.</param>
internal sealed record TxnResult(bool Succeeded, IReadOnlyList<KvResult> Results) : KvResult;

/// <summary>Reads keys outside of any command.</summary>
internal sealed record RangeQuery(ReadRange Read) : Query;

/// <summary>The answer to a <see cref="RangeQuery"/>.</summary>
internal sealed record RangeQueryResult(RangeResult Range) : QueryResult;

/// <summary>Asks for a transaction that only reads (<see cref="Txn.IsReadOnly"/>): it needs no place in the log.</summary>
internal sealed record TxnQuery(Txn Txn) : Query;

/// <summary>The answer to a <see cref="TxnQuery"/>.</summary>
internal sealed record TxnQueryResult(TxnResult Txn) : QueryResult;
