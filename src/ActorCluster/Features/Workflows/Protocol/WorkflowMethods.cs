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
        hub.Method("Hello", Local(AnyUser));
        hub.Method("StartInstance", Call<P.CreateInstanceRequest>(
            (caller, start) => WorkflowPermissions.RequireStartAsync(caller, start.Name, start.InstanceId)));
        hub.Method("GetInstance", OfInstance<P.GetInstanceRequest>(Read, call => call.InstanceId));
        hub.Method("WaitForInstanceStart", OfInstance<P.GetInstanceRequest>(Read, call => call.InstanceId));
        hub.Method("WaitForInstanceCompletion", OfInstance<P.GetInstanceRequest>(Read, call => call.InstanceId));
        hub.Method("StreamInstanceHistory", OfInstance<P.StreamInstanceHistoryRequest>(Read, call => call.InstanceId));
        hub.Method("GetEntity", OfInstance<P.GetEntityRequest>(Read, call => call.InstanceId));
        hub.Method("RaiseEvent", OfInstance<P.RaiseEventRequest>(Write, call => call.InstanceId));
        hub.Method("TerminateInstance", OfInstance<P.TerminateRequest>(Write, call => call.InstanceId));
        hub.Method("SuspendInstance", OfInstance<P.SuspendRequest>(Write, call => call.InstanceId));
        hub.Method("ResumeInstance", OfInstance<P.ResumeRequest>(Write, call => call.InstanceId));
        hub.Method("RewindInstance", OfInstance<P.RewindInstanceRequest>(Write, call => call.InstanceId));
        hub.Method("RestartInstance", OfInstance<P.RestartInstanceRequest>(Write, call => call.InstanceId));
        hub.Method("SignalEntity", OfInstance<P.SignalEntityRequest>(Write, call => call.InstanceId));
        hub.Method("PurgeInstances", Call<P.PurgeInstancesRequest>(CheckPurgeAsync));
        hub.Method("QueryInstances", OfAll(Read));
        hub.Method("ListInstanceIds", OfAll(Read));
        hub.Method("QueryEntities", OfAll(Read));
        hub.Method("CleanEntityStorage", OfAll(Write));
        hub.Method("GetWorkItems", Worker);
        hub.Method("AbandonTaskOrchestratorWorkItem", Worker);
        hub.Method("AbandonTaskActivityWorkItem", Worker);
        hub.Method("AbandonTaskEntityWorkItem", Worker);

        // These three answer UNIMPLEMENTED.
        hub.Method("CreateTaskHub", Root);
        hub.Method("DeleteTaskHub", Root);
        hub.Method("SkipGracefulOrchestrationTerminations", Root);
    }

    /// <summary>These must not fail during an election: the node repeats them, and some workers do not.</summary>
    public static void Declare(GrpcRoutes<ResponseEndpoint> endpoints, GrpcRoutes<WorkersService> reports)
    {
        var responses = endpoints with { MaxBytes = settings => ResponseEndpoint.MaxBytes(settings.Workflows) };
        responses.Direct("CompleteOrchestratorTask", endpoint => endpoint.CompleteTurn, Local(Worker));
        responses.Direct("CompleteActivityTask", endpoint => endpoint.CompleteActivity, Local(Worker));
        responses.Direct("CompleteEntityTask", endpoint => endpoint.CompleteEntity, Local(Worker));
        reports.Direct(WorkerProtocol.ReportWork, service => service.ReportWork, Local(Worker));
        var batches = reports with { MaxBytes = responses.MaxBytes };
        batches.Direct(WorkerProtocol.CompleteWork, service => service.CompleteWork, Local(Worker));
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
