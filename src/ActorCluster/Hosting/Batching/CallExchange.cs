using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Batching;
using ActorCluster.Grpc;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Hosting.Batching;

/// <summary>
/// Serves one stream of the client's calls.proto. Like a connection, the stream itself needs no permission and belongs to no space: each
/// of its calls passes the pipeline as a request of its own. Responses that are ready together leave in one write.
/// </summary>
internal sealed class CallExchange
{
    private readonly Lock _gate = new();
    private readonly Dictionary<uint, PieceWriter> _running = [];
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly LastHeaders _headers = new();
    private readonly HttpContext _stream;
    private readonly Func<ClientPipeline> _pipeline;
    private readonly RequestTarget _target;
    private readonly CallOrigin _origin;
    private readonly BatchedWriter _writer;
    private readonly Batcher<CallResponse> _responses;
    private Task _lastWrite = Task.CompletedTask;
    private bool _hasReadAll;
    private int _calls;

    public CallExchange(HttpContext stream, ClientPipeline pipeline, RequestTarget target)
    {
        _stream = stream;
        _pipeline = () => pipeline;
        _target = target;
        _origin = new(stream);
        _writer = new(stream);
        _responses = new(WriteAsync) { StartsOnPool = true };
    }

    /// <summary>The pipeline refuses any other request for the method, such as a browser's.</summary>
    public static bool Accepts(HttpRequest request) => request.Path.Value == CallProtocol.Method
        && GrpcEndpoint.IsGrpc(request)
        && HttpProtocol.IsHttp2(request.Protocol)
        && request.Headers.Origin.Count == 0;

    public async Task ServeAsync()
    {
        _stream.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = CallProtocol.MaxStreamBytes;
        var response = _stream.Response;
        response.ContentType = "application/grpc";
        response.Headers[CallProtocol.AcceptedHeader] = "1";
        await response.BodyWriter.FlushAsync();
        try
        {
            await ReadAsync();
            await _drained.Task.WaitAsync(_stream.RequestAborted);
            response.AppendTrailer("grpc-status", "0");
        }
        catch (Exception cause) when (cause is IOException or OperationCanceledException)
        {
            // The client has gone, or has broken a rule of the protocol.
            response.AppendTrailer("grpc-status", $"{(int)GrpcStatusCode.InvalidArgument}");
            response.AppendTrailer("grpc-message", GrpcEndpoint.Escaped(cause.Message));
        }
        finally
        {
            // Kestrel reuses the context, so no write may follow.
            await AbortRunning();
        }
    }

    /// <summary>Queues a response, unless its call has ended. The result completes when the connection has taken it.</summary>
    private Task Send(CallResponse response)
    {
        lock (_gate)
        {
            var isWanted = response.Kind switch
            {
                ResponseKind.Closing => true,
                ResponseKind.Piece => _running.ContainsKey(response.Id),
                _ => _running.Remove(response.Id),
            };
            if (isWanted)
            {
                _lastWrite = _responses.Add(response);
                NoteIfDrained();
            }

            return _lastWrite;
        }
    }

    private async Task ReadAsync()
    {
        using var stopping = _target.LinkToStop(CancellationToken.None);
        using var atStop = stopping.Token.Register(() => Send(new() { Kind = ResponseKind.Closing }));
        var reader = new MessageReader<CallRequest>(_stream.Request.Body, CallRequest.Parser, CallProtocol.MaxCallBytes);
        while (await reader.ReadAsync() is { } request)
        {
            Take(request);
        }

        lock (_gate)
        {
            _hasReadAll = true;
            NoteIfDrained();
        }
    }

    private void Take(CallRequest request)
    {
        lock (_gate)
        {
            if (request.Cancel)
            {
                _running.GetValueOrDefault(request.Id)?.Abort();
                return;
            }

            var response = new PieceWriter(request.Id, Send);
            if (++_calls > CallProtocol.MaxStreamCalls || !_running.TryAdd(request.Id, response))
            {
                throw new IOException($"a stream takes {CallProtocol.MaxStreamCalls} calls, each with an ID of its own");
            }

            // A handler that computes for long must not delay the calls behind it.
            ThreadPool.UnsafeQueueUserWorkItem(Run, (request, response), preferLocal: false);
        }
    }

    private void Run((CallRequest Request, PieceWriter Response) call) =>
        AnswerAsync(call.Request, call.Response).Observe("a batched call", _target.Served.Log);

    private async Task AnswerAsync(CallRequest request, PieceWriter response)
    {
        if (_origin.Present(request, response, _target.Served.MaxBodyBytes) is { } call)
        {
            await call.AnswerAsync(_pipeline, _target);
            return;
        }

        response.StatusCode = StatusCodes.Status400BadRequest;
        await response.EndAsync();
    }

    private void NoteIfDrained()
    {
        if (_hasReadAll && _running.Count == 0)
        {
            _drained.TrySetResult();
        }
    }

    /// <returns>The stream's last write.</returns>
    private Task AbortRunning()
    {
        lock (_gate)
        {
            _running.Values.ToList().ForEach(call => call.Abort());
            return _lastWrite;
        }
    }

    /// <summary>Kestrel discards what is written after the client has gone.</summary>
    private async Task WriteAsync(List<CallResponse> responses)
    {
        foreach (var response in responses)
        {
            _headers.OmitIfRepeated(response);
            await _writer.WriteAsync(response, CancellationToken.None);
        }

        await _writer.FlushAsync(CancellationToken.None);
    }
}
