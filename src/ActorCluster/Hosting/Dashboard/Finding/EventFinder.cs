using System.Buffers.Text;
using ActorCluster.Access;
using ActorCluster.Core.Events.Search;
using ActorCluster.Core.Kv;

namespace ActorCluster.Hosting.Dashboard.Finding;

/// <summary>Finds an ID in the keys of streams, and in the newest events of each topic.</summary>
internal static class EventFinder
{
    private const int MaxTopicsPerStep = 100;
    private const int MaxFoundPerTopic = 50;
    private const int MaxBytesPerTopic = 1 << 20;
    private const int MaxFoundPerStep = 100;
    private const int ShownBytes = 1000;

    private static readonly KeyRange AllTopics = NamedPermissions.AllUnder("+topics/");

    public static async Task<FindStep> StreamsAsync(FindRequest request)
    {
        var query = new StreamSearchQuery(request.Pattern, request.MayReadTopic, request.DecodeCursor());
        var found = await request.AskAsync<FoundStreams>(query);
        var cursor = found.Next is null ? null : Base64Url.EncodeToString(found.Next);
        return new(found.Streams, found.Scanned, cursor) { IsRestricted = !request.MayRead(AllTopics) };
    }

    /// <summary>Each topic gets one step of a backward search. The cursor is the name of the next topic.</summary>
    public static async Task<FindStep> EventsAsync(FindRequest request, bool ofDeadLetters)
    {
        var names = (await request.AskAsync<TopicNames>(new TopicNamesQuery(ofDeadLetters))).Names;
        var topics = new Queue<string>(names.Where(name => string.CompareOrdinal(name, request.Cursor) >= 0 && request.MayReadTopic(name)));
        List<object> hits = [];
        List<UnfinishedTopic> unfinished = [];
        List<string> warnings = [];
        var scanned = 0L;
        var cost = 0L;
        while (cost < TopicScan.MaxCost && hits.Count < MaxFoundPerStep && topics.TryDequeue(out var topic))
        {
            var query = new SearchQuery(topic, MaxFoundPerTopic, MaxBytesPerTopic) { Text = request.Pattern, IsBackwards = true };
            var answer = await request.ReadAsync(query);
            if (answer.Result is not SearchStep step)
            {
                warnings.Add(answer.Rejection!.Message);
                continue;
            }

            hits.AddRange(await HitsOfAsync(request, topic, step));
            warnings.AddRange(WarningsOf(topic, step));
            scanned += step.Scanned;
            cost += Math.Max(step.Cost, TopicScan.MaxCost / MaxTopicsPerStep);
            if (step.Rest.Length > 0)
            {
                unfinished.Add(new(topic, step.Rest.Last, step.Rest.Length, step.ReachedUnixMs));
            }
        }

        return new(hits, scanned, topics.FirstOrDefault())
        {
            IsRestricted = !request.MayRead(AllTopics),
            Unfinished = unfinished,
            Warnings = warnings,
        };
    }

    private static IEnumerable<string> WarningsOf(string topic, SearchStep step)
    {
        if (step.Lost is { } lost)
        {
            yield return lost.Message;
        }

        if (step.HasOpenTransaction)
        {
            yield return $"the newest events of topic '{topic}' wait for an open Kafka transaction, and are not searched";
        }
    }

    private static async Task<IEnumerable<object>> HitsOfAsync(FindRequest request, string topic, SearchStep step)
    {
        if (step.Hits.Count == 0)
        {
            return [];
        }

        var events = step.Hits.Select(hit => hit.Event).ToList();
        var failed = await request.AskAsync<FailedGroups>(new FailedGroupsQuery(topic, events.ConvertAll(each => each.Offset.Value)));
        var settled = (await request.AskAsync<SettledCopies>(new SettledCopiesQuery(topic, events, request.MayReadTopic))).HasOriginal;

        // A former dead letter is a hit only where the search cannot find its original instead.
        return events.Where(each => !settled.GetValueOrDefault(each.Offset.Value)).Select(each => new
        {
            topic,
            offset = each.Offset.Value,
            atUnixMs = Client.Topics.OriginalTime.In(each.Headers)?.ToUnixTimeMilliseconds() ?? each.AtUnixMs,
            each.Type,
            each.Key,
            data = PageKeys.TextOf(each.Data.Span, ShownBytes),
            failedIn = failed.ByOffset[each.Offset.Value],
            isFormerDeadLetter = settled.ContainsKey(each.Offset.Value),
            reason = settled.ContainsKey(each.Offset.Value) ? null : each.Headers.GetValueOrDefault("dead-letter-reason"),
        });
    }
}
