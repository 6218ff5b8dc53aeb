using ActorCluster.Access;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Auth;
using ActorCluster.Routing;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using static ActorCluster.Core.Auth.KeyAccess;
using static ActorCluster.Routing.AccessRule;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Protocol;

/// <summary>The methods of the Durable Task protocol. A worker can start and signal any workflow, so it needs access to all.</summary>
internal static class WorkflowMethods
{
    public const string Service = "TaskHubSidecarService";

    private static readonly AccessRule Worker = OfAll(ReadWrite);

    public static void Declare(GrpcRoutes<TaskHubService> hub)
    {
        hub.Method("Hello", Local(AnyUser), Audited.No);
        hub.Method("StreamInstanceHistory", OfInstance<P.StreamInstanceHistoryRequest>(Read, call => call.InstanceId), Audited.No);
        hub.Method("GetEntity", OfInstance<P.GetEntityRequest>(Read, call => call.InstanceId), Audited.No);
        hub.Method("TerminateInstance", OfInstance<P.TerminateRequest>(Write, call => call.InstanceId), Audited.As("workflow.terminate"));
        hub.Method("SuspendInstance", OfInstance<P.SuspendRequest>(Write, call => call.InstanceId), Audited.As("workflow.suspend"));
        hub.Method("ResumeInstance", OfInstance<P.ResumeRequest>(Write, call => call.InstanceId), Audited.As("workflow.resume"));
        hub.Method("RewindInstance", OfInstance<P.RewindInstanceRequest>(Write, call => call.InstanceId), Audited.As("workflow.rewind"));
        hub.Method("RestartInstance", OfInstance<P.RestartInstanceRequest>(Write, call => call.InstanceId), Audited.As("workflow.restart"));
        hub.Method("SignalEntity", OfInstance<P.SignalEntityRequest>(Write, call => call.InstanceId), Audited.No);
        hub.Method("PurgeInstances", Call<P.PurgeInstancesRequest>(CheckPurgeAsync), Audited.As("workflow.purge"));
        hub.Method("QueryInstances", OfAll(Read), Audited.No);
        hub.Method("ListInstanceIds", OfAll(Read), Audited.No);
        hub.Method("QueryEntities", OfAll(Read), Audited.No);
        hub.Method("CleanEntityStorage", OfAll(Write), Audited.No);
        hub.Method("GetWorkItems", Worker, Audited.No);
        hub.Method("AbandonTaskOrchestratorWorkItem", Worker, Audited.No);
        hub.Method("AbandonTaskActivityWorkItem", Worker, Audited.No);
        hub.Method("AbandonTaskEntityWorkItem", Worker, Audited.No);

        // These three answer UNIMPLEMENTED.
        hub.Method("CreateTaskHub", Root, Audited.No);
        hub.Method("DeleteTaskHub", Root, Audited.No);
        hub.Method("SkipGracefulOrchestrationTerminations", Root, Audited.No);
    }

    public static void Declare(GrpcRoutes<InstanceEndpoint> instances)
    {
        var start = Call<P.CreateInstanceRequest>(
            (caller, call) => WorkflowPermissions.RequireStartAsync(caller, call.Name, call.InstanceId));
        var raise = OfInstance<P.RaiseEventRequest>(Write, call => call.InstanceId);
        var read = OfInstance<P.GetInstanceRequest>(Read, call => call.InstanceId);
        var wait = read with { MayWait = true };
        instances.Direct("StartInstance", endpoint => endpoint.Start, start, Audited.No);
        instances.Direct("RaiseEvent", endpoint => endpoint.Raise, raise, Audited.No);
        instances.Direct("GetInstance", endpoint => endpoint.Get, read, Audited.No);
        instances.Direct("WaitForInstanceStart", endpoint => endpoint.WaitForStart, wait, Audited.No);
        instances.Direct("WaitForInstanceCompletion", endpoint => endpoint.WaitForEnd, wait, Audited.No);
    }

    /// <summary>These must not fail during an election: the node repeats them, and some workers do not.</summary>
    public static void Declare(GrpcRoutes<ResponseEndpoint> endpoints, GrpcRoutes<WorkersService> reports)
    {
        var responses = endpoints with { MaxBytes = settings => ResponseEndpoint.MaxBytes(settings.Workflows) };
        responses.Direct("CompleteOrchestratorTask", endpoint => endpoint.CompleteTurn, Local(Worker), Audited.No);
        responses.Direct("CompleteActivityTask", endpoint => endpoint.CompleteActivity, Local(Worker), Audited.No);
        responses.Direct("CompleteEntityTask", endpoint => endpoint.CompleteEntity, Local(Worker), Audited.No);
        reports.Direct(WorkerProtocol.ReportWork, service => service.ReportWork, Local(Worker), Audited.No);
        var batches = reports with { MaxBytes = responses.MaxBytes };
        batches.Direct(WorkerProtocol.CompleteWork, service => service.CompleteWork, Local(Worker), Audited.No);
    }

    public static ServiceDescriptor Describe() => P.TaskHubSidecarService.Descriptor;

    private static AccessRule OfAll(KeyAccess access) => Request((caller, _) => caller.Require(access, WorkflowPermissions.All));

    private static AccessRule OfInstance<T>(KeyAccess access, Func<T, string> idOf)
        where T : IMessage<T>, new() => Call<T>((caller, call) => WorkflowPermissions.RequireInstanceAsync(caller, access, idOf(call)));

    private static ValueTask CheckPurgeAsync(Caller caller, P.PurgeInstancesRequest purge)
    {
        if (purge.RequestCase == P.PurgeInstancesRequest.RequestOneofCase.InstanceId)
        {
            return WorkflowPermissions.RequireInstanceAsync(caller, Write, purge.InstanceId);
        }

        caller.Require(Write, WorkflowPermissions.All);
        return default;
    }
}
