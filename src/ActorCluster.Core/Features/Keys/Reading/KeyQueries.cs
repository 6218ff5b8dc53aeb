using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Keys.Reading;

/// <summary>As <see cref="RangeQuery"/>, but a large result is a <see cref="StreamedRange"/>.</summary>
internal sealed record StreamedRangeQuery(ReadRange Read) : KvQuery;

/// <summary>A range whose values are read while it is sent.</summary>
internal sealed record StreamedRange(FrozenKeys Keys, ReadRange Read, RangePage Page) : QueryResult, IDisposable
{
    public const int MinBytes = 256 << 10;

    public IEnumerable<KeyValue> Pairs => Page.Versions.Select(version => RangeReader.PairOf(Keys.Reader, Read, version));

    public void Dispose() => Keys.Dispose();
}

/// <summary>As <see cref="ChangesQuery"/>, but for only the changes that are in memory.</summary>
internal sealed record RecentChangesQuery : KvQuery;

/// <summary>Answers queries about keys and leases: from the caches at once, and otherwise with a <see cref="DeferredResult"/>.</summary>
internal static class KeyQueries
{
    /// <param name="store">The keys.</param>
    /// <param name="query">A query about them.</param>
    /// <param name="maxBytes">The memory that the result may take.</param>
    public static (QueryResult? Result, Rejection? Rejection) Begin(KvStore store, Query query, long maxBytes)
    {
        var read = (query as RangeQuery)?.Read ?? (query as StreamedRangeQuery)?.Read;
        var rejection = query switch
        {
            TxnQuery { Txn.IsReadOnly: false } => throw new ArgumentException("a transaction that writes belongs into the log"),
            TxnQuery(var txn) => KvRules.Check(txn) ?? (ReadsLost(store.Lost, txn) ? KvRules.Compacted : null),
            VersionsQuery(var through) => store.Reader.Check(through),
            _ when read is null => null,
            _ => KvRules.Check(read) ?? (ReadsLost(store.Lost, read) ? KvRules.Compacted : store.Reader.Check(read.Revision)),
        };
        if (rejection is not null)
        {
            return (null, rejection);
        }

        if (read is not null && RangeReader.ReadHot(store.Reader, read) is { } hot
            && hot.KeyValues is not [{ Bytes: >= StreamedRange.MinBytes }])
        {
            return (new RangeQueryResult(hot), null);
        }

        var isBrief = read is { Keys.IsSingle: true } || query is LeaseQuery { WithKeys: false };
        return (query is RecentChangesQuery ? new ChangesQueryResult(store.Recent) : Defer(store, query, maxBytes, isBrief), null);
    }

    private static bool ReadsLost(LostRevisions lost, KvOperation operation) => !lost.Gaps.IsEmpty && operation switch
    {
        ReadRange read => lost.EndOf(read.Revision) is not null,
        Txn txn => txn.Success.Concat(txn.Failure).Any(step => ReadsLost(lost, step)),
        _ => false,
    };

    private static DeferredResult Defer(KvStore store, Query query, long maxBytes, bool isBrief)
    {
        var (reader, recent) = (store.Reader, store.Recent);
        return new(store.Rows, Run) { IsBrief = isBrief };

        (QueryResult?, Rejection?) Run(IStoreSnapshot rows)
        {
            var (keys, room) = (new FrozenKeys(rows, reader with { Rows = rows }, recent), new AnswerRoom());
            room.Reset(maxBytes);
            var answer = query is TxnQuery(var txn) ? Answer(keys.Reader, txn, room) : (Answer(keys, query, room), null);
            return room.IsExceeded ? (null, KvRules.AnswerTooLarge(maxBytes)) : answer;
        }
    }

    private static QueryResult Answer(FrozenKeys keys, Query query, AnswerRoom room) => query switch
    {
        RangeQuery(var read) => new RangeQueryResult(RangeReader.Read(keys.Reader, read, room)),
        StreamedRangeQuery(var read) => Stream(keys, read, room),
        FrozenKeysQuery frozen => frozen.Read(keys),
        LeaseQuery(var id, var withKeys) => new LeaseQueryResult(
            LeaseTable.Find(keys.Rows, id),
            withKeys ? [.. LeaseTable.KeysOf(keys.Rows, id).TakeWhile(key => room.TryTake(key.Length + AnswerRoom.BytesOfArray))] : []),
        LeasesQuery => new LeasesQueryResult([.. LeaseTable.All(keys.Rows)]),
        ChangesQuery => new ChangesQueryResult(AllChanges(keys, room)),
        VersionsQuery(var through) => new VersionsQueryResult(
            [.. keys.Reader.Versions(keys.Reader.Resolve(through)).TakeWhile(pair => room.TryTake(pair.Bytes))],
            keys.Reader.Resolve(through),
            keys.Compacted),
        _ => throw new ArgumentOutOfRangeException(nameof(query), query, "not a question about keys"),
    };

    private static (QueryResult?, Rejection?) Answer(KeyReader keys, Txn txn, AnswerRoom room)
    {
        var rejection = KvDecisions.Decide(keys, txn, out var decided);
        return (rejection is null ? new TxnQueryResult((TxnResult)Read(decided)) : null, rejection);

        KvResult Read(KvOperation step) => step is DecidedTxn inner
            ? new TxnResult(inner.Succeeded, [.. inner.Steps.Select(Read)])
            : RangeReader.Read(keys, (ReadRange)step, room);
    }

    private static QueryResult Stream(FrozenKeys keys, ReadRange read, AnswerRoom room)
    {
        var (page, bytes) = (RangeReader.Select(keys.Reader, read, room), 0L);
        return page.Versions.Any(version => (bytes += read.KeysOnly ? version.Pair.Bytes : version.Bytes) >= StreamedRange.MinBytes)
            ? new StreamedRange(keys.WithoutRecent(), read, page)
            : new RangeQueryResult(RangeReader.Load(keys.Reader, read, page, room));
    }

    private static ChangeView AllChanges(FrozenKeys keys, AnswerRoom room)
    {
        var spared = keys.Recent.Changes.Span[..ChangeView.PlaceOf(keys.Recent.Changes.Span, keys.Compacted)];
        var stored = keys.Changes(KeyRange.Prefix(default), keys.Compacted, withPrevious: true);
        KeyChange[] all = [.. spared, .. stored.TakeWhile(change => room.TryTake(change.Bytes))];
        return new ChangeView(all, keys.Oldest, keys.Compacted, keys.Revision);
    }
}
