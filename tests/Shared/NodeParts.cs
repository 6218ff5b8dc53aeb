using System.Runtime.CompilerServices;
using ActorCluster.Client;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Events;
using ActorCluster.Hosting;
using ActorCluster.Machine.Wire;
using ActorCluster.Members;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Queries;
using ActorCluster.Registers;
using ActorCluster.Sagas;
using ActorCluster.Settings;
using ActorCluster.Shared;

namespace ActorCluster;

/// <summary>Short names for a node's in-process client, and for the services of its default replica.</summary>
internal static class NodeParts
{
    private static readonly ConditionalWeakTable<ClusterNode, IActorCluster> s_clients = [];

    extension(ClusterNode node)
    {
        public IActorCluster Api => s_clients.GetValue(node, each => each.CreateClient());

        public IKeysClient Keys => node.Api.Keys;

        public TopicService Topics => node.Replica.TopicService;

        public SagaService Sagas => node.Replica.SagaService;

        public QueryService Queries => node.Replica.QueryService;

        public RegisterService Registers => node.Replica.RegisterService;

        public SharedData Shared => node.Replica.Shared;

        public Configuration Members => node.Replica.Members;

        public ulong ClusterId => node.Replica.ClusterId;

        public long JournalBytes => DataDirectory.JournalBytes(node.Settings);

        public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
            node.Replica.ExecuteAsync(command, cancellationToken);

        public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken) =>
            node.Replica.ReadAsync(query, level, cancellationToken);

        public Task<TransferAnswer> TransferLeadershipAsync(NodeId? to) => node.Replica.Control.TransferLeadershipAsync(to);

        public Task<MembershipAnswer> ChangeMembersAsync(ConfigurationChange change, CancellationToken cancellationToken) =>
            node.Replica.MemberChanges.ChangeAsync(change, cancellationToken);
    }
}
