using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>Describes and alters settings. A broker's own are in its HOCON file.</summary>
internal sealed class ConfigsApi(KafkaLog log, TopicsApi topics, KafkaLimits limits)
{
    private const sbyte TopicType = 2;

    public async Task<DescribeConfigsResponse> DescribeAsync(Session session, DescribeConfigsRequest request)
    {
        var query = new ShapesQuery([.. request.Resources.Select(each => each.Name)]) { WithSettings = true };
        var shapes = await log.ReadAsync(query, session.Closed);
        return new([.. request.Resources.Zip(shapes, (wanted, topic) =>
        {
            var (error, message) = wanted.Type != TopicType ? new()
                : !session.MaySee(topic.Topic) ? new(KafkaError.TopicAuthorizationFailed)
                : topic.Partitions == 0 ? Outcome.Missing(topic.Topic, 0)
                : new Outcome();
            var all = error != KafkaError.None ? []
                : wanted.Type == TopicType ? TopicConfigs.Describe(topic, limits)
                : OfBroker();
            var shown = all.Where(config => wanted.Keys is [] || wanted.Keys.Contains(config.Name))
                .Select(each => request.WantsSynonyms ? each with { Synonyms = [new(each.Name, each.Value, each.Source)] } : each);
            return new DescribedResource(error, message, wanted.Type, wanted.Name, [.. shown]);
        })]);
    }

    /// <summary>As in Kafka, the settings that the request does not name are reset.</summary>
    public Task<AlterConfigsResponse> ReplaceAsync(Session session, AlterConfigsRequest<Config> request) => AlterAsync(
        session,
        request,
        topic => TopicConfigs.Apply(
            new(topic.Name, IsNew: false, null, 0, 0) { Cleanup = CleanupChange.Reset, Given = TopicConfigs.AsGiven(topic.Configs) },
            topic.Configs,
            limits));

    public Task<AlterConfigsResponse> ChangeAsync(Session session, AlterConfigsRequest<ConfigChange> request) => AlterAsync(
        session,
        request,
        topic => topic.Configs.Aggregate(new ShapeTopic(topic.Name, IsNew: false) { Given = AsGiven(topic.Configs) }, Change));

    /// <summary>Only "set" gives a whole value. After the other operations, the topic's options are described.</summary>
    private static SettingsChange AsGiven(ConfigChange[] changes) =>
        new(ReplacesAll: false, [.. changes.Select(each => (each.Name, each.Operation == 0 ? each.Value : null))]);

    private DescribedConfig[] OfBroker() =>
    [
        TopicConfigs.Default("auto.create.topics.enable", "true"),
        TopicConfigs.Default("delete.topic.enable", "true"),
        TopicConfigs.Default("log.cleanup.policy", "delete"),
        TopicConfigs.Default("log.retention.ms", "-1"),
        TopicConfigs.Default("message.max.bytes", $"{limits.MaxRequestBytes}"),
        TopicConfigs.Default("num.partitions", $"{limits.DefaultPartitions}"),
        TopicConfigs.Default("transaction.max.timeout.ms", $"{(long)limits.MaxTransactionTimeout.TotalMilliseconds}"),
    ];

    /// <summary>The operations are set, delete, and for a list append and subtract.</summary>
    private ShapeTopic Change(ShapeTopic shape, ConfigChange change) => (change.Operation, change.Name) switch
    {
        (0, _) => TopicConfigs.Apply(shape, [new(change.Name, change.Value)], limits),
        (1, _) => TopicConfigs.Apply(shape, [new(change.Name, null)], limits),
        (2, CleanupConfigs.Policy) => shape with { Cleanup = shape.Cleanup with { Added = CleanupConfigs.PolicyOf(change.Value) } },
        (3, CleanupConfigs.Policy) => shape with { Cleanup = shape.Cleanup with { Removed = CleanupConfigs.PolicyOf(change.Value) } },
        _ => throw new KafkaException(KafkaError.InvalidConfig, $"{change.Name} can only be set or deleted"),
    };

    private async Task<AlterConfigsResponse> AlterAsync<T>(
        Session session, AlterConfigsRequest<T> request, Func<AlteredResource<T>, ShapeTopic> plan) =>
        new(await request.Resources.SelectAsync(async resource =>
        {
            var (error, message) = resource.Type == TopicType
                ? await topics.ShapeAsync(session, resource.Name, () => plan(resource), request.ValidatesOnly)
                : new(KafkaError.InvalidRequest, "only the settings of topics can be altered");
            return new ResourceError(error, message, resource.Type, resource.Name);
        }));
}
