using System.IO.Pipelines;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Spaces;
using ActorCluster.Events;
using ActorCluster.Kafka.Apis;
using ActorCluster.Kafka.Serving;
using ActorCluster.Members;
using ActorCluster.Serving;
using ActorCluster.Settings;
using ActorCluster.Spaces;

namespace ActorCluster.Kafka;

/// <summary>
/// Connects Kafka's protocol to the replicas. It does the work of a <see cref="Feature"/>, but is none, because a listener is added to a
/// node that already runs. A replica gets its parts at its first connection.
/// </summary>
internal static class KafkaDeclaration
{
    private static readonly Func<Replica, SpaceBroker> Broker = BrokerOf;
    private static readonly Func<Replica, SpacePartitions> Partitions = replica =>
        new(LogOf(replica), replica.TopicService, replica.View, replica.Log.Requests.Throttle);
    private static readonly Func<Replica, BrokerDirectory> Directory = replica =>
        new(replica.Group, replica.View, replica.PeerCalls, replica.Settings.Members, replica.System.Log);

    public static KafkaListener ListenerOf(ClusterNode facade)
    {
        var node = facade.Replica.Node;
        var spaces = new SpaceConnections(node.Plan, node.SpaceAccess, served => served.Get(Broker));
        return new(node.Default.Served.Get(Broker), spaces, node.RelayServer, node.KafkaAddress, node.System.Log);
    }

    public static KafkaLog LogOf(Replica replica) => new(replica, replica.Time);

    public static SpaceBroker BrokerOf(Replica replica)
    {
        var node = replica.Node;
        var limits = LimitsOf(replica.Settings);
        var home = replica.Served.Get(Partitions);
        var handlers = HandlersOf(replica);
        var logins = new KafkaLogins(replica.Gate, replica.View.Auth, node.Plan, replica.Group.Space ?? Space.Default);
        return new(NewSession, NewConnection, replica.Scope.WhenStopped);

        Session NewSession(ClientLink client) => new(
            client,
            logins,
            replica.Served.Get(Directory),
            node.Subscribers,
            new SpreadParts(replica.Name, home, node.Plan, node.SpaceAccess, served => served.Get(Partitions)),
            new AwaitedOffsets(home.Log, node.System.Log, client.Abort, client.Closed));

        Connection NewConnection(Session session, IDuplexPipe transport) => new(
            transport,
            session,
            handlers,
            new ProduceApi(session, home, limits, new Mute(replica.UpkeepTime), node.System.Log),
            replica.Served.Uploads,
            limits,
            new KafkaAudit(session, replica.Audit, replica.Gate.Audit.Logins));
    }

    public static Handlers HandlersOf(Replica replica)
    {
        var limits = LimitsOf(replica.Settings);
        var home = replica.Served.Get(Partitions);
        var directory = replica.Served.Get(Directory);
        var log = home.Log;
        var topicIds = new TopicIds(log, replica.Group, replica.View);
        var topics = new TopicsApi(log, topicIds, new ReplicaAssignments(replica.Group, limits), limits, replica.Time);
        var groupChanges = new Signals();
        replica.Background.On<KafkaGroupChanged>(changed => groupChanges.Raise(changed.Group));
        return new(
            new VersionsApi(replica.View),
            new ClusterApi(log, directory, replica.Group.Space ?? Space.Default),
            new MetadataApi(log, directory, home, topicIds, limits),
            topics,
            new ConfigsApi(log, topics, limits),
            new FetchApi(log, home, topicIds, replica.Time),
            new OffsetsApi(log),
            new MembersApi(log, groupChanges, replica.Time),
            new GroupsApi(log, directory),
            new TransactionsApi(log, directory, limits));
    }

    private static KafkaLimits LimitsOf(NodeSettings settings) =>
        new(settings.Requests.MaxBytes, settings.Kafka.DefaultPartitions, settings.Kafka.MaxTransactionTimeout);
}
