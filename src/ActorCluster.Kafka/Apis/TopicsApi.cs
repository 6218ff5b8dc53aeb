using ActorCluster.Audit;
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
        new(await request.Topics.GroupBy(topic => topic.Name).SelectAsync(async same => same.Count() == 1
            ? await CreateTopicAsync(session, same.Single(), request.ValidatesOnly)
            : new(same.Key, Guid.Empty, KafkaError.InvalidRequest, "the request names the topic twice")));

    public async Task<CreatePartitionsResponse> GrowAsync(Session session, CreatePartitionsRequest request) =>
        new(await request.Topics.SelectAsync(async topic =>
        {
            var (error, message) = await AsManagerAsync(session, topic.Name, async () =>
            {
                var before = await log.ReadAsync(new ShapesQuery([topic.Name]), session.Closed);
                assignments.CheckAdded(topic, before[0]);
                return await ApplyAsync(session, new(topic.Name, IsNew: false, topic.Partitions), request.ValidatesOnly);
            });
            return new GrownTopic(topic.Name, error, message);
        }));

    public async Task<DeleteTopicsResponse> DeleteAsync(Session session, DeleteTopicsRequest request)
    {
        var names = await topicIds.FindNamesAsync(session, request.Topics.Select(topic => topic.Id));
        return new(await request.Topics.Concat(request.Names.Select(name => new TopicToDelete(name, Guid.Empty))).SelectAsync(async topic =>
        {
            var name = topic.Id == Guid.Empty ? topic.Name : names.GetValueOrDefault(topic.Id);
            var (error, message) = name is null
                ? new(KafkaError.UnknownTopicId, "there is no topic with this ID")
                : await AsManagerAsync(session, name, () => DeleteTopicAsync(session, name));
            return new DeletedTopic(name, topic.Id, error, message);
        }));
    }

    public async Task<DeleteRecordsResponse> DeleteRecordsAsync(Session session, DeleteRecordsRequest request) =>
        new(await request.Topics.MapAsync(async (topic, each) =>
        {
            var delete = new DeleteRecords(topic, each.Index, each.Offset);
            var outcome = await AsManagerAsync(session, topic, () => log.ExecuteAsync<Outcome>(delete, session.Closed));
            return new TrimmedPartition(each.Index, outcome.Start, outcome.Error);
        }));

    /// <param name="session">The caller.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="plan">May throw a <see cref="KafkaException"/>.</param>
    /// <param name="validatesOnly">Nothing is changed.</param>
    public Task<Outcome> ShapeAsync(Session session, string topic, Func<ShapeTopic> plan, bool validatesOnly) =>
        AsManagerAsync(session, topic, () => ApplyAsync(session, plan(), validatesOnly));

    private async Task<Outcome> ApplyAsync(Session session, ShapeTopic shape, bool validatesOnly)
    {
        if (validatesOnly)
        {
            return await log.ReadAsync(new ShapeQuery(shape), session.Closed);
        }

        if (shape.Given is not null)
        {
            return await log.ExecuteAsync<Outcome>(LogKind.KafkaSettings, [SettingsChange.Encode(shape)], session.Closed);
        }

        return shape.Cleanup != default || shape.PartitionBytes > 0
            ? await log.ExecuteAsync<Outcome>(LogKind.KafkaCleanup, [CleanupChange.Encode(shape)], session.Closed)
            : await log.ExecuteAsync<Outcome>(shape, session.Closed);
    }

    private async Task<CreatedTopic> CreateTopicAsync(Session session, NewTopic topic, bool validatesOnly)
    {
        var (error, message) = await KafkaException.CatchAsync(() =>
        {
            session.RequireManager(topic.Name, isNew: true);
            return ApplyAsync(session, Plan(), validatesOnly);
        });
        if (error == KafkaError.TopicAuthorizationFailed && !validatesOnly)
        {
            await ReserveIfCompactedAsync(session, topic);
        }

        if (error != KafkaError.None)
        {
            return new(topic.Name, Guid.Empty, error, message);
        }

        // After a validation the topic is missing, and has the defaults.
        var created = (await log.ReadAsync(new ShapesQuery([topic.Name]), Consistency.Local, session.Closed))[0];
        var count = assignments.PartitionsOf(topic);
        var given = topic.Configs.Where(each => each.Value is not null).Select(each => TopicConfigs.Own(each.Name, each.Value!));
        var configs = given.Reverse().UnionBy(TopicConfigs.Describe(created with { Partitions = count }, limits), each => each.Name)
            .Select(each => new CreatedConfig(each.Name, each.Value, each.IsReadOnly, each.Source, each.IsSensitive));
        return new(topic.Name, topicIds.IdOf(created), error, message, count, assignments.ReplicationFactor, [.. configs]);

        ShapeTopic Plan()
        {
            var shape = TopicConfigs.Apply(new(topic.Name, IsNew: true, assignments.PartitionsOf(topic)), topic.Configs, limits);
            return topic.Configs is [] ? shape : shape with { Given = TopicConfigs.AsGiven(topic.Configs) };
        }
    }

    /// <summary>Only a user who could create the topic by using it may reserve it.</summary>
    private async Task ReserveIfCompactedAsync(Session session, NewTopic topic)
    {
        var isCompacted = topic.Configs.Any(each =>
            each is { Name: CleanupConfigs.Policy, Value: { } policy } && policy.Contains("compact", StringComparison.Ordinal));
        if (isCompacted && session.MayWrite(topic.Name))
        {
            // The audit trail must not take this entry for the creation. The caller keeps its own value, and records the denial.
            AuditedCall.Current = null;
            await log.ExecuteAsync<Outcome>(new ReserveTopic(topic.Name), session.Closed);
        }
    }

    private async Task<Outcome> DeleteTopicAsync(Session session, string name)
    {
        var command = CommandBytes.Of(time.GetUtcNow(), TopicChangeTranslation.OperationOf(new DeleteTopic(name)));
        await log.ExecuteAsync(command, session.Closed);
        return new();
    }

    private static Task<Outcome> AsManagerAsync(Session session, string topic, Func<Task<Outcome>> act) => KafkaException.CatchAsync(() =>
    {
        session.RequireManager(topic, isNew: false);
        return act();
    });
}
