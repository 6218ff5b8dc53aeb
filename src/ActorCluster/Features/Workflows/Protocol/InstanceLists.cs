using System.Diagnostics;
using ActorCluster.Core.Workflows;
using static ActorCluster.Workflows.Protocol.ProtocolValues;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Protocol;

/// <summary>The calls on many instances or entities: queries and purges.</summary>
internal sealed class InstanceLists(WorkflowService service, CancellationToken cancellation)
{
    private const int DefaultPageSize = 100;
    private const int MaxPageSize = 1000;
    private const int PurgesPerCommand = 100;

    public async Task<P.QueryInstancesResponse> QueryAsync(P.InstanceQuery wire)
    {
        var page = await ReadAsync(new WorkflowsQuery(SizeOf(wire.MaxInstanceCount))
        {
            Statuses = FilterOf(wire.RuntimeStatus),
            IdPrefix = wire.InstanceIdPrefix,
            CreatedFromUnixMs = UnixMsOf(wire.CreatedTimeFrom) ?? 0,
            CreatedToUnixMs = UnixMsOf(wire.CreatedTimeTo) ?? long.MaxValue,
            WithPayloads = wire.FetchInputsAndOutputs,
            After = wire.ContinuationToken,
        });
        return new() { OrchestrationState = { page.Workflows.Select(ToWire) }, ContinuationToken = page.Next };
    }

    public async Task<P.ListInstanceIdsResponse> ListAsync(P.ListInstanceIdsRequest wire)
    {
        var isByEnd = (wire.CompletedTimeFrom ?? wire.CompletedTimeTo) is not null;
        var page = await ReadAsync(new WorkflowsQuery(SizeOf(wire.PageSize))
        {
            Statuses = FilterOf(wire.RuntimeStatus) & (isByEnd ? WorkflowStatuses.Ended : WorkflowStatuses.All),
            EndedFromUnixMs = UnixMsOf(wire.CompletedTimeFrom) ?? 0,
            EndedToUnixMs = UnixMsOf(wire.CompletedTimeTo) ?? long.MaxValue,
            After = wire.LastInstanceKey,
        });
        return new() { InstanceIds = { page.Workflows.Select(each => each.Id) }, LastInstanceKey = page.Next };
    }

    public async Task<P.QueryEntitiesResponse> QueryAsync(P.EntityQuery wire)
    {
        var query = new EntitiesQuery(SizeOf(wire.PageSize ?? 0))
        {
            IdPrefix = wire.InstanceIdStartsWith ?? "",
            UpdatedFromUnixMs = UnixMsOf(wire.LastModifiedFrom) ?? 0,
            UpdatedToUnixMs = UnixMsOf(wire.LastModifiedTo) ?? long.MaxValue,
            WithState = wire.IncludeState,
            WithStateless = wire.IncludeTransient,
            After = wire.ContinuationToken,
        };
        var page = await service.AskAsync<EntityPage>(query, Consistency.Linearizable, cancellation);
        return new() { Entities = { page.Entities.Select(ToWire) }, ContinuationToken = page.Next };
    }

    public async Task<P.PurgeInstancesResponse> PurgeAsync(P.PurgeInstancesRequest wire)
    {
        if (wire.PurgeInstanceFilter is { } filter)
        {
            return await PurgeAsync(filter, wire.Recursive);
        }

        var count = wire.InstanceBatch is { } batch
            ? await PurgeAsync(batch.InstanceIds.Select(id => new PurgeWorkflow(id) { IsRecursive = wire.Recursive, IsOptional = true }))
            : await PurgeAsync([new PurgeWorkflow(wire.InstanceId) { IsRecursive = wire.Recursive }]);
        return new() { DeletedInstanceCount = count, IsComplete = true };
    }

    private static int SizeOf(int asked) => asked > 0 ? Math.Min(asked, MaxPageSize) : DefaultPageSize;

    private async Task<P.PurgeInstancesResponse> PurgeAsync(P.PurgeInstanceFilter filter, bool isRecursive)
    {
        var (began, count) = (Stopwatch.GetTimestamp(), 0);
        var seconds = filter.Timeout is { } timeout ? timeout.Seconds + (timeout.Nanos / 1e9) : double.MaxValue;
        var query = new WorkflowsQuery(MaxPageSize)
        {
            Statuses = FilterOf(filter.RuntimeStatus) & WorkflowStatuses.Ended,
            CreatedFromUnixMs = UnixMsOf(filter.CreatedTimeFrom) ?? 0,
            CreatedToUnixMs = UnixMsOf(filter.CreatedTimeTo) ?? long.MaxValue,
        };
        do
        {
            var page = await ReadAsync(query);
            count += await PurgeAsync(page.Workflows.Select(
                each => new PurgeWorkflow(each.Id) { ExecutionId = each.ExecutionId, IsRecursive = isRecursive, IsOptional = true }));
            query = query with { After = page.Next };
        }
        while (query.After is not null && Stopwatch.GetElapsedTime(began).TotalSeconds < seconds);

        return new() { DeletedInstanceCount = count, IsComplete = query.After is null };
    }

    private async Task<int> PurgeAsync(IEnumerable<WorkflowOperation> purges)
    {
        var count = 0;
        foreach (var some in purges.Chunk(PurgesPerCommand))
        {
            var answer = await service.SubmitAsync(some, cancellation);
            count += answer.EnsureSuccess().Results.Sum(each => ((WorkflowOutcome)each.Local!).Changed);
        }

        return count;
    }

    /// <summary>Skips empty pages, which some clients take for the end.</summary>
    private async Task<WorkflowPage> ReadAsync(WorkflowsQuery query)
    {
        var page = await service.AskAsync<WorkflowPage>(query, Consistency.Linearizable, cancellation);
        while (page is { Workflows.Count: 0, Next: { } next })
        {
            page = await service.AskAsync<WorkflowPage>(query with { After = next }, Consistency.Local, cancellation);
        }

        return page;
    }
}
