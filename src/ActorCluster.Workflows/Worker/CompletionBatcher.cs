using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Workers;
using Google.Protobuf;
using Grpc.Core;

namespace ActorCluster.Workflows.Worker;

/// <summary>Sends a worker's responses. A response leaves at once, unless calls are in flight: then it shares one. Thread-safe.</summary>
internal sealed class CompletionBatcher(CallInvoker invoker, TimeProvider time)
{
    /// <summary>A larger response needs a call of its own.</summary>
    public const int MaxResponseBytes = 64 << 10;

    /// <summary>A call that takes longer no longer holds up other responses.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(20);

    private const int MaxSenders = 2;

    private static readonly Method<Completions, CompletionStatuses> CompleteWork = new(
        MethodType.Unary,
        WorkerProtocol.Service,
        WorkerProtocol.CompleteWork,
        Marshallers.Create(batch => batch.ToByteArray(), bytes => Completions.Parser.ParseFrom(bytes)),
        Marshallers.Create(statuses => statuses.ToByteArray(), bytes => CompletionStatuses.Parser.ParseFrom(bytes)));

    /// <summary>The scope in which the stream was opened. Only that space knows the stream's tokens.</summary>
    private readonly SpaceScope.Frame? _scope = SpaceScope.Active;
    private readonly Queue<Batch> _waiting = [];
    private readonly Lock _lock = new();
    private Batch? _open;
    private int _senders;
    private volatile bool _isRefused;

    /// <summary>False once a node has refused the method, as one of release 0.6 does.</summary>
    public bool IsServed => !_isRefused;

    /// <summary>Returns false if the response must be sent by the Durable Task protocol instead. Sending it twice is safe.</summary>
    /// <exception cref="RpcException">The response was refused, or no node is available.</exception>
    public async Task<bool> TrySendAsync(Completion completion, CancellationToken cancellation)
    {
        var (batch, place) = Add(completion);
        CompletionStatus status;
        try
        {
            status = (await batch.Statuses.Task.WaitAsync(cancellation).ConfigureAwait(false)).Items[place];
        }
        catch (RpcException refusal) when (refusal.StatusCode is not (StatusCode.Unavailable or StatusCode.Cancelled))
        {
            _isRefused |= refusal.StatusCode is StatusCode.Unimplemented or StatusCode.PermissionDenied;
            return false;
        }

        if ((StatusCode)status.Code is StatusCode.NotFound or StatusCode.ResourceExhausted)
        {
            throw new RpcException(new Status((StatusCode)status.Code, status.Message));
        }

        // Any other failure may be this node's or the early turn's. A call of its own can move on, and has no early turn.
        return (StatusCode)status.Code == StatusCode.OK;
    }

    private (Batch Batch, int Place) Add(Completion completion)
    {
        (Batch, int) added;
        lock (_lock)
        {
            if (_open is null or { Request.Items.Count: WorkerProtocol.MaxCompletions })
            {
                _open = new();
                _waiting.Enqueue(_open);
            }

            added = (_open, _open.Request.Items.Count);
            _open.Request.Items.Add(completion);
            if (_senders == MaxSenders)
            {
                return added;
            }

            _senders++;
        }

        // Responses that are ready on other threads can still join, and the calls belong to no task's trace.
        ThreadPool.UnsafeQueueUserWorkItem(static batcher => _ = batcher.SendWaitingAsync(), this, preferLocal: false);
        return added;
    }

    private async Task SendWaitingAsync()
    {
        using var scope = SpaceScope.Activate(_scope);
        while (TakeNext() is { } batch)
        {
            var sent = CallAsync(batch.Request).ContinueWith(
                batch.Statuses.SetFromTask, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

            // WaitAsync would build an exception with a stack trace for each slow call.
            var overdue = new TaskCompletionSource();
            using var timer = time.CreateTimer(_ => overdue.SetResult(), null, MaxWait, Timeout.InfiniteTimeSpan);
            await Task.WhenAny(sent, overdue.Task).ConfigureAwait(false);
        }
    }

    private Batch? TakeNext()
    {
        lock (_lock)
        {
            _senders -= _waiting.TryDequeue(out var batch) ? 0 : 1;
            _open = _waiting.Count == 0 ? null : _open;
            return batch;
        }
    }

    private async Task<CompletionStatuses> CallAsync(Completions request)
    {
        using var call = invoker.AsyncUnaryCall(CompleteWork, host: null, default, request);
        return await call.ResponseAsync.ConfigureAwait(false);
    }

    private sealed class Batch
    {
        public Completions Request { get; } = new();

        public TaskCompletionSource<CompletionStatuses> Statuses { get; } = new();
    }
}
