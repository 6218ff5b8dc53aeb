using ActorCluster.Breakers;
using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Http.Routing;
using ActorCluster.Machine;
using ActorCluster.Telemetry;
using Akka.Event;
using static ActorCluster.Telemetry.Metric;

namespace ActorCluster.Events;

/// <summary>Topics, entity streams, consumer groups and webhooks.</summary>
internal sealed class EventsFeature : ServedFeature
{
    public override IEnumerable<IOperationSet> Operations => [new TopicKinds(), new KafkaKinds()];

    public override void Start(Replica replica)
    {
        var scope = replica.Scope;
        var settings = replica.Settings;
        var signals = new Signals();
        var topics = replica.Services.Add(
            new TopicService(replica, signals, settings.Events, replica.PollingTime, settings.Memory.TransferBytes));
        topics.Calls.KeyPrefix = scope.KeyPrefix;
        topics.Calls.Warn = warning => replica.System.Log.Warning("{0}", warning);
        scope.OnStop(signals.Close);
        replica.Background.On<TopicAdvanced>(advanced => signals.Raise(advanced.Topic));
        var senders = new WebhookSenders(replica.Background, topics.Calls, replica.Node.Services.Get<HttpClient>(), replica.Breakers);
        replica.Services.Add(new KafkaUpkeep(replica)).Start(replica.Background);
        new TopicUpkeep(topics.Calls, senders).Start(replica.Background);
    }

    public override void Declare(RouteTable routes) => Http.EventRoutes.Declare(routes);

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) =>
        replica.View.Member.LeaderRules is null ? [] : replica.TopicService.Calls.WebhookTroubles.Warnings();

    public override IEnumerable<Concern> ClusterConcerns(Replica replica) =>
        DeadLetterConcerns(replica.View.Counts?.GroupPositions() ?? []);

    public override IEnumerable<Metric> Metrics(Replica replica) =>
    [
        Gauges("consumer_group.lag", "{event}", "Events after a group's position, including those settled out of order.",
            () => replica.View.Counts is { } counts ? Lags(counts, replica.Services.Get<KafkaUpkeep>()) : [], "topic", "group"),
        Gauges("consumer_group.dead_letters", "{event}", "Dead letters of a consumer group that can be redriven.",
            () => replica.View.Counts?.GroupPositions().Select(each => Of(each.Topic, each.Group, each.DeadLetters)) ?? [],
            "topic", "group"),
    ];

    public static IEnumerable<Concern> DeadLetterConcerns(IEnumerable<GroupPosition> groups) => Concern.FirstFew(
        from each in groups
        where each.DeadLetters > 0
        orderby each.DeadLetters descending, each.Topic, each.Group
        select new Concern(
            $"Group {each.Group} of {each.Topic} has {PlainText.Count(each.DeadLetters, "dead letter", "dead letters")}",
            $"topic?name={each.Topic}"),
        more => new($"{PlainText.Count(more, "more group has", "more groups have")} dead letters", "topics"));

    private static IEnumerable<Sample> Lags(StateCounts counts, KafkaUpkeep kafka) => counts.GroupPositions()
        .Select(each => Of(each.Topic, each.Group, Lag(counts.LastOffsetOf(each.Topic).Value, each.Position.Value)))
        .Concat(kafka.Lags.Select(each => Of(each.Topic, each.Group, each.Records)));

    private static Sample Of(string topic, string group, double value) => new(value, new("topic", topic), new("group", group));
}

internal static class EventServices
{
    extension(Replica replica)
    {
        public TopicService TopicService => replica.Services.Get<TopicService>();
    }
}
