using ActorCluster.ActorStores;
using ActorCluster.AppTables;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Events;
using ActorCluster.Http;
using ActorCluster.Legacy.Commits;
using ActorCluster.ReadModels;
using ActorCluster.Routing;
using ActorCluster.Sagas;
using ActorCluster.Serving;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Protocol;

namespace ActorCluster.Commits;

/// <summary>Operations of several features in one entry of the log.</summary>
internal sealed class CommitsFeature : ServedFeature
{
    public override IEnumerable<IOperationSet> Operations => [CommitKind.Instance, new RetiredCommitKinds()];

    public override void Start(Replica replica) => replica.Services.Add<Func<IStepCommits>>(() => StepsOf(replica));

    public override void Declare(RouteTable routes)
    {
        CommitRoutes.Declare(routes.Grpc(RouteScope.Space, CommitCall.Service, CommitsOf, () => CommitsReflection.Descriptor.Services[0]));
        CommitRoutes.Declare(routes.Http(RouteScope.Space, CommitsOf), routes.Http(RouteScope.Space, CommandsOf));
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    private static CommitApi CommitsOf(Replica replica) =>
        new(ServiceOf(replica), new(replica.WorkflowService, replica.Gate), replica.Settings.Requests);

    private static CommitChecks ChecksOf(Replica replica) => new(replica.Settings.Requests, replica.WorkflowService);

    private static StepCommits StepsOf(Replica replica) =>
        new(ChecksOf(replica), replica.Gate, replica, replica.Capacity) { Space = replica.Scope.Space };

    private static CommitService ServiceOf(Replica replica) => new(
        ChecksOf(replica), replica.SagaService, replica.TopicService.Calls.Waiting, replica, replica.Settings.Events,
        replica.WorkflowService.Time)
    {
        Archive = replica.Node.Settings.Archive,
        Copies = new(replica.DeclaredModels, () => replica.KnownTables) { HasScheduledBackups = replica.Node.Settings.Backups is not null },
    };

    private static CommandsApi CommandsOf(Replica replica) =>
        new(replica.SagaService, replica.TopicService.Calls, replica.ActorCalls, replica.Settings.Events, replica.Settings.Memory);
}
