using ActorCluster.Breakers;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Topics;
using ActorCluster.Events.Routes;
using ActorCluster.Events.Webhooks;
using ActorCluster.Legacy.Events;
using ActorCluster.Machine;
using ActorCluster.Routing;
using ActorCluster.Serving;
using ActorCluster.Telemetry;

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
        var time = replica.PollingTime;
        var faults = TimeSetup.Of(replica.System)?.Faults;
        var topics = replica.Services.Add(new TopicService(replica, signals, settings.Events, time, replica.System.Log, faults));
        scope.OnStop(signals.Close);
        replica.Background.On<TopicAdvanced>(advanced => signals.Raise(advanced.Topic));
        var keys = replica.Services.Add(new KeySubscriptions(replica, topics, time));
        keys.Start(replica.Background);
        scope.OnStop(keys.Stop);
        replica.PeerCalls.Answer(StreamClaims.Question, replica.Services.Add(new StreamClaims(replica.PeerCalls, time)).Note);

        var kafka = replica.Services.Add(new KafkaUpkeep(replica, topics.Calls, replica.View, settings.Kafka, replica.Time));
        kafka.Start(replica.Background);
        replica.Services.Add(new BlockedTopics(topics.Calls, replica.View, replica.Time)).Start(replica.Background);

        var http = replica.Node.Services.Get<HttpClient>();
        var memory = new MemoryBudget(settings.Memory.TransferBytes, time);
        var webhooks = replica.Services.Add(new WebhookResources(http, memory, new WebhookTroubles(time), scope.KeyPrefix));
        var senders = new WebhookSenders(replica.Background, topics.Calls, webhooks, replica.Breakers);
        new TopicUpkeep(topics.Calls, senders).Start(replica.Background);
    }

    public override void Declare(RouteTable routes)
    {
        EventRoutes.Declare(routes.Http(RouteScope.Space, TopicsOf), routes.Http(RouteScope.Space, ReadsOf));
        EventRoutes.Declare(routes.Http(RouteScope.Space, GroupsOf));
        EventRoutes.Declare(routes.Grpc(RouteScope.Space, TopicMethods.Service, ServiceOf, () => TopicsReflection.Descriptor.Services[0]));
        SearchApi.Declare(routes.Http(RouteScope.Space, SearchOf));
        StreamsApi.Declare(routes.Http(RouteScope.Space, StreamsOf));
        ExportApi.Declare(routes.Http(RouteScope.Space, ExportOf));
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) =>
        replica.Services.Get<BlockedTopics>().Warnings(withCauses);

    public override IEnumerable<Concern> Concerns(Replica replica, bool withCauses) =>
    [
        .. replica.View.Member.LeaderRules is null ? [] : replica.Webhooks.Troubles.Warnings(),
        .. EventMonitoring.MissedWarnings(replica.View, withCauses),
    ];

    public override IEnumerable<Concern> ClusterConcerns(Replica replica, Viewer viewer) =>
        EventMonitoring.DeadLetterConcerns(EventMonitoring.GroupsShownTo(viewer, replica.View));

    public override IEnumerable<string> ViewsInUse(Replica replica, Viewer viewer) =>
        replica.View.Counts?.Topics > 0 && viewer.MayReadSome("+topics/") ? ["topics"] : [];

    public override IEnumerable<Metric> Metrics(Replica replica) =>
        EventMonitoring.Metrics(replica.View, replica.Services.Get<KafkaUpkeep>());

    private static EventsApi TopicsOf(Replica replica) => new(replica, replica.TopicService, replica.Settings.Requests, replica.Time);

    private static EventReadsApi ReadsOf(Replica replica) =>
        new(replica, replica.TopicService, replica.View, replica.Node.Subscribers, replica.Settings.Events);

    private static SearchApi SearchOf(Replica replica) => new(replica, replica.TopicService, replica.Gate, replica.PollingTime);

    private static GroupsApi GroupsOf(Replica replica) =>
        new(replica, replica.TopicService, replica.Group, replica.Gate, replica.Settings.Events, replica.Time);

    private static TopicsService ServiceOf(Replica replica) => new(
        replica.TopicService, replica.Services.Get<StreamClaims>(), replica.View, replica.View.Auth, replica.Gate, replica.Node.Subscribers,
        replica.Settings.Events, new EarlierRequestSearch(replica, replica.TopicService.Calls),
        replica.Services.Get<KeySubscriptions>());

    private static ExportApi ExportOf(Replica replica) => new(replica, replica.Settings.Events);

    private static StreamsApi StreamsOf(Replica replica) =>
        new(replica, replica.TopicService, replica.Settings.Events) { Pause = replica.Pause };
}

internal static class EventServices
{
    extension(Replica replica)
    {
        public TopicService TopicService => replica.Services.Get<TopicService>();

        public GroupSurvey GroupSurvey => new(replica.TopicService.Calls, replica.View, replica.Services.Get<KafkaUpkeep>());

        public WebhookResources Webhooks => replica.Services.Get<WebhookResources>();
    }
}
