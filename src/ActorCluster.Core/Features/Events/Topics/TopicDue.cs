using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Topics;

/// <summary>When a topic needs <see cref="MaintainTopic"/>. That may depend on its oldest event, which may be in a file.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="KnownUnixMs">The earliest due time that is known without a file; <see cref="long.MaxValue"/> for never.</param>
/// <param name="Unread">The frozen log, if its oldest event must be read.</param>
/// <param name="MaxAgeMs">The age at which that event expires.</param>
internal readonly record struct TopicDue(string Topic, long KnownUnixMs, EventLog? Unread = null, long MaxAgeMs = 0)
{
    public long UnixMs => Unread is null ? KnownUnixMs : Math.Min(KnownUnixMs, OldestUnixMs(Unread) + MaxAgeMs);

    /// <summary>Answers a query from the topics that will be due, on a reader's thread if that needs a file.</summary>
    public static QueryResult Answer(IEnumerable<Topic> topics, Func<IEnumerable<(string Topic, long AtUnixMs)>, QueryResult> answer)
    {
        var due = topics.Select(topic => topic.Due).Where(each => each.KnownUnixMs < long.MaxValue || each.Unread is not null).ToList();
        var times = due.Select(each => (each.Topic, each.UnixMs));
        return due.TrueForAll(each => each.Unread is null) ? answer(times) : new DeferredResult(() => answer(times));
    }

    /// <summary>One damaged file must not hide the duties of all topics. Retention meets the damage once the whole chunk is due.</summary>
    private static long OldestUnixMs(EventLog log)
    {
        try
        {
            return log.OldestUnixMs;
        }
        catch (Exception cause) when (log.Chunks.Find(chunk => chunk.Kept.Count > 0) is { } oldest
            && (cause is LostEventsException || oldest.Place?.File.IsReadFailure(cause) == true))
        {
            return oldest.LastAtUnixMs;
        }
    }
}
