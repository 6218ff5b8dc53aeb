namespace ActorCluster.Core.Events.Streams;

/// <summary>Finds the places of a subscriber's events in their streams, so that a table can fold them without a load.</summary>
internal static class RecentVersions
{
    /// <summary>The index is read on the applying thread.</summary>
    private const int MaxEvents = 256;

    /// <summary>A stream with more new events is cheaper to load.</summary>
    private const int MaxDistance = 16;

    /// <returns>Each event's version, or 0 outside a stream and far from its end. Empty if there are too many events.</returns>
    public static long[] Of(IReadOnlyList<Event> events, KeyIndex index)
    {
        if (events.Count > MaxEvents || index.Check() is not null)
        {
            return [];
        }

        var versions = new long[events.Count];
        foreach (var places in Enumerable.Range(0, events.Count).Reverse().GroupBy(place => events[place].Key))
        {
            var version = places.Key.Length > 0 ? index.VersionOf(places.Key) : 0;
            var tooOld = Math.Max(0, version - MaxDistance);
            foreach (var place in places)
            {
                while (version > tooOld && index.OffsetOf(places.Key, version) != events[place].Offset.Value)
                {
                    version--;
                }

                versions[place] = version > tooOld ? version : 0;
                version--;
            }
        }

        return versions;
    }
}
