using ActorCluster.Access;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Workflows;
using ActorCluster.Grpc;
using Google.Protobuf;
using static ActorCluster.Workflows.Protocol.ProtocolValues;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Protocol;

/// <summary>Serves the methods of the Durable Task protocol that start, signal, read and await one instance.</summary>
internal sealed class InstanceEndpoint(WorkflowService service, AccessGate gate)
{
    public async ValueTask<IMessage?> Start(UnaryRequest message, UnaryCall call)
    {
        var request = message.Read(P.CreateInstanceRequest.Parser);
        var id = request.InstanceId is "" ? $"{Guid.CreateVersion7():N}" : request.InstanceId;
        var start = new StartWorkflow(id, request.Name, request.Input)
        {
            Version = request.Version,
            StartAtUnixMs = DueOf(request.ScheduledStartTimestamp),
            Tags = TagsOf(request.Tags),
            Trace = ToCore(request.ParentTraceContext),
            Replaces = request.OrchestrationIdReusePolicy is { } policy ? ToCore(policy.ReplaceableStatus) : WorkflowStatuses.Ended,
            Hub = WorkerStream.HubOf(call.Headers),
        };
        try
        {
            await service.ExecuteAsync(start, call.RequestAborted);
            return new P.CreateInstanceResponse { InstanceId = start.Id };
        }
        catch (CommandFailedException taken) when (taken.Code == Machine.Wire.Failure.Types.Code.Conflict)
        {
            throw new GrpcException(GrpcStatusCode.AlreadyExists, taken.Message);
        }
    }

    public async ValueTask<IMessage?> Raise(UnaryRequest message, UnaryCall call)
    {
        var request = message.Read(P.RaiseEventRequest.Parser);
        await service.ExecuteAsync(new RaiseWorkflowEvent(request.InstanceId, request.Name, request.Input), call.RequestAborted);
        return new P.RaiseEventResponse();
    }

    public async ValueTask<IMessage?> Get(UnaryRequest message, UnaryCall call)
    {
        var found = await service.AskAsync<WorkflowFound>(QueryOf(message), Consistency.Linearizable, call.RequestAborted);
        return await ResponseOfAsync(found.Workflow, call);
    }

    public ValueTask<IMessage?> WaitForStart(UnaryRequest message, UnaryCall call) =>
        WaitAsync(QueryOf(message), WorkflowStatuses.All & ~WorkflowStatuses.Pending, call);

    public ValueTask<IMessage?> WaitForEnd(UnaryRequest message, UnaryCall call) =>
        WaitAsync(QueryOf(message), WorkflowStatuses.Ended, call);

    private static WorkflowQuery QueryOf(UnaryRequest message)
    {
        var request = message.Read(P.GetInstanceRequest.Parser);
        return new(request.InstanceId, request.GetInputsAndOutputs);
    }

    private async ValueTask<IMessage?> WaitAsync(WorkflowQuery query, WorkflowStatuses statuses, UnaryCall call)
    {
        WorkflowInfo? found = null;
        await LongCalls.RunAsync(call, async ended => found = await service.WaitAsync(query, statuses, ended));
        if (found is null)
        {
            throw new GrpcException(GrpcStatusCode.NotFound, WorkflowNames.NotFound(query.Id).Message);
        }

        return await ResponseOfAsync(found, call);
    }

    /// <summary>Checks the permission again, because another workflow may have taken the ID since the call was admitted.</summary>
    private async ValueTask<P.GetInstanceResponse> ResponseOfAsync(WorkflowInfo? found, UnaryCall call)
    {
        if (found is null)
        {
            return new();
        }

        await gate.CheckAsync(call, caller =>
        {
            caller.Require(KeyAccess.Read, WorkflowPermissions.Of(found.Name));
            return default;
        });
        return new() { Exists = true, OrchestrationState = ToWire(found) };
    }
}
