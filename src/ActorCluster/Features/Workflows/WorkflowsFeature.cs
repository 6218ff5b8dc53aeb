using ActorCluster.Breakers;
using ActorCluster.Modules;

namespace ActorCluster.Workflows;

/// <summary>Durable Task workflows and entities.</summary>
internal sealed class WorkflowsFeature : Feature
{
    public override IEnumerable<IOperationSet> Operations => [new WorkflowKinds()];

    public override void Start(Replica replica)
    {
        var scope = replica.Scope;
        var time = (TimeSetup.Find(replica.System) as Client.SkippingTime)?.ForPolling ?? new SchedulerTime(replica.System.Scheduler);
        var workflows = replica.Services.Add(new WorkflowService(replica.Log, replica.Settings, time, replica.Breakers));
        replica.Services.Add(new WorkflowHealth(workflows, () => replica.View.Machine.Applied.Index.Value, () => replica.ShowsCauses));
        scope.OnStop(workflows.Changes.Close);
        var actor = scope.ActorOf(WorkflowsActor.Props(workflows), WorkflowsActor.Name);
        foreach (var type in WorkflowsActor.Subscriptions)
        {
            scope.Events.Subscribe(actor, type);
        }
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) =>
        replica.WorkflowHealth.Warnings().Select(warning => warning.Text);

    public override IEnumerable<string> Check(Replica replica)
    {
        replica.WorkflowHealth.Poll();
        return [];
    }
}

internal static class WorkflowFeatureServices
{
    extension(Replica replica)
    {
        public WorkflowService WorkflowService => replica.Services.Get<WorkflowService>();

        public WorkflowHealth WorkflowHealth => replica.Services.Get<WorkflowHealth>();
    }
}
