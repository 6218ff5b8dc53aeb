using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Imports;

/// <summary>An event with all that an import needs. <see cref="ImportedEvent"/> explains the parts.</summary>
internal sealed record ExportedEvent(Event Event, long Version, bool IsAfterErasure, string[] PendingFor);

internal sealed record ExportPage(IReadOnlyList<ExportedEvent> Events, long NextOffset, long LastOffset) : QueryResult;

/// <summary>Reads an <see cref="ExportPage"/>. It has no erased events, and so can be empty before the topic's end.</summary>
/// <param name="Topic">The topic, which must exist.</param>
/// <param name="From">The first offset; 0: the first that the topic still has.</param>
/// <param name="MaxOffsets">How many offsets the page may span.</param>
/// <param name="MaxBytes">The first event comes whatever its size.</param>
internal sealed record ExportQuery(string Topic, long From, int MaxOffsets, long MaxBytes) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        if (Names.Check("topic", Topic) is { } invalid)
        {
            return (null, invalid);
        }

        var topic = context.Get<EventStore>().TopicOf(Topic);
        if (Check(topic) is { } rejection)
        {
            return (null, rejection);
        }

        // Only the applying thread may look at groups.
        var from = Math.Max(From, topic.Log.First);
        var count = (int)Math.Clamp(topic.Log.Stable - from + 1, 0, MaxOffsets);
        string[][] pending = [.. Enumerable.Range(0, count).Select(i => PendingAt(topic, from + i))];
        var frozen = new FrozenTopic(topic.Log.Freeze(), topic.Options.IndexByKey ? topic.Keys : null, context.NowUnixMs);
        return (new DeferredResult(context.Store, rows => (Read(rows, frozen, from, pending), null)) { IsBrief = true }, null);
    }

    /// <summary>An import can also name a group that has not been created since.</summary>
    private static string[] PendingAt(Topic topic, long offset) =>
    [
        .. topic.Groups.Values.Where(group => group.HasYetToHandle(offset)).Select(group => group.Name)
            .Concat(topic.Imported.Find(offset)?.PendingFor.Where(name => !topic.Groups.ContainsKey(name)) ?? [])
            .Order(StringComparer.Ordinal),
    ];

    private static ExportedEvent Describe(IStoreReader rows, FrozenTopic topic, Event each, string[] pendingFor)
    {
        var isExpired = each.ExpiresAfterMs > 0 && each.AtUnixMs + each.ExpiresAfterMs <= topic.NowUnixMs;
        var exported = new ExportedEvent(each, Version: 0, IsAfterErasure: false, isExpired ? [] : pendingFor);
        if (topic.Keys is not { } keys || each.Key.Length == 0)
        {
            return exported;
        }

        var version = keys.FirstVersionIn(rows, each.Key, each.Offset.Value);
        return exported with { Version = version, IsAfterErasure = version > 1 && keys.OffsetIn(rows, each.Key, version - 1) == 0 };
    }

    private Rejection? Check(Topic topic) =>
        topic.SpreadRejection
        ?? (topic.Exists ? null : new Rejection(RejectionReason.NotFound, $"there is no topic '{Topic}'"))
        ?? (topic.Keys.IsBehind ? topic.Keys.Check() : null)
        ?? (From > 0 && From < topic.Log.First ? EventRules.Removed(Topic, new(From), new(topic.Log.First)) : null);

    private ExportPage Read(IStoreReader rows, FrozenTopic topic, long from, string[][] pending)
    {
        List<ExportedEvent> events = [];
        var next = from;
        foreach (var each in pending.Length == 0 ? [] : topic.Log.Slice(from, pending.Length, MaxBytes, countsTexts: true))
        {
            next = each.Offset.Value;
            if (next - from >= pending.Length)
            {
                break;
            }

            if (!each.IsErased)
            {
                events.Add(Describe(rows, topic, each, pending[next - from]));
            }

            next++;
        }

        return new(events, next, topic.Log.Stable);
    }

    private sealed record FrozenTopic(EventLog Log, KeyIndex? Keys, long NowUnixMs);
}
