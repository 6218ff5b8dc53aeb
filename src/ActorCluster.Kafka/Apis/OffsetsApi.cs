using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>A group's committed offsets.</summary>
internal static class OffsetsApi
{
    public static async Task<OffsetCommitResponse> CommitAsync(Session session, OffsetCommitRequest request)
    {
        var allowed = request.Topics.Where(topic => session.MayConsume(topic.Name, request.Group)).ToArray();
        var commits = allowed.Map((topic, each) => new PartitionCommit(topic, each.Index, each.Offset, each.Metadata)).Flat().ToArray();
        var (next, errors) = (0, commits.Length == 0 ? [] : await StoreAsync(session, request, commits));
        return new(request.Topics.Map((topic, each) => new PartitionError(
            each.Index, session.MayConsume(topic, request.Group) ? errors[next++] : KafkaError.GroupAuthorizationFailed)));
    }

    public static async Task<OffsetFetchResponse> FetchAsync(Session session, OffsetFetchRequest request)
    {
        var all = await session.Cluster.ReadAsync(new CommitsQuery(request.Group), session.Closed);
        var byPlace = all.ToDictionary(each => (each.Topic, each.Partition));
        var wanted = request.Topics?.SelectMany(topic => topic.Partitions, (topic, index) => (Topic: topic.Name, Partition: index))
            ?? all.Where(each => session.MayRead(each.Topic)).Select(each => (each.Topic, each.Partition));
        OfTopic<int>[] topics =
        [
            .. wanted.Distinct().GroupBy(each => each.Topic, each => each.Partition, (topic, some) => new OfTopic<int>(topic, [.. some])),
        ];
        return new(topics.Map(Find), KafkaError.None);

        CommittedOffset Find(string topic, int index) =>
            !session.MayRead(topic) ? new(index, -1, -1, "", KafkaError.TopicAuthorizationFailed)
            : byPlace.TryGetValue((topic, index), out var found) ? new(index, found.Offset, -1, found.Metadata, KafkaError.None)
            : new(index, -1, -1, "", KafkaError.None);
    }

    private static async Task<IReadOnlyList<KafkaError>> StoreAsync(Session session, OffsetCommitRequest request, PartitionCommit[] commits)
    {
        try
        {
            MembersApi.RequireName(request.Group);

            // A client that has given up this connection may have committed later offsets elsewhere.
            var view = await session.Cluster.ReadAsync(new KafkaGroupQuery(request.Group), Consistency.Local, CancellationToken.None);
            var seen = session.Closed.IsCancellationRequested ? 0 : view.Index;
            var commit = new CommitOffsets(request.Group, new(request.Member, request.Instance, request.Generation), seen, commits);
            var outcome = await session.Cluster.ExecuteAsync<GroupOutcome>(commit, CancellationToken.None);
            return outcome.Parts ?? Array.ConvertAll(commits, _ => outcome.Error);
        }
        catch (KafkaException refusal)
        {
            return Array.ConvertAll(commits, _ => refusal.GroupError);
        }
    }
}
