using System.Threading.Channels;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Workers;
using ActorCluster.Workflows.Transport;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>Hands one turn at a time to a worker.</summary>
internal sealed class ScriptedNode : CallInvoker, IAsyncStreamReader<P.WorkItem>
{
    private readonly Channel<P.WorkItem> _turns = Channel.CreateUnbounded<P.WorkItem>();
    private readonly Channel<P.OrchestratorResponse> _responses = Channel.CreateUnbounded<P.OrchestratorResponse>();

    /// <summary>The instance whose history the worker keeps, and how many of its events.</summary>
    private (string Id, int Events)? _kept;

    private int _count;

    public P.WorkItem Current { get; private set; } = new();

    public ValueTask<P.OrchestratorResponse> RunAsync(P.OrchestratorRequest turn)
    {
        _turns.Writer.TryWrite(new() { OrchestratorRequest = turn.Clone(), CompletionToken = $"{++_count}" });
        return _responses.Reader.ReadAsync();
    }

    /// <summary>Sends only the events that the worker lacks, and lets it keep the code running however short the history is.</summary>
    public ValueTask<P.OrchestratorResponse> RunLiveAsync(P.OrchestratorRequest whole)
    {
        var note = new TurnNote { Keep = true, MayStayLive = true, ExtendsKept = _kept?.Id == whole.InstanceId };
        var turn = whole.Clone();
        turn.PastEvents.Clear();
        turn.PastEvents.AddRange(whole.PastEvents.Skip(note.ExtendsKept ? _kept!.Value.Events : 0));
        turn.Properties[WorkerProtocol.TurnNote] = Value.ForString(note.ToByteString().ToBase64());
        _kept = (whole.InstanceId, whole.PastEvents.Count);
        return RunAsync(turn);
    }

    /// <summary>The next turn has its whole history, which replaces all that the worker keeps of the instance.</summary>
    public void Evict() => _kept = null;

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        Current = await _turns.Reader.ReadAsync(cancellationToken);
        return true;
    }

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        if (request is P.OrchestratorResponse response)
        {
            _responses.Writer.TryWrite(response.Clone());
        }

        return FrequentCalls.CallOf(Task.FromResult(Activator.CreateInstance<TResponse>()));
    }

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
        new((IAsyncStreamReader<TResponse>)(object)this, Task.FromResult(Metadata.Empty), () => default, () => [], () => { });

    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => throw new NotSupportedException();

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();
}
