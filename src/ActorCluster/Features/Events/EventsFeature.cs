using ActorCluster.Breakers;
using ActorCluster.Http.Routing;
using ActorCluster.Machine;
using ActorCluster.Telemetry;
using Akka.Event;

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
        new TopicUpkeep(topics.Calls, senders).Start(replica.Background);
    }

    public override void Declare(RouteTable routes) => Http.EventRoutes.Declare(routes);

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) =>
        replica.View.Member.LeaderRules is null ? [] : replica.TopicService.Calls.WebhookTroubles.Warnings();

    public override IEnumerable<Concern> ClusterConcerns(Replica replica) =>
        GroupMonitoring.Concerns(replica.View.Counts?.GroupPositions() ?? []);

    public override IEnumerable<Metric> Metrics(Replica replica) => GroupMonitoring.Metrics(replica);
}

internal static class EventServices
{
    extension(Replica replica)
    {
        public TopicService TopicService => replica.Services.Get<TopicService>();
    }
}
