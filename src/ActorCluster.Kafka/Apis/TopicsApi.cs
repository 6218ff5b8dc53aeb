using ActorCluster.Core.Events;
using ActorCluster.Core.Kafka;
using ActorCluster.Events;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;
using ActorCluster.Machine;

namespace ActorCluster.Kafka.Apis;

/// <summary>Creates, grows, trims and deletes topics. Spaces decide where partitions are, so replica settings have no effect.</summary>
internal static class TopicsApi
{
    public static async Task<CreateTopicsResponse> CreateAsync(Session session, CreateTopicsRequest request) =>
        new(await request.Topics.InTurnAsync(async topic =>
        {
            var count = topic.Partitions == -1 ? Math.Max(1, topic.Assignments.Length) : topic.Partitions;
            var shape = new ShapeTopic(topic.Name, IsNew: true, count);
            var (error, message) = await ShapeAsync(
                session, () => TopicConfigs.Apply(shape, topic.Configs, session.Cluster), request.ValidatesOnly);
            return new CreatedTopic(topic.Name, error, message);
        }));

    public static async Task<CreatePartitionsResponse> GrowAsync(Session session, CreatePartitionsRequest request) =>
        new(await request.Topics.InTurnAsync(async topic =>
        {
            var (error, message) = await ShapeAsync(session, () => new(topic.Name, IsNew: false, topic.Partitions), request.ValidatesOnly);
            return new GrownTopic(topic.Name, error, message);
        }));

    public static async Task<DeleteTopicsResponse> DeleteAsync(Session session, NamesRequest request) =>
        new(await request.Names.InTurnAsync(async name => new NameError(name, (await AsRootAsync(session, async () =>
        {
            var command = CommandBytes.Of(session.Cluster.Time.GetUtcNow(), TopicChangeTranslation.OperationOf(new DeleteTopic(name)));
            await session.Cluster.ExecuteAsync(command, session.Closed);
            return new();
        })).Error)));

    public static async Task<DeleteRecordsResponse> DeleteRecordsAsync(Session session, DeleteRecordsRequest request) =>
        new(await request.Topics.MapAsync(async (topic, each) =>
        {
            var delete = new DeleteRecords(topic, each.Index, each.Offset);
            var outcome = await AsRootAsync(session, () => session.Cluster.ExecuteAsync<Outcome>(delete, session.Closed));
            return new TrimmedPartition(each.Index, outcome.Start, outcome.Error);
        }));

    /// <param name="session">The caller.</param>
    /// <param name="plan">May throw a <see cref="KafkaException"/>.</param>
    /// <param name="validatesOnly">Nothing is changed.</param>
    public static Task<Outcome> ShapeAsync(Session session, Func<ShapeTopic> plan, bool validatesOnly) => AsRootAsync(
        session,
        () => validatesOnly
            ? session.Cluster.ReadAsync(new ShapeQuery(plan()), session.Closed)
            : session.Cluster.ExecuteAsync<Outcome>(plan(), session.Closed));

    private static Task<Outcome> AsRootAsync(Session session, Func<Task<Outcome>> change) => KafkaException.CatchAsync(() =>
    {
        session.RequireRoot();
        return change();
    });
}
