using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Search;

/// <summary>Lists either the dead-letter topics or all others, by name.</summary>
internal sealed record TopicNamesQuery(bool OfDeadLetters) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var topics = context.Get<EventStore>().AllTopics;
        return (new DeferredResult(() => Read(topics)) { IsBrief = false }, null);
    }

    private TopicNames Read(IEnumerable<Topic> topics)
    {
        var configured = topics.SelectMany(topic => topic.Groups.Values).Select(group => group.Options.DeadLetterTopic).ToHashSet();
        bool HasDeadLetters(string name) => name.EndsWith(".dead", StringComparison.Ordinal) || configured.Contains(name);

        return new([.. topics.Where(topic => topic.Exists && HasDeadLetters(topic.Name) == OfDeadLetters).Select(topic => topic.Name)]);
    }
}

internal sealed record TopicNames(IReadOnlyList<string> Names) : QueryResult;

/// <summary>Asks which groups have failed at some events, and have not handled them since.</summary>
internal sealed record FailedGroupsQuery(string Topic, IReadOnlyList<long> Offsets) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var failures =
            from consumers in context.Get<EventStore>().TopicOf(Topic).Groups.Values
            from offset in Offsets
            where consumers.Backlog.Find(offset)?.Failures > 0 || consumers.DeadLetters.ContainsKey(offset)
            select (Offset: offset, Group: consumers.Name);
        return (new FailedGroups(failures.ToLookup(each => each.Offset, each => each.Group)), null);
    }
}

internal sealed record FailedGroups(ILookup<long, string> ByOffset) : QueryResult;

/// <summary>One step of a search for streams by a part of their keys. The first step begins with the keys that equal the text.</summary>
/// <param name="Text">The part.</param>
/// <param name="IncludesTopic">Chooses the topics. The result says nothing about the others.</param>
/// <param name="From">The <see cref="FoundStreams.Next"/> of the step before; empty at first.</param>
internal sealed record StreamSearchQuery(TextPattern Text, Func<string, bool> IncludesTopic, byte[] From) : RuleQuery
{
    private const int MaxScannedBytes = 1 << 20;
    private const int MaxFound = 50;

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var topics = context.Get<EventStore>().AllTopics.Where(topic => topic.Options.IndexByKey).Select(topic => topic.Name);
        return (new DeferredResult(context.Store, rows => (Read(rows, [.. topics.Where(IncludesTopic)]), null)), null);
    }

    private static FoundStream StreamOf(StoreRow row)
    {
        var key = new StoreKeyReader(row.Key);
        return new(key.Text(), key.Text(), new CompactReader(row.Value).Number());
    }

    private FoundStreams Read(IStoreReader rows, List<string> topics)
    {
        var exact = topics.SelectMany(topic => rows.RowsWithPrefix(EventTables.Versions, new StoreKey().Text(topic).Text(Text.Text)));
        List<FoundStream> found = From.Length == 0 ? [.. exact.Select(StreamOf)] : [];
        var scanned = 0;
        var bytes = 0L;
        byte[] last = [];
        foreach (var row in topics.SelectMany(topic => RowsOf(rows, topic)))
        {
            if (found.Count >= MaxFound || bytes >= MaxScannedBytes)
            {
                return new(found, scanned, StoreKey.Between(last, row.Key));
            }

            var stream = StreamOf(row);
            if (stream.Key != Text.Text && Text.IsIn(stream.Key))
            {
                found.Add(stream);
            }

            scanned++;
            bytes += row.Key.Length;
            last = row.Key;
        }

        return new(found, scanned, Next: null);
    }

    private IEnumerable<StoreRow> RowsOf(IStoreReader rows, string topic)
    {
        var prefix = new StoreKey().Text(topic).Span.ToArray();
        var end = StoreKey.PrefixEnd(prefix);
        var from = From.AsSpan().SequenceCompareTo(prefix) > 0 ? From : prefix;
        return from.AsSpan().SequenceCompareTo(end) < 0 ? rows.Rows(EventTables.Versions, from, end) : [];
    }
}

internal sealed record FoundStream(string Topic, string Key, long Version);

internal sealed record FoundStreams(IReadOnlyList<FoundStream> Streams, int Scanned, byte[]? Next) : QueryResult;
