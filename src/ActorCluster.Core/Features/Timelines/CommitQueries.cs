using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Timelines;

/// <summary>Reads those of some commits that still exist.</summary>
internal sealed record LinkedCommitsQuery(IReadOnlyList<long> Numbers) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new DeferredResult(context.Store, rows => (Read(rows), null)) { IsBrief = true }, null);

    private FoundCommits Read(IStoreReader rows) => new([.. Numbers.Select(each => LinkedCommit.Find(rows, each)).OfType<LinkedCommit>()]);
}

internal sealed record FoundCommits(IReadOnlyList<LinkedCommit> Commits) : QueryResult;

/// <summary>Reads the first key writes of a commit that a caller may see. Deletions have version 0.</summary>
internal sealed record CommitKeysQuery(KeysPart Keys, int Limit, Func<KeyRange, bool> MayRead) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var isCompacted = Keys.Revision < context.Get<KvStore>().CompactedRevision.Value;
        return (new DeferredResult(context.Store, rows => (new CommitKeys(Read(rows), isCompacted), null)), null);
    }

    private List<KeyValue> Read(IStoreReader rows)
    {
        var revision = new Revision(Keys.Revision);
        var versions = rows.ScanChanges(new(revision, 0), revision, valuesOf: null).Select(change => change.Version);
        var own = versions.Where(each => Keys.Hashes is [] || Keys.Hashes.Contains(KeysPart.HashOf(each.Key)));
        return [.. own.Where(each => MayRead(KeyRange.Single(each.Key))).Take(Limit).Select(each => rows.LoadValue(each))];
    }
}

/// <summary>After a compaction, only the writes that were still current then are left.</summary>
internal sealed record CommitKeys(IReadOnlyList<KeyValue> Writes, bool IsCompacted) : QueryResult;

/// <summary>Reads the first of a commit's delayed events that still wait.</summary>
internal sealed record CommitDelaysQuery(long Commit, DelayedPart Part, int Limit) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new DeferredResult(context.Store, rows => (Read(rows), null)) { IsBrief = true }, null);

    private CommitDelays Read(IStoreReader rows)
    {
        // A topic uses the numbers again once none of its events waits.
        var own = rows.Rows(EventTables.Delayed, KeyOf(Part.First), KeyOf(Part.Last + 1))
            .Where(row => CommitLinks.OfDelayed(rows, row.Key) == Commit);
        return new([.. own.Take(Limit).Select(row => PublishCoding.Decode(row.Value).Events[0])]);
    }

    private byte[] KeyOf(long number) => DelayedEvents.KeyOf(Part.Topic, Part.DueUnixMs, number).Span.ToArray();
}

internal sealed record CommitDelays(IReadOnlyList<NewEvent> Events) : QueryResult;
