using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Streams;

/// <param name="Index">The entry of the erasure.</param>
/// <param name="KeyHash">The key's hash.</param>
/// <param name="Version">The key's version after it.</param>
/// <param name="LastOffset">The topic's last offset at that time. Later events of the key are not erased.</param>
internal readonly record struct FedErasure(long Index, long KeyHash, long Version, long LastOffset);

/// <summary>The notice that a topic's <see cref="ErasureFeed"/> has grown.</summary>
internal sealed record StreamsErased(string Topic);

/// <summary>A topic's erasures in their order, so that a reader with copies needs to read only the new ones.</summary>
internal static class ErasureFeed
{
    public static void Add(RuleContext context, Topic topic, string key)
    {
        if (!context.Earlier.OmitsErasureFeed)
        {
            var row = KeyOf(topic.Name, context.Entry.Index.Value).Number((long)GroupMembers.HashOf(key));
            context.Store.PutNumbers(EventTables.ErasureFeed, row, topic.Keys.VersionOf(key), topic.Log.Last);
        }
    }

    /// <summary>Whether an entry has an erasure of the topic. The feed then has all later ones too.</summary>
    public static bool Has(IStoreReader rows, string topic, long index) =>
        rows.RowsWithPrefix(EventTables.ErasureFeed, KeyOf(topic, index)).Any();

    public static IEnumerable<FedErasure> After(IStoreReader rows, string topic, long index) => rows
        .Rows(EventTables.ErasureFeed, StoreKey.PrefixEnd(KeyOf(topic, index)), StoreKey.PrefixEnd(new StoreKey().Text(topic)))
        .Select(Decode);

    private static FedErasure Decode(StoreRow row)
    {
        var key = new StoreKeyReader(row.Key.AsSpan(^(2 * sizeof(long))));
        var value = new CompactReader(row.Value);
        return new(key.Number(), key.Number(), value.Number(), value.Number());
    }

    private static StoreKey KeyOf(string topic, long index) => new StoreKey().Text(topic).Number(index);
}

/// <summary>Lists the erasures of a topic after an entry. A page never ends inside an entry.</summary>
internal sealed record NewErasuresQuery(string Topic, long AfterIndex, int MaxErasures) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        Names.Check("topic", Topic) is { } rejection
            ? (null, rejection)
            : (new DeferredResult(context.Store, rows => (Read(rows), null)) { IsBrief = true }, null);

    private NewErasures Read(IStoreReader rows)
    {
        List<FedErasure> page = [];
        var result = new NewErasures(Cleanup.Erasures.LastIndexOf(rows, Topic), page, ErasureFeed.Has(rows, Topic, AfterIndex));
        foreach (var erasure in ErasureFeed.After(rows, Topic, AfterIndex))
        {
            if (page.Count >= MaxErasures && erasure.Index != page[^1].Index)
            {
                return result with { HasMore = true };
            }

            page.Add(erasure);
        }

        return result;
    }
}

/// <param name="LastErasure">Changes with each erasure in the topic.</param>
/// <param name="Erasures">The page.</param>
/// <param name="IsContinuation">Whether the query's entry is in the feed, so that no erasure since then can be missing.</param>
internal sealed record NewErasures(long LastErasure, IReadOnlyList<FedErasure> Erasures, bool IsContinuation) : QueryResult
{
    public bool HasMore { get; init; }
}
