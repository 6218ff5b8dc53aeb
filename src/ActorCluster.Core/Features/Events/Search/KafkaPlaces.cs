using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Search;

/// <summary>An event as Kafka's clients name it. The timestamp is in milliseconds since 1970.</summary>
internal sealed record KafkaPlace(int Partition, long Offset, long Timestamp);

/// <summary>Looks up the partitions of found events. Events do not store theirs.</summary>
internal static class KafkaPlaces
{
    /// <summary>A key's stream can span the whole topic. Beyond this distance, a new seek costs less than reading all runs.</summary>
    private const int MaxOffsetsWalked = 100_000;

    /// <summary>An event that Kafka's DeleteRecords has hidden gets no place.</summary>
    public static List<SearchHit> Add(List<Event> events, PartitionView[] partitions, IStoreReader rows)
    {
        Dictionary<Offset, KafkaPlace> places = [];
        foreach (var nearby in events.GroupBy(each => each.Offset.Value / MaxOffsetsWalked))
        {
            var ascending = nearby.OrderBy(each => each.Offset.Value).ToList();
            foreach (var (offset, place) in partitions.SelectMany(partition => PlacesIn(partition, ascending, rows)).Take(ascending.Count))
            {
                places[offset] = place;
            }
        }

        return events.ConvertAll(each => new SearchHit(each, places.GetValueOrDefault(each.Offset)));
    }

    private static IEnumerable<(Offset, KafkaPlace)> PlacesIn(PartitionView partition, List<Event> ascending, IStoreReader rows)
    {
        var runs = partition.RunsFrom(rows, partition.OffsetAt(rows, ascending[0].Offset.Value));
        foreach (var run in runs.TakeWhile(run => run.LogOffset <= ascending[^1].Offset.Value))
        {
            var first = ascending.FirstIndexWith(run.LogOffset, static each => each.Offset.Value);
            foreach (var each in ascending.Skip(first).TakeWhile(each => each.Offset.Value < run.LogEnd))
            {
                var offset = run.Offset + each.Offset.Value - run.LogOffset;
                yield return (each.Offset, new(partition.Index, offset, TimeMarks.TimestampOf(each)));
            }
        }
    }
}
