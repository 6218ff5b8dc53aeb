using System.Security.Cryptography;
using System.Text;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;

namespace ActorCluster.Kafka.Serving;

/// <summary>The IDs of topics. They are computed, so all nodes agree on them, also for topics that no Kafka client has created.</summary>
internal sealed class TopicIds(KafkaLog log, ReplicaGroup group, NodeView view)
{
    /// <summary>Empty for a missing topic.</summary>
    public Guid IdOf(TopicShape topic) => topic.Partitions == 0
        ? Guid.Empty
        : new(SHA256.HashData(Encoding.UTF8.GetBytes($"{group.ClusterId:x16} {topic.Incarnation} {topic.Topic}")).AsSpan(0, 16));

    /// <summary>The names of the topics with these IDs that the user may see.</summary>
    public async Task<Dictionary<Guid, string>> FindNamesAsync(Session session, IEnumerable<Guid> ids)
    {
        var wanted = ids.Where(id => id != Guid.Empty).ToHashSet();
        var all = wanted.Count == 0 ? [] : await log.ReadAsync(new ShapesQuery(null), session.Closed);
        return all.Select(topic => (Id: IdOf(topic), Name: topic.Topic))
            .Where(topic => wanted.Contains(topic.Id) && session.MaySee(topic.Name)).ToDictionary();
    }

    /// <summary>Gives a fetch's topics their names. @platformatic/kafka sends their IDs where version 12 has the names.</summary>
    public async ValueTask<OfTopic<T>[]> WithNamesAsync<T>(Session session, OfTopic<T>[] topics)
    {
        var ids = Array.ConvertAll(topics, topic =>
            Guid.TryParseExact(topic.Name, "D", out var id) && view.Counts?.HasTopic(topic.Name) != true
                ? id
                : Guid.Empty);
        foreach (var (id, name) in await FindNamesAsync(session, ids.Except(session.TopicNames.Keys)))
        {
            session.TopicNames[id] = name;
        }

        return [.. topics.Zip(ids, (topic, id) => session.TopicNames.TryGetValue(id, out var name) ? topic with { Name = name } : topic)];
    }
}
