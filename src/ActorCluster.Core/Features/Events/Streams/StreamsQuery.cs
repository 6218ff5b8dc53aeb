using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Streams;

/// <summary>
/// Reads the first page of several streams. The limits are those of each page. The result ends with the page that takes its total size
/// beyond <paramref name="MaxBytes"/>, so it has at least one.
/// </summary>
internal sealed record StreamsQuery(string Topic, IReadOnlyList<string> Keys, int MaxEvents, long MaxBytes) : RuleQuery
{
    public const int MaxKeys = 1000;

    /// <summary>Bounds the number of tiny events in a result.</summary>
    private const int BytesBesideEvent = 64;

    /// <inheritdoc cref="StreamQuery.Snapshot"/>
    public (string Name, string Tag)? Snapshot { get; init; }

    /// <summary>The <see cref="StreamQuery.Known"/> events, by key.</summary>
    public IReadOnlyDictionary<string, KnownEvent>? Known { get; init; }

    public StreamQuery QueryOf(string key) => new(Topic, key, MaxEvents, MaxBytes)
    {
        Snapshot = Snapshot,
        Known = Known?.GetValueOrDefault(key),
    };

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        if (Keys.Count is 0 or > MaxKeys)
        {
            return (null, new(RejectionReason.Invalid, $"give 1 to {MaxKeys} keys, not {Keys.Count}"));
        }

        // Only an empty key is invalid.
        if (StreamOperation.Check(context, Topic, Keys.MinBy(key => key.Length)!) is { } rejection)
        {
            return (null, rejection);
        }

        var topic = context.Get<EventStore>().TopicOf(Topic);
        var index = topic.Keys;
        var log = topic.Log.Freeze();
        return (new DeferredResult(context.Store, rows => (Read(rows, log, index), null)) { IsBrief = true }, null);
    }

    private FirstPages Read(IStoreReader rows, EventLog log, KeyIndex index)
    {
        List<StreamPage> pages = [];
        var bytes = 0L;
        while (pages.Count < Keys.Count && bytes <= MaxBytes)
        {
            var page = QueryOf(Keys[pages.Count]).ReadFirstPage(rows, log, index);
            pages.Add(page);
            bytes += page.Snapshot?.Data.Length ?? 0;
            bytes += page.Events.Sum(each => EventChunk.SizeOf(each.Event) + BytesBesideEvent);
        }

        return new(pages);
    }
}

internal sealed record FirstPages(IReadOnlyList<StreamPage> Pages) : QueryResult;
