using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Records;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>Reads partitions from this node's own state, which has only committed records.</summary>
internal static class FetchApi
{
    /// <summary>Writes wait while the state is read.</summary>
    private const int MaxBytes = 2 << 20;
    private const int MaxWaitMs = 60_000;

    private static readonly TimeSpan CutOffAfter = TimeSpan.FromSeconds(3);

    public static async Task<FetchResponse> FetchAsync(Session session, FetchRequest request)
    {
        var allowed = request.Topics.Where(topic => session.MayRead(topic.Name)).ToArray();
        var wanted = allowed.Map((topic, each) => new PartitionFetch(topic, each.Index, each.Offset, each.MaxBytes)).Flat();
        var found = await WaitAsync(session, new([.. wanted], Math.Min(request.MaxBytes, MaxBytes)), request);
        await session.ReserveResponseAsync(found.Sum(each => each.Bytes));
        var (next, refused) = (0, new FetchedPartition(KafkaError.TopicAuthorizationFailed, -1, -1, []));
        return new(KafkaError.None, 0, request.Topics.Map((topic, each) =>
        {
            var read = session.MayRead(topic) ? found[next++] : refused;
            var records = BatchWriter.Write(each.Offset, read);
            return new FetchedRecords(each.Index, read.Error, read.Next, read.Next, read.Start, [], -1, records);
        }));
    }

    public static async Task<ListOffsetsResponse> ListOffsetsAsync(Session session, ListOffsetsRequest request)
    {
        await session.Cluster.ReadAsync(new ShapesQuery([]), session.Closed);
        return new(await request.Topics.MapAsync(async (topic, each) =>
        {
            var found = new FoundOffset(KafkaError.TopicAuthorizationFailed, 0, IsUnfinished: session.MaySee(topic));
            while (found.IsUnfinished)
            {
                var search = new OffsetSearch(topic, each.Index, each.UnixMs, found.Offset);
                found = await session.Cluster.ReadAsync(search, Consistency.Local, session.Closed);
            }

            return new ListedOffset(each.Index, found.Error, found.UnixMs, found.Offset);
        }));
    }

    private static async Task<FetchedPartition[]> WaitAsync(Session session, FetchQuery query, FetchRequest request)
    {
        var (cluster, endMs) = (session.Cluster, session.Cluster.NowUnixMs + Math.Clamp(request.WaitMs, 0, MaxWaitMs));
        while (true)
        {
            var news = query.Partitions.Select(each => each.Topic).Distinct().Select(cluster.Node.TopicService.NewsOf).ToList();
            try
            {
                var found = await ReadAsync(session, query);
                var isCutShort = found.Where((read, i) => query.Partitions[i].Offset + read.Events.Count < read.Next).Any();
                var left = TimeSpan.FromMilliseconds(Math.Min(endMs - cluster.NowUnixMs, MaxWaitMs));
                if (isCutShort || found.Any(read => read.Error != KafkaError.None) || found.Sum(read => read.Bytes) >= request.MinBytes
                    || left <= TimeSpan.Zero || news.Count == 0 || cluster.Node.TopicService.IsStopped)
                {
                    return found;
                }

                await await Task.WhenAny(news.Select(each => each.WaitAsync(left, cluster.Time, session.Closed)));
            }
            finally
            {
                news.ForEach(each => each.Raise());
                news.ForEach(each => each.Dispose());
            }
        }
    }

    /// <summary>A node that lags must not call an offset or a topic unknown, because the consumer would then start over.</summary>
    private static async Task<FetchedPartition[]> ReadAsync(Session session, FetchQuery query)
    {
        var found = await session.Cluster.ReadAsync(query, Consistency.Local, session.Closed);
        return found.Any(read => read.Error != KafkaError.None) || session.Cluster.Node.View.WithoutLeader > CutOffAfter
            ? await session.Cluster.ReadAsync(query, session.Closed)
            : found;
    }
}
