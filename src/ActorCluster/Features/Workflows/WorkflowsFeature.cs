using ActorCluster.Background;
using ActorCluster.Breakers;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Workers;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Routing;
using ActorCluster.Services;
using ActorCluster.Serving;
using ActorCluster.Telemetry;
using ActorCluster.Workflows.Protocol;
using ActorCluster.Workflows.Routes;

namespace ActorCluster.Workflows;

/// <summary>Durable Task workflows and entities.</summary>
internal sealed class WorkflowsFeature : ServedFeature
{
    public override IEnumerable<IOperationSet> Operations => [new WorkflowKinds()];

    public override void Start(Replica replica)
    {
        var settings = replica.Settings;
        var workflows = replica.Services.Add(
            new WorkflowService(replica.Log, settings.Workflows, settings.Requests.MaxBytes, replica.PollingTime, replica.Breakers)
            {
                IsPaused = () => replica.IsWorkPaused,
                Space = replica.Scope.Space,
                IsBreakerClosed = replica.Breakers.IsClosed,
            });
        var held = new HeldCalls(workflows, () => replica.ServiceBoard, () => replica.View.Member.LeaderRules is not null);
        replica.Scope.OnStop(held.Stop);
        var health = replica.Services.Add(
            new WorkflowHealth(workflows, held, () => replica.View.Machine.Applied.Index.Value, replica.UpkeepTime));
        replica.Scope.OnStop(workflows.Changes.Close);
        new WorkflowUpkeep(workflows, replica.Time).Start(replica.Background);
        var dropped = new DroppedSignalLog(replica.System.Log, replica.Time);
        replica.Background.On<Core.Workflows.SignalDropped>(signal =>
        {
            if (replica.View.Member.LeaderRules is not null)
            {
                dropped.Warn(signal);
            }
        });
        var circuits = new DeclaredCircuits(workflows, replica.Breakers);
        circuits.Start(replica.Background);
        replica.Scope.OnStop(circuits.Stop);
        replica.Background.Add(
            BackgroundTask.Every(TimeSpan.FromSeconds(2), "the search for problems of workflows", TaskRole.Replica, health.PollAsync));
    }

    public override void Declare(RouteTable routes)
    {
        WorkflowRoutes.Declare(routes.Http(RouteScope.Space, replica => new WorkflowsApi(replica, replica.WorkflowService)));
        WorkflowMethods.Declare(routes.Grpc(RouteScope.TaskHub, WorkflowMethods.Service, HubOf, WorkflowMethods.Describe));
        WorkflowMethods.Declare(routes.Grpc(RouteScope.TaskHub, WorkflowMethods.Service, InstancesOf, WorkflowMethods.Describe));
        WorkflowMethods.Declare(
            routes.Grpc(RouteScope.TaskHub, WorkflowMethods.Service, ResponsesOf, WorkflowMethods.Describe),
            routes.Grpc(RouteScope.TaskHub, WorkerProtocol.Service, WorkersOf, () => WorkersReflection.Descriptor.Services[0]));
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    public override IEnumerable<Concern> Concerns(Replica replica, bool withCauses)
    {
        // The warning of a service that is down says why no worker is connected.
        var isDown = replica.WorkflowService.Counts is { Workers: 0, Queued: > 0 }
            && replica.ServiceBoard.HasServiceDown(replica.Scope.Space);
        return from warning in replica.Pause.IsPaused ? [] : replica.WorkflowHealth.Warnings(withCauses)
               where !isDown || warning.Kind != Words.Of(WaitProblem.Unserved)
               select warning with { Resource = "+workflows/" };
    }

    public override IEnumerable<string> ViewsInUse(Replica replica, Viewer viewer)
    {
        var counts = replica.WorkflowService.Counts;
        var isUsed = counts is not null && counts.ByStatus.Values.Sum() + counts.Queued + counts.Parked + counts.Workers > 0;
        return isUsed && viewer.MayRead("+workflows/") ? ["workflows"] : [];
    }

    public override IEnumerable<Metric> Metrics(Replica replica) =>
        WorkflowMonitoring.Metrics(replica.WorkflowService, replica.WorkflowHealth);

    private static TaskHubService HubOf(Replica replica) => new(
        replica.WorkflowService, replica.View,
        context => NamedWorker.Of(context, replica.ServiceLog, replica.ServiceBoard, replica.UpkeepTime));

    private static InstanceEndpoint InstancesOf(Replica replica) => new(replica.WorkflowService, replica.Gate);

    private static WorkersService WorkersOf(Replica replica) => new(replica.WorkflowService, ResponsesOf(replica));

    private static ResponseEndpoint ResponsesOf(Replica replica) =>
        new(new WorkResponses(replica.WorkflowService), replica.Services.Get<Func<IStepCommits>>()(), replica.Gate);
}

internal static class WorkflowFeatureServices
{
    extension(Replica replica)
    {
        public WorkflowService WorkflowService => replica.Services.Get<WorkflowService>();

        public WorkflowHealth WorkflowHealth => replica.Services.Get<WorkflowHealth>();
    }
}
