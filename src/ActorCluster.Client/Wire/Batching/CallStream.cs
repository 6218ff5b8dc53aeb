using System.Net;

namespace ActorCluster.Client.Wire.Batching;

/// <summary>
/// One stream of calls.proto. It writes no call before the node has accepted it. Once it is retired it takes no further calls, and ends
/// after the last response. Thread-safe.
/// </summary>
internal sealed class CallStream : ICallCarrier
{
    /// <summary>A short life keeps the token fresh, lets a proxy choose a node again, and leaves an idle client without a stream.</summary>
    private const int LifetimeMs = 2000;

    /// <summary>A call that is given up after this time suggests a silent node.</summary>
    private const int SuspiciousAfterMs = 200;

    /// <summary>Covers a call's frame and ID, and the message that may cancel it.</summary>
    private const int BytesBesideCall = 20;

    private const int MaxResponseMessageBytes = 16 << 20;

    private readonly Lock _gate = new();
    private readonly Dictionary<uint, PendingCall> _pending = [];
    private readonly TaskCompletionSource<bool> _accepted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly DuplexContent _body = new();
    private readonly long _openedAtMs = Environment.TickCount64;
    private readonly string _endpoint;

    /// <summary>Null ends the request's body.</summary>
    private readonly Batcher<CallRequest?> _writes;
    private volatile bool _isRetired;
    private bool _hasToken;
    private string? _failure;
    private uint _calls;
    private int _bytes;

    public CallStream(string endpoint, Uri address, HttpMessageInvoker http)
    {
        _endpoint = endpoint;
        _writes = new(WriteAsync) { StartsOnPool = true };
        _ = Task.Run(() => RunAsync(address, http));
    }

    public bool IsAccepted => _accepted.Task is { IsCompleted: true, Result: true };

    public bool HasFailedToOpen => _accepted.Task is { IsCompleted: true, Result: false };

    public bool IsRetired => _isRetired;

    public bool IsHalfUsed =>
        AgeMs > LifetimeMs / 2 || _calls > CallProtocol.MaxStreamCalls / 2 || _bytes > CallProtocol.MaxStreamBytes / 2;

    public bool IsExpired => AgeMs >= LifetimeMs;

    private long AgeMs => Environment.TickCount64 - _openedAtMs;

    public async Task<CallResponse?> SendAsync(CallRequest request, Patience patience, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (TryAdd(request) is not { } call)
        {
            return null;
        }

        var beganAtMs = AgeMs;
        Task waiting = call.Task.WaitAsync(patience.Limit ?? Timeout.InfiniteTimeSpan, cancellation);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (call.HasResponseBegun)
        {
            // The timeout does not cover the transfer of a large body.
            waiting = call.Task.WaitAsync(cancellation);
            await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (!call.Task.IsCompleted)
        {
            Cancel(request.Id, retires: AgeMs - beganAtMs > SuspiciousAfterMs);
            cancellation.ThrowIfCancellationRequested();
            throw CallFailedException.Of(patience.TimedOut(_endpoint));
        }

        return await call.Task.ConfigureAwait(false) is { } response ? OutcomeOf(call, response) : null;
    }

    public void Retire()
    {
        lock (_gate)
        {
            _isRetired = true;
            CompleteIfDrained();
        }
    }

    private CallResponse? OutcomeOf(PendingCall call, CallResponse response)
    {
        if (response.Kind != ResponseKind.Complete)
        {
            throw CallFailedException.Lost($"{_endpoint}: {_failure ?? "the node has aborted the call"}");
        }

        if (_hasToken && response.IsUnauthenticated)
        {
            Retire();
            return null; // BearerHandler gets a new token for a single request.
        }

        if (response.IsUnavailable)
        {
            Retire(); // Behind a proxy, the next attempt can then reach another node.
        }

        return call.Join(response);
    }

    private PendingCall? TryAdd(CallRequest request)
    {
        var bytes = request.CalculateSize() + BytesBesideCall;
        var call = new PendingCall();
        lock (_gate)
        {
            if (_isRetired || bytes > CallProtocol.MaxCallBytes)
            {
                return null;
            }

            request.Id = ++_calls;
            _bytes += bytes;
            _isRetired = _calls == CallProtocol.MaxStreamCalls || _bytes + CallProtocol.MaxCallBytes > CallProtocol.MaxStreamBytes;
            _pending.Add(request.Id, call);
            _writes.Add(request);
            return call;
        }
    }

    private void Cancel(uint id, bool retires)
    {
        lock (_gate)
        {
            if (_pending.Remove(id, out var call) && call.IsSent)
            {
                _writes.Add(new() { Id = id, Cancel = true });
            }

            _isRetired |= retires;
            CompleteIfDrained();
        }
    }

    /// <summary>The body stays open while a call could still be canceled.</summary>
    private void CompleteIfDrained()
    {
        if (_isRetired && _pending.Count == 0)
        {
            _writes.Add(null);
        }
    }

    private async Task WriteAsync(List<CallRequest?> queued)
    {
        if (!await _accepted.Task.ConfigureAwait(false) || _body.IsReset)
        {
            return;
        }

        try
        {
            if (MarkAsSent(queued) is { Count: > 0 } requests)
            {
                await _body.WriteAsync(requests).ConfigureAwait(false);
            }
        }
        catch (Exception cause) when (cause is IOException or HttpRequestException or OperationCanceledException or ObjectDisposedException)
        {
            Retire(); // The reader sees the end of the stream too, and ends the calls.
        }

        if (queued[^1] is null)
        {
            _body.Complete();
        }
    }

    /// <summary>Leaves out the calls that have ended while they were queued.</summary>
    private List<CallRequest> MarkAsSent(List<CallRequest?> queued)
    {
        var requests = new List<CallRequest>(queued.Count);
        lock (_gate)
        {
            foreach (var request in queued)
            {
                if (request is not null && (_pending.TryGetValue(request.Id, out var call) || request.Cancel))
                {
                    call?.IsSent = true;
                    requests.Add(request);
                }
            }
        }

        return requests;
    }

    private async Task RunAsync(Uri address, HttpMessageInvoker http)
    {
        using var lifetime = new CancellationTokenSource(LifetimeMs);
        using var retiring = lifetime.Token.Register(Retire);
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(address, CallProtocol.Method))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { { "te", "trailers" } },
            Content = _body,
        };
        try
        {
            using var response = await http.SendAsync(request, lifetime.Token).ConfigureAwait(false);
            if (response.Headers.Contains(CallProtocol.AcceptedHeader))
            {
                _hasToken = request.Headers.Authorization?.Scheme == "Bearer";
                _accepted.SetResult(true);
                await ReadAsync(await response.Content.ReadAsStreamAsync().ConfigureAwait(false)).ConfigureAwait(false);
            }

            End("the stream has ended before the response");
        }
        catch (Exception cause)
        {
            // Sent calls fail with this cause. The others meet it again when they are sent alone.
            End(Endpoints.Explain(cause));
        }
    }

    private async Task ReadAsync(Stream body)
    {
        var reader = new MessageReader<CallResponse>(body, CallResponse.Parser, MaxResponseMessageBytes);
        var headers = new LastHeaders();
        while (await reader.ReadAsync().ConfigureAwait(false) is { } response)
        {
            headers.Restore(response);
            lock (_gate)
            {
                _isRetired |= response.Kind == ResponseKind.Closing;
                _pending.GetValueOrDefault(response.Id)?.Receive(response);
                if (response.Kind != ResponseKind.Piece)
                {
                    _pending.Remove(response.Id);
                }

                CompleteIfDrained();
            }
        }
    }

    private void End(string reason)
    {
        lock (_gate)
        {
            _accepted.TrySetResult(false);
            _isRetired = true;
            _failure = reason;
            foreach (var call in _pending.Values)
            {
                call.End(call.IsSent ? new() { Kind = ResponseKind.Aborted } : null);
            }

            _pending.Clear();
        }

        _body.Complete();
    }
}
