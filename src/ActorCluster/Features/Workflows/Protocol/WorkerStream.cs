using System.Net.Sockets;
using System.Security.Cryptography;
using ActorCluster.Access;
using ActorCluster.Client.Legacy.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Workflows;
using ActorCluster.Grpc;
using ActorCluster.Settings;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Protocol;

/// <summary>The two streams that a worker reads: its work items, and long histories.</summary>
internal sealed class WorkerStream(WorkflowService service, NodeView view, ServerCallContext call)
{
    private static readonly TimeSpan ReadPause = TimeSpan.FromMilliseconds(250);

    /// <summary>The task hub that a call names, in lower case; empty for none.</summary>
    /// <exception cref="GrpcException">The name is invalid.</exception>
    public static string HubOf(IHeaderDictionary headers)
    {
        var hub = headers["taskhub"].ToString().ToLowerInvariant();
        return hub != "" && WorkflowNames.CheckName("task hub's name", hub) is { } invalid
            ? throw new GrpcException(GrpcStatusCode.InvalidArgument, invalid.Message)
            : hub;
    }

    public async Task SendWorkAsync(P.GetWorkItemsRequest request, NamedWorker? named, CancellationToken cancellation)
    {
        DropWhenUnreachable();
        var headers = call.GetHttpContext().Request.Headers;
        var limits = headers[WorkerProtocol.LimitsHeader].ToString() is { Length: > 0 } declared ? DeclaredLimits.Parse(declared) : [];
        var instance = named?.Instance ?? $"worker-{RandomNumberGenerator.GetHexString(8, lowercase: true)}";
        var breakers = DeclaredBreakers.Parse(headers[WorkerProtocol.BreakersHeader].ToString(), service.Space, instance);
        var worker = named is null ? WorkerOf(request) : await named.AdmitAsync(WorkerOf(request), cancellation);
        var writer = await BatchedWriter.OpenAsync(call);
        var streamsHistory = request.Capabilities.Contains(P.WorkerCapability.HistoryStreaming);
        var notes = call.RequestHeaders.GetValue(WorkerProtocol.TurnNote) is { } asked ? new TurnNotes(service, asked) : null;
        if (named is null)
        {
            // A plain SDK names no service, and so no rules.
            worker = worker with { Defaults = EarlierDefaults.Current.Stored };
        }

        var session = new WorkerSession(service, worker, limits, streamsHistory)
        {
            Kept = notes?.Kept,
            SendsReports = headers.ContainsKey(WorkerProtocol.ReportsHeader),
            Silence = named?.Silence,
            Breakers = breakers,
        };
        var end = new StreamEnd(call);
        await session.RunAsync(SendAsync, () => named is { WasSilent: true } ? new(IsOrderly: false) : end.Judge(), cancellation);

        async ValueTask SendAsync(IReadOnlyList<LeasedItem> items, CancellationToken sending)
        {
            if (items.Count == 0 && view.WithoutLeader > service.Settings.WorkerTimeout)
            {
                throw new GrpcException(GrpcStatusCode.Unavailable, "this node has no leader: connect to another node");
            }

            foreach (var item in items.Count > 0 ? notes?.ToWire(items) ?? items.Select(HistoryEvents.ToWire) : [PingOf(session.Id)])
            {
                await writer.WriteAsync(item, sending);
            }

            await writer.FlushAsync(sending);
        }
    }

    public async Task SendHistoryAsync(
        P.StreamInstanceHistoryRequest request, IServerStreamWriter<P.HistoryChunk> chunks, CancellationToken cancellation)
    {
        var first = await ReadFirstPageAsync(request, cancellation);
        if (request.ExecutionId is { Length: > 0 } wanted && wanted != first.ExecutionId)
        {
            throw new GrpcException(GrpcStatusCode.NotFound, $"workflow instance '{request.InstanceId}' no longer has that execution");
        }

        var instance = new P.OrchestrationInstance { InstanceId = request.InstanceId, ExecutionId = first.ExecutionId };
        for (var page = first; ;)
        {
            var events = request.ForWorkItemProcessing
                ? HistoryEvents.ForWorker(page.Events, instance)
                : page.Events.Select(each => HistoryEvents.ToWire(each, instance));
            await chunks.WriteAsync(new() { Events = { events } }, cancellation);
            if (page.Next is not { } next)
            {
                return;
            }

            var query = new WorkflowHistoryQuery(request.InstanceId, next);
            page = await service.AskAsync<WorkflowHistory>(query, Consistency.Local, cancellation);
            if (page.Edition != first.Edition)
            {
                throw new GrpcException(GrpcStatusCode.Unavailable, $"the history of '{request.InstanceId}' was replaced: read it again");
            }
        }
    }

    /// <summary>The token names the stream in the worker's reports.</summary>
    private static P.WorkItem PingOf(long worker) => new() { HealthPing = new(), CompletionToken = new WorkToken(worker, 0).ToString() };

    /// <summary>A worker's read outlasts an election, because the worker would give up its turn.</summary>
    private async Task<WorkflowHistory> ReadFirstPageAsync(P.StreamInstanceHistoryRequest request, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                var query = new WorkflowHistoryQuery(request.InstanceId);
                return await service.AskAsync<WorkflowHistory>(query, Consistency.Linearizable, cancellation);
            }
            catch (ReadUnavailableException cause) when (request.ForWorkItemProcessing && !cause.IsOfDisk
                && view.Member.Leader is null && view.WithoutLeader < service.Settings.WorkerTimeout)
            {
                await Task.Delay(ReadPause, cancellation);
            }
        }
    }

    /// <summary>
    /// TCP sends no keep-alive probes while a ping is unacknowledged, and Linux retransmits it for 15 minutes. A worker whose machine has
    /// lost power would keep its items for that long.
    /// </summary>
    private void DropWhenUnreachable()
    {
        const int tcpUserTimeout = 18;
        if (OperatingSystem.IsLinux() && call.GetHttpContext().Features.Get<IConnectionSocketFeature>()?.Socket is { } socket)
        {
            var timeoutMs = (int)service.Settings.WorkerTimeout.TotalMilliseconds;
            socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, tcpUserTimeout, BitConverter.GetBytes(timeoutMs));
        }
    }

    private Worker WorkerOf(P.GetWorkItemsRequest request)
    {
        var filters = request.WorkItemFilters ?? new();
        return new(0, service.Node)
        {
            Address = call.GetHttpContext().Connection is { RemoteIpAddress: { } address } from
                ? new System.Net.IPEndPoint(address, from.RemotePort).ToString()
                : "in-process",
            User = call.GetHttpContext().Features.Get<Caller>()?.Login.User,
            MaxTurns = Slots(request.MaxConcurrentOrchestrationWorkItems),
            MaxActivities = Slots(request.MaxConcurrentActivityWorkItems),
            MaxEntities = Slots(request.MaxConcurrentEntityWorkItems),
            Hub = HubOf(call.GetHttpContext().Request.Headers),
            NewestVersion = call.RequestHeaders.GetValue(WorkerProtocol.NewestVersionHeader) is ['v', .. var version]
                ? Uri.UnescapeDataString(version)
                : null,
            Limits = service.Settings.Limits,
            Filters =
            [
                .. filters.Orchestrations.Select(each => new WorkFilter(WorkKind.Turn, each.Name, each.Versions)),
                .. filters.Activities.Select(each => new WorkFilter(WorkKind.Activity, each.Name, each.Versions)),
                .. filters.Entities.Select(each => new WorkFilter(WorkKind.Entity, each.Name, [])),
            ],
        };

        int Slots(int asked) => asked > 0 ? Math.Min(asked, WorkflowSettings.MaxWorkerConcurrency) : service.Settings.WorkerConcurrency;
    }
}
