using System.IO.Pipelines;
using ActorCluster.Client.Wire.Batching;
using ActorCluster.Routing;
using Akka.Event;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Hosting.Batching;

/// <summary>One call of an <see cref="ICallCarrier"/>, which the pipeline sees as an <see cref="HttpContext"/>.</summary>
internal sealed class CarriedCall : HttpResponseFeature, IHttpResponseBodyFeature, IHttpResponseTrailersFeature, IHttpRequestLifetimeFeature
{
    /// <summary>Room for the headers of a read.</summary>
    private const int UsualHeaders = 11;

    private readonly CancellationTokenSource _aborted = new();
    private readonly Stack<(Func<object, Task> Run, object State)> _onCompleted = [];
    private readonly CallRequest _request;
    private readonly Func<CallResponse, Task> _send;
    private readonly PieceWriter _body;

    /// <param name="request">The call.</param>
    /// <param name="send">Takes the response. It ignores all that follows the call's first end.</param>
    public CarriedCall(CallRequest request, Func<CallResponse, Task> send)
    {
        _request = request;
        _send = send;
        _body = new(SendPieceAsync);
        RequestAborted = _aborted.Token;
        Headers = new HeaderDictionary(UsualHeaders);
    }

    public override bool HasStarted => _body.HasFlushed;

    public CancellationToken RequestAborted { get; set; }

    public IHeaderDictionary Trailers { get; set; } = new HeaderDictionary();

    public PipeWriter Writer => _body;

    public Stream Stream => field ??= _body.AsStream(leaveOpen: true);

    public async Task AnswerAsync(CallOrigin origin, Func<ClientPipeline> pipeline, RequestTarget target)
    {
        try
        {
            if (origin.ContextOf(_request, target.Served.MaxBodyBytes) is { } context)
            {
                context.Features.Set<IHttpRequestLifetimeFeature>(this);
                context.Features.Set<IHttpResponseFeature>(this);
                context.Features.Set<IHttpResponseBodyFeature>(this);
                context.Features.Set<IHttpResponseTrailersFeature>(this);
                await pipeline().AnswerAsync(context, target);
            }
            else
            {
                StatusCode = StatusCodes.Status400BadRequest;
            }

            await _body.FlushAsync();
            SendRest();
        }
        catch (Exception cause)
        {
            if (!_aborted.IsCancellationRequested)
            {
                target.Served.Log.Error(cause, "{0} failed", _request.Path.Split('?')[0]);
            }

            Abort();
        }
        finally
        {
            while (_onCompleted.TryPop(out var release))
            {
                await release.Run(release.State);
            }
        }
    }

    /// <summary>Any thread may call this. It ends the call first, so that a canceled handler sends no response.</summary>
    public void Abort()
    {
        _send(new() { Id = _request.Id, Kind = ResponseKind.Aborted });
        _aborted.CancelAsync().Observe("the abort of a carried call");
    }

    public Task StartAsync(CancellationToken cancellationToken = default) => _body.FlushAsync(cancellationToken).AsTask();

    public Task CompleteAsync() => StartAsync();

    public override void OnStarting(Func<object, Task> callback, object state) =>
        throw new NotSupportedException("set the headers before the first write: a carried call runs no callbacks at that point");

    public override void OnCompleted(Func<object, Task> callback, object state) => _onCompleted.Push((callback, state));

    public void DisableBuffering()
    {
        // The client uses a response only when it is complete.
    }

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        SendFileFallback.SendFileAsync(Stream, path, offset, count, cancellationToken);

    private static void AddHeaders(CallResponse response, IHeaderDictionary headers)
    {
        foreach (var (name, values) in headers)
        {
            if (!name.StartsWith("content-", StringComparison.OrdinalIgnoreCase))
            {
                response.Headers.Add(name);
                response.Headers.Add(values.ToString());
            }
        }
    }

    private void SendRest()
    {
        var response = new CallResponse { Id = _request.Id, HttpStatus = StatusCode, Body = UnsafeByteOperations.UnsafeWrap(_body.Rest) };
        response.Headers.Capacity = 2 * (Trailers.Count + Headers.Count);
        AddHeaders(response, Trailers);
        AddHeaders(response, Headers);
        _send(response);
    }

    /// <summary>As in Kestrel, a canceled write aborts the call.</summary>
    private async Task SendPieceAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        // A copy, because the piece stays queued after an abort has released the body's memory.
        var piece = new CallResponse { Id = _request.Id, Kind = ResponseKind.Piece, Body = ByteString.CopyFrom(bytes.Span) };
        using var canceling = cancellation.Register(Abort);
        await _send(piece).WaitAsync(_aborted.Token);
        _aborted.Token.ThrowIfCancellationRequested();
    }
}
