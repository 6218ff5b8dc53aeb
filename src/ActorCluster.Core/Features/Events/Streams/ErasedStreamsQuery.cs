using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Streams;

/// <summary>Lists a page of a topic's erased keys, for readers that keep copies. Only the keys' hashes are still known.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="FromHash">The <see cref="ErasedStreamsPage.NextHash"/> of the page before; null for the first page.</param>
/// <param name="MaxStreams">The size of the page.</param>
internal sealed record ErasedStreamsQuery(string Topic, long? FromHash, int MaxStreams) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        if (Names.Check("topic", Topic) is { } rejection)
        {
            return (null, rejection);
        }

        var lastErasure = Erasures.LastIndexOf(context.Store, Topic);
        var log = context.Get<EventStore>().TopicOf(Topic).Log;
        var lastOffset = log.Last;
        var hasFeed = !context.Earlier.OmitsErasureFeed;
        var lastTime = LastTimeIn(log);
        if (MaxStreams == 0 && log.IsRecent(lastOffset))
        {
            return (PageIn(context.Store), null); // Each wait for a table asks this, and a frozen view would cost more than the answer.
        }

        return (new DeferredResult(context.Store, rows => (PageIn(rows), null)) { IsBrief = true }, null);

        ErasedStreamsPage PageIn(IStoreReader rows) =>
            Read(rows, lastErasure) with { LastOffset = lastOffset, LastAtUnixMs = lastTime(), HasFeed = hasFeed };
    }

    /// <summary>An event that is only in a file must not be read on the applying thread.</summary>
    private static Func<long?> LastTimeIn(EventLog log)
    {
        if (log.IsRecent(log.Last))
        {
            var time = TimeOfLast(log);
            return () => time;
        }

        var frozen = log.Freeze();
        return () => TimeOfLast(frozen);
    }

    private static long? TimeOfLast(EventLog log) =>
        log.Find(log.Last) is { IsGap: false, IsLost: false, IsErased: false } last ? last.AtUnixMs : null;

    private ErasedStreamsPage Read(IStoreReader rows, long lastErasure)
    {
        var prefix = new StoreKey().Text(Topic).Span.ToArray();
        var from = FromHash is { } first ? new StoreKey().Text(Topic).Number(first).Span.ToArray() : prefix;
        List<(long KeyHash, long Version)> streams = [];
        foreach (var row in MaxStreams == 0 ? [] : rows.Rows(EventTables.ErasedVersions, from, StoreKey.PrefixEnd(prefix)))
        {
            var hash = new StoreKeyReader(row.Key.AsSpan(prefix.Length)).Number();
            if (streams.Count == MaxStreams)
            {
                return new(lastErasure, streams, hash);
            }

            streams.Add((hash, new CompactReader(row.Value).Number()));
        }

        return new(lastErasure, streams, NextHash: null);
    }
}

/// <param name="LastErasure">Changes with each erasure in the topic.</param>
/// <param name="Streams">Each key's hash, and the version of its last erasure.</param>
/// <param name="NextHash">Where the next page begins; null if this is the last.</param>
internal sealed record ErasedStreamsPage(long LastErasure, IReadOnlyList<(long KeyHash, long Version)> Streams, long? NextHash)
    : QueryResult
{
    /// <summary>The topic's last offset at the same moment.</summary>
    public long LastOffset { get; init; }

    /// <summary>The publish time of that event; null if it is gone.</summary>
    public long? LastAtUnixMs { get; init; }

    /// <summary>Whether new erasures enter the <see cref="ErasureFeed"/>.</summary>
    public bool HasFeed { get; init; }
}
