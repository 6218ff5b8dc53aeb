using ActorCluster.Background;
using ActorCluster.Breakers;
using ActorCluster.Http.Routing;
using ActorCluster.Telemetry;

namespace ActorCluster.Workflows;

/// <summary>Durable Task workflows and entities.</summary>
internal sealed class WorkflowsFeature : ServedFeature
{
    public override IEnumerable<IOperationSet> Operations => [new WorkflowKinds()];

    public override void Start(Replica replica)
    {
        var workflows = replica.Services.Add(new WorkflowService(replica.Log, replica.Settings, replica.PollingTime, replica.Breakers));
        var health = replica.Services.Add(
            new WorkflowHealth(workflows, () => replica.View.Machine.Applied.Index.Value, () => replica.Users.ShowsCauses));
        replica.Scope.OnStop(workflows.Changes.Close);
        new WorkflowUpkeep(workflows, replica.Time).Start(replica.Background);
        replica.Background.Add(
            BackgroundTask.Every(TimeSpan.FromSeconds(2), "the search for problems of workflows", TaskRole.Replica, health.PollAsync));
    }

    public override void Declare(RouteTable routes)
    {
        Http.Workflows.WorkflowRoutes.Declare(routes);
        Grpc.DurableTask.WorkflowMethods.Declare(routes);
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) =>
        replica.WorkflowHealth.Warnings().Select(warning => warning.Text);

    public override IEnumerable<Concern> Concerns(Replica replica) => replica.WorkflowHealth.Warnings();

    public override IEnumerable<Metric> Metrics(Replica replica) =>
        WorkflowMonitoring.Metrics(replica.WorkflowService, replica.WorkflowHealth);
}

internal static class WorkflowFeatureServices
{
    extension(Replica replica)
    {
        public WorkflowService WorkflowService => replica.Services.Get<WorkflowService>();

        public WorkflowHealth WorkflowHealth => replica.Services.Get<WorkflowHealth>();
    }
}
