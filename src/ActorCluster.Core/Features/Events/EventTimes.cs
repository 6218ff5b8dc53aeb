using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events;

/// <summary>For retention and seeks, the events up to an offset count as published no later than a time.</summary>
internal readonly record struct TimeCeiling(long Through, long UnixMs);

/// <summary>
/// Applies a <see cref="TimeShift"/> to topics. Stored events never change, so a <see cref="TimeCeiling"/> keeps their times in order.
/// <code>
/// topic through unix-ms →
/// </code>
/// </summary>
internal static class EventTimes
{
    private static readonly Table Ceilings = new(201);

    public static void Shift(EventStore events, IStore store, TimeShift shift)
    {
        foreach (var topic in events.AllTopics)
        {
            if (topic.Log.First <= topic.Log.Last || topic.Options.Compact)
            {
                store.Put(Ceilings, new StoreKey().Text(topic.Name).Number(topic.Log.Last).Number(shift.ToUnixMs), []);
                topic.Log.Ceilings.Add(new(topic.Log.Last, shift.ToUnixMs));
            }

            Shift(topic.Ids, store, shift);
            topic.Delayed.Shift(shift);
            foreach (var group in topic.Groups.Values)
            {
                Shift(group, shift);
            }
        }
    }

    /// <summary>The time from which an event ages.</summary>
    public static long Limit(this List<TimeCeiling> ceilings, long offset, long unixMs)
    {
        foreach (var ceiling in ceilings)
        {
            unixMs = offset <= ceiling.Through ? Math.Min(unixMs, ceiling.UnixMs) : unixMs;
        }

        return unixMs;
    }

    /// <summary>Gives the topics of a loaded state their ceilings.</summary>
    public static void Restore(EventStore events, IStore store)
    {
        foreach (var row in store.Rows(Ceilings, [], []))
        {
            var key = new StoreKeyReader(row.Key);
            events.TopicOf(key.Text()).Log.Ceilings.Add(new(key.Number(), key.Number()));
        }
    }

    private static void Shift(MessageIds ids, IStore store, TimeShift shift)
    {
        using var rows = store.Snapshot();
        var all = ids.Capture(rows);
        ids.Forget(long.MaxValue);
        foreach (var seen in all)
        {
            ids.Add(seen with { AtUnixMs = shift.OfStamp(seen.AtUnixMs) });
        }
    }

    private static void Shift(ConsumerGroup group, TimeShift shift)
    {
        group.Exclusive = group.Exclusive is { } held ? held with { UntilUnixMs = shift.OfDeadline(held.UntilUnixMs) } : null;
        foreach (var member in group.Backlog.Members.All)
        {
            member.HeardUnixMs = shift.OfStamp(member.HeardUnixMs);
        }

        foreach (var interest in group.Interests.ByMember.Values.Where(interest => interest.UntilUnixMs > shift.ToUnixMs))
        {
            interest.UntilUnixMs = shift.OfDeadline(interest.UntilUnixMs);
        }

        foreach (var open in group.Backlog.InOrder().Where(open => open.DueUnixMs > shift.ToUnixMs).ToList())
        {
            group.Backlog.Set(open, open.Holder, shift.OfDeadline(open.DueUnixMs));
        }
    }
}
