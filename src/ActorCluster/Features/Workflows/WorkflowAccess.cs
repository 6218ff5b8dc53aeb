using ActorCluster.Auth;
using ActorCluster.Core.Auth;
using ActorCluster.Grpc.DurableTask;
using ActorCluster.Http.Routing;
using ActorCluster.Workflows;
using Google.Protobuf;
using static ActorCluster.Core.Auth.KeyAccess;
using static ActorCluster.Http.Routing.AccessRule;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Access;

/// <summary>What the methods of the Durable Task protocol need. A worker can start and signal any workflow, so it needs them all.</summary>
internal static class WorkflowAccess
{
    private static readonly AccessRule Worker = OfAll(ReadWrite);

    public static IEnumerable<KeyValuePair<string, AccessRule>> Rules => new Dictionary<string, AccessRule>
    {
        ["Hello"] = Local(AnyUser),
        ["StartInstance"] = Call<P.CreateInstanceRequest>(
            (caller, start) => WorkflowPermissions.RequireStartAsync(caller, start.Name, start.InstanceId)),
        ["GetInstance"] = OfInstance<P.GetInstanceRequest>(Read, call => call.InstanceId),
        ["WaitForInstanceStart"] = OfInstance<P.GetInstanceRequest>(Read, call => call.InstanceId),
        ["WaitForInstanceCompletion"] = OfInstance<P.GetInstanceRequest>(Read, call => call.InstanceId),
        ["StreamInstanceHistory"] = OfInstance<P.StreamInstanceHistoryRequest>(Read, call => call.InstanceId),
        ["GetEntity"] = OfInstance<P.GetEntityRequest>(Read, call => call.InstanceId),
        ["RaiseEvent"] = OfInstance<P.RaiseEventRequest>(Write, call => call.InstanceId),
        ["TerminateInstance"] = OfInstance<P.TerminateRequest>(Write, call => call.InstanceId),
        ["SuspendInstance"] = OfInstance<P.SuspendRequest>(Write, call => call.InstanceId),
        ["ResumeInstance"] = OfInstance<P.ResumeRequest>(Write, call => call.InstanceId),
        ["RewindInstance"] = OfInstance<P.RewindInstanceRequest>(Write, call => call.InstanceId),
        ["RestartInstance"] = OfInstance<P.RestartInstanceRequest>(Write, call => call.InstanceId),
        ["SignalEntity"] = OfInstance<P.SignalEntityRequest>(Write, call => call.InstanceId),
        ["PurgeInstances"] = Call<P.PurgeInstancesRequest>(CheckPurgeAsync),
        ["QueryInstances"] = OfAll(Read),
        ["ListInstanceIds"] = OfAll(Read),
        ["QueryEntities"] = OfAll(Read),
        ["CleanEntityStorage"] = OfAll(Write),
        ["GetWorkItems"] = Worker,

        // These must not fail during an election: the node repeats them, and some workers do not.
        ["CompleteOrchestratorTask"] = Local(Worker),
        ["CompleteActivityTask"] = Local(Worker),
        ["CompleteEntityTask"] = Local(Worker),
        ["AbandonTaskOrchestratorWorkItem"] = Worker,
        ["AbandonTaskActivityWorkItem"] = Worker,
        ["AbandonTaskEntityWorkItem"] = Worker,
    }.Select(rule => KeyValuePair.Create(ResponseEndpoint.Service + rule.Key, rule.Value))
        .Append(new(WorkersService.ReportPath, Local(Worker)));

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
