using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Records;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>Reads partitions from this node's own state, which has only records that a majority has stored.</summary>
internal sealed class FetchApi(KafkaLog log, SpacePartitions home, TopicIds topicIds, TimeProvider time)
{
    /// <summary>Bounds the memory of one fetch, and its time on a reader's thread.</summary>
    private const int MaxBytes = 2 << 20;
    private const int FirstVersionWithZstd = 10;
    private const int MaxWaitMs = 60_000;

    public async Task<FetchResponse> FetchAsync(Session session, FetchRequest request)
    {
        if (session.TakeBrokerFailure())
        {
            // The consumer then asks for metadata, which moves its other partitions away from that broker.
            var moved = request.Topics.Map(
                (_, each) => new FetchedRecords(each.Index, KafkaError.NotLeaderOrFollower, -1, -1, -1, [], -1, default));
            return new(KafkaError.None, 0, moved);
        }

        var topics = await topicIds.WithNamesAsync(session, request.Topics);
        var allowed = topics.Where(topic => session.MayRead(topic.Name)).ToArray();
        var readsCommitted = request.Isolation != 0;
        var wanted = allowed.Map((topic, each) => new PartitionFetch(topic, each.Index, each.Offset, each.MaxBytes, readsCommitted)).Flat();
        var found = await WaitAsync(session, [.. wanted], request);
        await session.ReserveResponseAsync(found.Sum(each => each.Bytes));
        var (next, refused) = (0, new FetchedPartition(KafkaError.TopicAuthorizationFailed, -1, -1, []));
        var fetched = topics.Map((topic, each) =>
        {
            var read = session.MayRead(topic) ? found[next++] : refused;
            var version = session.Request.Version;
            var records = BatchWriter.Write(each.Offset, read, readsZstd: version >= 10, readsMarkers: readsCommitted || version >= 11);
            return new FetchedRecords(each.Index, read.Error, read.Next, read.NextStable, read.Start, [], -1, records);
        });
        return new(KafkaError.None, 0, [.. fetched.Zip(request.Topics, (each, asked) => each with { Name = asked.Name })]);
    }

    public async Task<ListOffsetsResponse> ListOffsetsAsync(Session session, ListOffsetsRequest request)
    {
        await log.ReadAsync(new ShapesQuery([]), session.Closed);
        return new(await request.Topics.MapAsync(async (topic, each) =>
        {
            var (space, partition) = home.PlaceOf(topic, each.Index);
            var search = session.MaySee(topic) ? new OffsetSearch(topic, partition, each.UnixMs, request.Isolation != 0) : null;
            var found = new FoundOffset(search is null ? KafkaError.TopicAuthorizationFailed : KafkaError.None);
            try
            {
                for (var level = space is null ? Consistency.Local : Consistency.Lease; search is not null; level = Consistency.Local)
                {
                    var step = await (await session.Parts.OfAsync(space)).Log.ReadAsync(search, level, session.Closed);
                    found = step is { Error: KafkaError.None, Offset: < 0 } ? found : step;
                    search = step.Rest;
                }
            }
            catch (KafkaException refusal) when (space is not null)
            {
                found = new(refusal.Error);
            }

            return new ListedOffset(each.Index, found.Error, found.UnixMs, found.Offset);
        }));
    }

    private async Task<FetchedPartition[]> WaitAsync(Session session, PartitionFetch[] wanted, FetchRequest request)
    {
        var longestMs = (int)Math.Clamp(session.TimeLeft?.TotalMilliseconds ?? MaxWaitMs, 0, MaxWaitMs);
        var endMs = log.NowUnixMs + Math.Clamp(request.WaitMs, 0, longestMs);
        var bySpace = wanted.Select((fetch, index) => (Place: home.PlaceOf(fetch.Topic, fetch.Partition), Index: index))
            .ToLookup(each => each.Place.Space, each => (each.Index, Fetch: wanted[each.Index] with { Partition = each.Place.Partition }));
        while (true)
        {
            var (found, news) = (new FetchedPartition[wanted.Length], new List<Signals.Signal>());
            try
            {
                foreach (var part in bySpace)
                {
                    var query = new FetchQuery([.. part.Select(each => each.Fetch)], Math.Min(request.MaxBytes, MaxBytes) / bySpace.Count);
                    foreach (var (each, read) in part.Zip(await ReadAsync(session, part.Key, query, news)))
                    {
                        found[each.Index] = read;
                    }
                }

                var isCutShort = found.Any(read => read.IsCutShort);
                var left = TimeSpan.FromMilliseconds(Math.Min(endMs - log.NowUnixMs, MaxWaitMs));
                if (isCutShort || found.Any(read => read.Error != KafkaError.None) || found.Sum(read => read.Bytes) >= request.MinBytes
                    || left <= TimeSpan.Zero || news.Count == 0 || home.IsStopped)
                {
                    return found;
                }

                await await Task.WhenAny(news.Select(each => each.WaitAsync(left, time, session.Closed)));
            }
            finally
            {
                news.ForEach(each => each.Raise());
                news.ForEach(each => each.Dispose());
            }
        }
    }

    /// <summary>
    /// Reads one space's partitions, and adds the signals of their next records. A node that lags must not call an offset or a topic
    /// unknown, because the consumer would then start over.
    /// </summary>
    private static async Task<FetchedPartition[]> ReadAsync(Session session, string? space, FetchQuery query, List<Signals.Signal> news)
    {
        try
        {
            var part = await session.Parts.OfAsync(space);
            news.AddRange(query.Partitions.Select(each => each.Topic).Distinct().Select(part.NewsOf));
            var found = await part.Log.ReadAsync(query, Consistency.Local, session.Closed);
            return found.Any(read => read.Error != KafkaError.None) || part.IsCutOff
                ? await part.Log.ReadAsync(query, session.Closed)
                : found;
        }
        catch (KafkaException refusal) when (space is not null)
        {
            return [.. query.Partitions.Select(_ => new FetchedPartition(refusal.Error, -1, -1, []))];
        }
    }
}
