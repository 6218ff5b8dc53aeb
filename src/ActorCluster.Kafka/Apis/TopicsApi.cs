using ActorCluster.Core.Events;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Events;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;
using ActorCluster.Machine;

namespace ActorCluster.Kafka.Apis;

/// <summary>Creates, grows, trims and deletes topics.</summary>
internal sealed class TopicsApi(KafkaLog log, TopicIds topicIds, ReplicaAssignments assignments, KafkaLimits limits, TimeProvider time)
{
    public async Task<CreateTopicsResponse> CreateAsync(Session session, CreateTopicsRequest request) =>
        new(await request.Topics.GroupBy(topic => topic.Name).InTurnAsync(async same => same.Count() == 1
            ? await CreateTopicAsync(session, same.Single(), request.ValidatesOnly)
            : new(same.Key, Guid.Empty, KafkaError.InvalidRequest, "the request names the topic twice")));

    public async Task<CreatePartitionsResponse> GrowAsync(Session session, CreatePartitionsRequest request) =>
        new(await request.Topics.InTurnAsync(async topic =>
        {
            var (error, message) = await AsRootAsync(session, async () =>
            {
                var before = await log.ReadAsync(new ShapesQuery([topic.Name]), session.Closed);
                assignments.CheckAdded(topic, before[0]);
                return await ShapeAsync(session, () => new(topic.Name, IsNew: false, topic.Partitions), request.ValidatesOnly);
            });
            return new GrownTopic(topic.Name, error, message);
        }));

    public async Task<DeleteTopicsResponse> DeleteAsync(Session session, DeleteTopicsRequest request)
    {
        var names = await topicIds.FindNamesAsync(session, request.Topics.Select(topic => topic.Id));
        return new(await request.Topics.Concat(request.Names.Select(name => new TopicToDelete(name, Guid.Empty))).InTurnAsync(async topic =>
        {
            var name = topic.Id == Guid.Empty ? topic.Name : names.GetValueOrDefault(topic.Id);
            var (error, message) = name is null
                ? new(KafkaError.UnknownTopicId, "there is no topic with this ID")
                : await AsRootAsync(session, () => DeleteTopicAsync(session, name));
            return new DeletedTopic(name, topic.Id, error, message);
        }));
    }

    public async Task<DeleteRecordsResponse> DeleteRecordsAsync(Session session, DeleteRecordsRequest request) =>
        new(await request.Topics.MapAsync(async (topic, each) =>
        {
            var delete = new DeleteRecords(topic, each.Index, each.Offset);
            var outcome = await AsRootAsync(session, () => log.ExecuteAsync<Outcome>(delete, session.Closed));
            return new TrimmedPartition(each.Index, outcome.Start, outcome.Error);
        }));

    /// <param name="session">The caller.</param>
    /// <param name="plan">May throw a <see cref="KafkaException"/>.</param>
    /// <param name="validatesOnly">Nothing is changed.</param>
    public Task<Outcome> ShapeAsync(Session session, Func<ShapeTopic> plan, bool validatesOnly) => AsRootAsync(
        session,
        () => validatesOnly
            ? log.ReadAsync(new ShapeQuery(plan()), session.Closed)
            : ExecuteAsync(session, plan()));

    private Task<Outcome> ExecuteAsync(Session session, ShapeTopic shape) => shape.Cleanup != default || shape.PartitionBytes > 0
        ? log.ExecuteAsync<Outcome>(LogKind.KafkaCleanup, [CleanupChange.Encode(shape)], session.Closed)
        : log.ExecuteAsync<Outcome>(shape, session.Closed);

    private async Task<CreatedTopic> CreateTopicAsync(Session session, NewTopic topic, bool validatesOnly)
    {
        var (error, message) = await ShapeAsync(session, Plan, validatesOnly);
        if (error != KafkaError.None)
        {
            return new(topic.Name, Guid.Empty, error, message);
        }

        // After a validation the topic is missing, and has the defaults.
        var created = (await log.ReadAsync(new ShapesQuery([topic.Name]), Consistency.Local, session.Closed))[0];
        var count = assignments.PartitionsOf(topic);
        var configs = from each in TopicConfigs.Describe(created with { Partitions = count }, limits)
                      let given = validatesOnly ? Array.FindLast(topic.Configs, config => config.Name == each.Name) : null
                      select new CreatedConfig(each.Name, given?.Value ?? each.Value, each.IsReadOnly, each.Source, each.IsSensitive);
        return new(topic.Name, topicIds.IdOf(created), error, message, count, assignments.ReplicationFactor, [.. configs]);

        ShapeTopic Plan() =>
            TopicConfigs.Apply(new(topic.Name, IsNew: true, assignments.PartitionsOf(topic)), topic.Configs, limits);
    }

    private async Task<Outcome> DeleteTopicAsync(Session session, string name)
    {
        var command = CommandBytes.Of(time.GetUtcNow(), TopicChangeTranslation.OperationOf(new DeleteTopic(name)));
        await log.ExecuteAsync(command, session.Closed);
        return new();
    }

    private static Task<Outcome> AsRootAsync(Session session, Func<Task<Outcome>> change) => KafkaException.CatchAsync(() =>
    {
        session.RequireRoot();
        return change();
    });
}
