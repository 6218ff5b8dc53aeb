using System.Text.Json;
using System.Threading.Channels;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Transport;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Replay;

/// <summary>The worker of <c>AddWorkflows</c> without a cluster. It gets one turn at a time, and its responses have no effect.</summary>
internal sealed class ReplayWorker : CallInvoker, IAsyncDisposable
{
    private readonly Channel<P.WorkItem> _turns = Channel.CreateUnbounded<P.WorkItem>();

    /// <summary>Null stands for a turn that the worker has given back.</summary>
    private readonly Channel<P.OrchestratorResponse?> _responses = Channel.CreateUnbounded<P.OrchestratorResponse?>();
    private readonly RenameFinder _renames;
    private readonly ServiceProvider _provider;
    private readonly List<IHostedService> _started = [];
    private int _count;

    public ReplayWorker(Action<DurableTaskRegistry> tasks, WorkflowReplayOptions options, ValueSerializer values)
    {
        _renames = new(values);
        var services = new ServiceCollection();
        services.AddSingleton(provider => new ClusterChannel(provider, this, _renames));
        var worker = services.AddWorkflows(tasks);
        options.ConfigureWorker?.Invoke(worker);

        // A worker needs a service's name, but a replay has no cluster in which to own names or to report.
        services.TryAddSingleton(new ServiceIdentity("replay", new()));
        services.TryAddSingleton(new ServiceClaims(new("replay", [])));
        services.TryAddSingleton<ILoggerFactory>(NullLoggerFactory.Instance);
        services.TryAddSingleton(typeof(ILogger<>), typeof(Logger<>));
        _provider = services.BuildServiceProvider();
    }

    /// <summary>The turn that was answered last; null if our runner has not run its code.</summary>
    public RunningTurn? LastTurn { get; private set; }

    public async Task StartAsync(CancellationToken cancellation)
    {
        foreach (var service in _provider.GetServices<IHostedService>())
        {
            await service.StartAsync(cancellation).ConfigureAwait(false);
            _started.Add(service);
        }
    }

    /// <summary>Returns null if the code matches the history.</summary>
    public async Task<string?> FindMismatchAsync(HistoryReplay replay, CancellationToken cancellation)
    {
        var actions = await RunAsync(replay.Request, cancellation).ConfigureAwait(false);
        return _renames.Take() ?? replay.MismatchWith(actions);
    }

    /// <summary>Runs the first turn of an instance that has had none. Returns null unless its input cannot be read.</summary>
    public async Task<string?> FindBadInputAsync(P.ExecutionStartedEvent start, CancellationToken cancellation)
    {
        var now = Timestamp.FromDateTime(DateTime.UtcNow);
        var turn = new P.OrchestratorRequest
        {
            InstanceId = start.OrchestrationInstance.InstanceId,
            ExecutionId = start.OrchestrationInstance.ExecutionId,
            NewEvents =
            {
                new P.HistoryEvent { EventId = -1, Timestamp = now, OrchestratorStarted = new() },
                new P.HistoryEvent { EventId = -1, Timestamp = now, ExecutionStarted = start },
            },
            EntityParameters = new() { EntityMessageReorderWindow = new() },
        };
        var actions = await RunAsync(turn, cancellation).ConfigureAwait(false);
        var failure = actions?.Select(each => each.CompleteOrchestration?.FailureDetails).FirstOrDefault(each => each is not null);
        return _renames.Take() ?? (failure?.ErrorType == typeof(JsonException).FullName ? failure!.ErrorMessage : null);
    }

    /// <summary>Returns the actions that the code asks for; null if the worker gives the turn back.</summary>
    private async Task<List<P.OrchestratorAction>?> RunAsync(P.OrchestratorRequest turn, CancellationToken cancellation)
    {
        _turns.Writer.TryWrite(new() { OrchestratorRequest = turn, CompletionToken = $"replay-{++_count}" });
        List<P.OrchestratorAction> actions = [];
        while (await _responses.Reader.ReadAsync(cancellation).ConfigureAwait(false) is { } response)
        {
            actions.AddRange(response.Actions);
#pragma warning disable CS0612 // The protocol has deprecated chunks, but the SDK still sends a large response in them.
            if (!response.IsPartial)
#pragma warning restore CS0612
            {
                return actions;
            }
        }

        return null;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_started.Select(service => service.StopAsync(CancellationToken.None))).ConfigureAwait(false);
        await _provider.DisposeAsync().ConfigureAwait(false);
    }

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        if (request is P.OrchestratorResponse or P.AbandonOrchestrationTaskRequest)
        {
            var held = _provider.GetRequiredService<HeldWork>().Find(HeldWork.TokenOf(request) ?? "");
            LastTurn = held is RunningTurn { Values: not null } turn ? turn : null;
            _responses.Writer.TryWrite(request as P.OrchestratorResponse);
        }

        var empty = Task.FromResult(Activator.CreateInstance<TResponse>());
        return new(empty, Task.FromResult(Metadata.Empty), () => Status.DefaultSuccess, () => Metadata.Empty, () => { });
    }

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        var turns = (IAsyncStreamReader<TResponse>)(object)new TurnReader(_turns.Reader);
        return new(turns, Task.FromResult(Metadata.Empty), () => Status.DefaultSuccess, () => Metadata.Empty, () => { });
    }

    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => throw new NotSupportedException();

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

    private sealed class TurnReader(ChannelReader<P.WorkItem> turns) : IAsyncStreamReader<P.WorkItem>
    {
        public P.WorkItem Current { get; private set; } = new();

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            Current = await turns.ReadAsync(cancellationToken).ConfigureAwait(false);
            return true;
        }
    }
}
