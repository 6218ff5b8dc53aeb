using ActorCluster.Client.Wire;
using ActorCluster.Core.Workflows;
using ActorCluster.Grpc;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Workflows.Protocol.ProtocolValues;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Protocol;

/// <summary>
/// Microsoft's Durable Task protocol. <see cref="ResponseEndpoint"/> and <see cref="InstanceEndpoint"/> serve its frequent methods.
/// The base class answers the other methods that are not here with UNIMPLEMENTED.
/// </summary>
internal sealed class TaskHubService(WorkflowService service, NodeView view, Func<HttpContext, NamedWorker?> namedWorkerOf)
    : P.TaskHubSidecarService.TaskHubSidecarServiceBase
{
    private const string Abandoned = "a worker has refused its version, was stopping, or could not run it";

    public override Task<Empty> Hello(Empty request, ServerCallContext context) => Task.FromResult(new Empty());

    public override async Task<P.RestartInstanceResponse> RestartInstance(P.RestartInstanceRequest request, ServerCallContext context)
    {
        var hub = WorkerStream.HubOf(context.GetHttpContext().Request.Headers);
        var id = await service.RestartAsync(request.InstanceId, request.RestartWithNewInstanceId, hub, context.CancellationToken);
        return new() { InstanceId = id };
    }

    public override Task<P.TerminateResponse> TerminateInstance(P.TerminateRequest request, ServerCallContext context) => ExecuteAsync(
        new TerminateWorkflow(request.InstanceId, request.Output) { IsRecursive = request.Recursive }, context, new P.TerminateResponse());

    public override Task<P.SuspendResponse> SuspendInstance(P.SuspendRequest request, ServerCallContext context) =>
        ExecuteAsync(new SuspendWorkflow(request.InstanceId, request.Reason), context, new P.SuspendResponse());

    public override Task<P.ResumeResponse> ResumeInstance(P.ResumeRequest request, ServerCallContext context) =>
        ExecuteAsync(new ResumeWorkflow(request.InstanceId, request.Reason), context, new P.ResumeResponse());

    public override Task<P.RewindInstanceResponse> RewindInstance(P.RewindInstanceRequest request, ServerCallContext context) =>
        ExecuteAsync(new RewindWorkflow(request.InstanceId, request.Reason), context, new P.RewindInstanceResponse());

    public override Task<P.QueryInstancesResponse> QueryInstances(P.QueryInstancesRequest request, ServerCallContext context) =>
        Lists(context).QueryAsync(request.Query ?? new P.InstanceQuery());

    public override Task<P.ListInstanceIdsResponse> ListInstanceIds(P.ListInstanceIdsRequest request, ServerCallContext context) =>
        Lists(context).ListAsync(request);

    public override Task<P.PurgeInstancesResponse> PurgeInstances(P.PurgeInstancesRequest request, ServerCallContext context) =>
        request.RequestCase == P.PurgeInstancesRequest.RequestOneofCase.None
            ? throw new GrpcException(GrpcStatusCode.InvalidArgument, "a purge needs an instance ID, a list of them or a filter")
            : Lists(context).PurgeAsync(request);

    public override Task GetWorkItems(
        P.GetWorkItemsRequest request, IServerStreamWriter<P.WorkItem> responseStream, ServerCallContext context)
    {
        var named = namedWorkerOf(context.GetHttpContext());
        return LongCalls.RunAsync(
            context,
            cancellation => new WorkerStream(service, view, context).SendWorkAsync(request, named, cancellation),
            cancellation => named?.GuardAsync(cancellation) ?? Task.CompletedTask);
    }

    public override Task StreamInstanceHistory(
        P.StreamInstanceHistoryRequest request, IServerStreamWriter<P.HistoryChunk> responseStream, ServerCallContext context) =>
        LongCalls.RunAsync(context, token => new WorkerStream(service, view, context).SendHistoryAsync(request, responseStream, token));

    public override Task<P.AbandonActivityTaskResponse> AbandonTaskActivityWorkItem(
        P.AbandonActivityTaskRequest request, ServerCallContext context) =>
        AbandonAsync<P.AbandonActivityTaskResponse>(request.CompletionToken, WorkKind.Activity, context);

    public override Task<P.AbandonOrchestrationTaskResponse> AbandonTaskOrchestratorWorkItem(
        P.AbandonOrchestrationTaskRequest request, ServerCallContext context) =>
        AbandonAsync<P.AbandonOrchestrationTaskResponse>(request.CompletionToken, WorkKind.Turn, context);

    public override Task<P.AbandonEntityTaskResponse> AbandonTaskEntityWorkItem(
        P.AbandonEntityTaskRequest request, ServerCallContext context) =>
        AbandonAsync<P.AbandonEntityTaskResponse>(request.CompletionToken, WorkKind.Entity, context);

    public override async Task<P.SignalEntityResponse> SignalEntity(P.SignalEntityRequest request, ServerCallContext context)
    {
        // The .NET worker parses the request's ID as a GUID.
        var signal = new SignalEntity(request.InstanceId, request.Name, request.Input)
        {
            RequestId = (Guid.TryParse(request.RequestId, out var given) ? given : Guid.NewGuid()).ToString(),
            DueUnixMs = DueOf(request.ScheduledTime),
            Hub = WorkerStream.HubOf(context.GetHttpContext().Request.Headers),
        };
        return await ExecuteAsync(signal, context, new P.SignalEntityResponse());
    }

    public override async Task<P.GetEntityResponse> GetEntity(P.GetEntityRequest request, ServerCallContext context)
    {
        var query = new EntityQuery(request.InstanceId, request.IncludeState);
        var page = await service.AskAsync<EntityPage>(query, Consistency.Linearizable, context.CancellationToken);
        return page.Entities is [{ HasState: true } entity] ? new() { Exists = true, Entity = ToWire(entity) } : new();
    }

    public override Task<P.QueryEntitiesResponse> QueryEntities(P.QueryEntitiesRequest request, ServerCallContext context) =>
        Lists(context).QueryAsync(request.Query ?? new P.EntityQuery());

    /// <summary>Finds nothing: the rules remove an empty entity at once, and release an instance's locks when it ends.</summary>
    public override Task<P.CleanEntityStorageResponse> CleanEntityStorage(P.CleanEntityStorageRequest request, ServerCallContext context) =>
        Task.FromResult(new P.CleanEntityStorageResponse());

    private InstanceLists Lists(ServerCallContext context) => new(service, context.CancellationToken);

    private async Task<T> ExecuteAsync<T>(WorkflowOperation operation, ServerCallContext context, T response)
    {
        await service.ExecuteAsync(operation, context.CancellationToken);
        return response;
    }

    private Task<T> AbandonAsync<T>(string token, WorkKind kind, ServerCallContext context)
        where T : new() => ExecuteAsync(new AbandonWork(ResponseEndpoint.TokenOf(token), kind, Abandoned), context, new T());
}
