namespace ActorCluster.Core.Events;

/// <content>
/// Which events a group passes over: filtered, expired and erased ones. It passes filtered events within the entry that publishes them, or
/// within its own next entry, so they cost no entry of their own.
/// </content>
internal sealed partial class ConsumerGroup
{
    private FilterRules? _filter;

    public bool IsPaused { get; set; }

    /// <summary>How many events expired before they were done.</summary>
    public long Expired { get; set; }

    /// <summary>Passes the topic's newest event if the filter rejects it, and the group has looked at all earlier ones.</summary>
    public void Published(ref FilteredEvent added)
    {
        if (Backlog.Scanned == added.Event.Offset.Value - 1 && !_filter!.Matches(ref added))
        {
            Backlog.SkipNext();
        }
    }

    /// <summary>Passes the next events that the filter rejects, with the limits of one scan.</summary>
    public void SkipFiltered()
    {
        var end = Math.Min(topic.Log.Last, Backlog.Scanned + MaxScannedAtOnce);
        for (long bytes = 0; _filter is not null && Backlog.Scanned < end && bytes < ShortScanBytes; Backlog.SkipNext())
        {
            var next = topic.Log[Backlog.Scanned + 1];
            if (Matches(next))
            {
                break;
            }

            bytes += EventChunk.SizeOf(next);
        }

        EndExclusiveIfPassed();
    }

    /// <summary>Erased events must not block their key, and the reasons of their failures may quote them.</summary>
    public void Forget(IEnumerable<long> erased)
    {
        foreach (var offset in erased)
        {
            DeadLetters.Remove(offset);
            if (Backlog.Find(offset) is { } open)
            {
                Backlog.Remove(open);
            }
        }

        EndExclusiveIfPassed();
    }

    private bool Matches(Event each) => !each.IsErased && _filter?.Matches(each) != false;

    private bool IsWanted(Event each, long nowUnixMs) => !IsExpired(each, nowUnixMs) && Matches(each);

    private bool IsExpired(Event each, long nowUnixMs) =>
        each.ExpiresAfterMs > 0 && topic.Log.Ceilings.Limit(each.Offset.Value, each.AtUnixMs) + each.ExpiresAfterMs <= nowUnixMs;

    private void Drop(OpenEvent open, Event unwanted, long nowUnixMs)
    {
        Backlog.Remove(open);
        Expired += IsExpired(unwanted, nowUnixMs) ? 1 : 0;
    }

    /// <summary>
    /// For an exclusive member: passes the unwanted events at the beginning, and returns the wanted ones before the next expired event.
    /// That one is counted once, when a later fetch passes it.
    /// </summary>
    private List<Event> WantedOf(List<Event> next, long nowUnixMs)
    {
        var unwanted = next.TakeWhile(each => !IsWanted(each, nowUnixMs)).ToList();
        if (unwanted is [.., var last])
        {
            Expired += unwanted.Count(each => IsExpired(each, nowUnixMs) && Matches(each));
            Backlog.Pass(last.Offset.Value, _ => false);
            EndExclusiveIfPassed();
        }

        return [.. next.Skip(unwanted.Count).Where(Matches).TakeWhile(each => !IsExpired(each, nowUnixMs))];
    }
}
