using Grpc.Core;
using Grpc.Net.Client;
using Xunit;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.MultiNode.Tests.Workflows.Protocol;

/// <summary>A client and worker without an SDK, so that a test decides each message. It takes only work with its own name.</summary>
internal sealed class RawWorker : IDisposable
{
    private readonly GrpcChannel _channel;
    private readonly string _name;
    private AsyncServerStreamingCall<P.WorkItem>? _stream;

    public RawWorker(ServedNode node, string name, string? token = null)
    {
        var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = Timeout.InfiniteTimeSpan };
        http.DefaultRequestHeaders.Authorization = token is null ? null : new("Bearer", token);
        _channel = GrpcChannel.ForAddress($"http://{node.Client}", new() { HttpClient = http, DisposeHttpClient = true });
        (Hub, _name) = (new(_channel), name);
    }

    public P.TaskHubSidecarService.TaskHubSidecarServiceClient Hub { get; }

    public static P.OrchestratorAction Activity(int id, string name, string? input = null) =>
        new() { Id = id, ScheduleTask = new() { Name = name, Input = input } };

    public static P.OrchestratorAction End() =>
        new() { CompleteOrchestration = new() { OrchestrationStatus = P.OrchestrationStatus.Completed } };

    /// <summary>Returns with the first ping, which the node sends once the worker is registered.</summary>
    public async Task ConnectAsync()
    {
        _stream = Hub.GetWorkItems(new()
        {
            Capabilities = { P.WorkerCapability.HistoryStreaming },
            WorkItemFilters = new()
            {
                Orchestrations = { new P.OrchestrationFilter { Name = _name } },
                Activities = { new P.ActivityFilter { Name = _name } },
            },
        });
        Assert.NotNull((await ReadAsync()).HealthPing);
    }

    public async Task<P.WorkItem> ReadAsync()
    {
        Assert.True(await _stream!.ResponseStream.MoveNext().WaitAsync(ServedNode.Patience));
        return _stream.ResponseStream.Current;
    }

    public async Task<P.WorkItem> NextAsync() => await ReadAsync() is { HealthPing: null } item ? item : await NextAsync();

    /// <summary>The instance has the worker's name as its ID.</summary>
    public async Task StartAsync(string? input = null) =>
        await Hub.StartInstanceAsync(new() { InstanceId = _name, Name = _name, Input = input });

    public async Task<P.OrchestratorRequest> TurnAsync(params IEnumerable<P.OrchestratorAction> actions)
    {
        var turn = await NextAsync();
        await Hub.CompleteOrchestratorTaskAsync(new() { CompletionToken = turn.CompletionToken, Actions = { actions } });
        return turn.OrchestratorRequest;
    }

    public async Task CompleteAsync(P.WorkItem activity, string result) =>
        await Hub.CompleteActivityTaskAsync(new() { CompletionToken = activity.CompletionToken, Result = result });

    public async Task<P.OrchestrationState> EndAsync() =>
        (await Hub.WaitForInstanceCompletionAsync(new() { InstanceId = _name, GetInputsAndOutputs = true })).OrchestrationState;

    public void Dispose()
    {
        _stream?.Dispose();
        _channel.Dispose();
    }
}
