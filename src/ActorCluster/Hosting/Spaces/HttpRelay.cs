using System.Buffers;
using System.IO.Pipelines;
using System.Security.Cryptography.X509Certificates;
using ActorCluster.Core.Records;
using ActorCluster.Hosting.InProcess;
using ActorCluster.Routing;
using ActorCluster.Spaces.Transport;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Hosting.Spaces;

/// <summary>
/// Carries an HTTP request, which may be a gRPC stream in both directions, over a <see cref="RelayCall"/>.
/// <code>
/// request  := head body-bytes…
/// response := (status, headers) (0, body-bytes)… (1, trailers)
/// </code>
/// </summary>
internal static class HttpRelay
{
    private const int PieceBytes = 32 << 10;

    /// <summary>Has another node answer a client's request, and disposes of the call.</summary>
    public static async Task SendAsync(HttpContext context, RelayCall call, string path, X509Certificate2? certificate)
    {
        // The serving node applies the limit of the request's own route.
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            limit.MaxRequestBodySize = null;
        }

        var sending = Task.CompletedTask;
        try
        {
            await call.SendAsync(RelayedHead.Write(context, path, certificate));
            sending = SendBodyAsync(context.Request.BodyReader, call);
            await ReceiveResponseAsync(context.Response, call, context.RequestAborted);
        }
        finally
        {
            call.Dispose();
            if (!sending.IsCompleted)
            {
                context.Request.BodyReader.CancelPendingRead();
                await sending;
            }
        }
    }

    private static async Task SendBodyAsync(PipeReader body, RelayCall call)
    {
        try
        {
            for (var isLast = false; !isLast;)
            {
                var read = await body.ReadAsync();
                var piece = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, PieceBytes));
                var bytes = piece.ToArray();
                isLast = read.IsCompleted && bytes.Length == read.Buffer.Length;
                body.AdvanceTo(piece.End);
                if (read.IsCanceled)
                {
                    return;
                }

                await (bytes.Length > 0 ? call.SendAsync(bytes) : default);
            }

            call.End();
        }
        catch (Exception cause) when (cause is IOException or OperationCanceledException)
        {
            call.Abort(new($"the request has broken off: {cause.Message}"));
        }
    }

    private static async Task ReceiveResponseAsync(HttpResponse response, RelayCall call, CancellationToken aborted)
    {
        var head = new CompactReader(await call.RequireAsync(aborted));
        response.StatusCode = (int)head.Number();
        RelayedHead.ReadHeaders(ref head, (name, value) => response.Headers[name] = value);

        // gRPC's status without a message must be the response's only frame.
        var isStream = response.Headers.GrpcStatus.Count == 0;
        while (true)
        {
            await (isStream && !call.HasInput ? response.BodyWriter.FlushAsync(aborted) : default);
            var message = await call.RequireAsync(aborted);
            if (message.Span[0] == 0)
            {
                await response.BodyWriter.WriteAsync(message[1..], aborted);
                continue;
            }

            var trailers = new CompactReader(message[1..]);
            RelayedHead.ReadHeaders(ref trailers, (name, value) => response.AppendTrailer(name, value));
            await call.ReceiveAsync(aborted);
            return;
        }
    }

    /// <summary>Answers a request that another node has relayed.</summary>
    public static async Task ServeAsync(ClientPipeline pipeline, ServedReplica replica, RelayCall call)
    {
        var body = new Pipe(new(useSynchronizationContext: false));
        var request = new InProcessRequest(body.Reader) { MaxRequestBodySize = replica.MaxBodyBytes };
        var output = new ResponsePipe();
        var inner = RelayedHead.Read(await call.RequireAsync(), request, output);
        ReceiveBodyAsync(call, body.Writer, request).Observe("the receiving of a relayed body");
        var answering = inner.AnswerAsync(() => pipeline, new(replica, CancellationToken.None), call.Aborted);
        try
        {
            using var response = await output.Response ?? throw new IOException($"{replica.View.Name} has aborted the request");
            var head = new RecordWriter();
            head.Number((int)response.StatusCode);
            await call.SendAsync(RelayedHead.WriteHeaders(head, inner.Headers));
            await SendResponseBodyAsync(await response.Content.ReadAsStreamAsync(), call);
            var end = new RecordWriter();
            end.Octet(1);
            await call.SendAsync(RelayedHead.WriteHeaders(end, inner.Trailers));
        }
        finally
        {
            inner.Abort();
            body.Writer.CancelPendingFlush();
            await answering;
        }
    }

    private static async Task SendResponseBodyAsync(Stream body, RelayCall call)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(PieceBytes);
        try
        {
            buffer[0] = 0;
            while (await body.ReadAsync(buffer.AsMemory(1)) is > 0 and var count)
            {
                await call.SendAsync(buffer[..(count + 1)]);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>The pipe holds this back until the route reads, and by then the route has set its limit.</summary>
    private static async Task ReceiveBodyAsync(RelayCall call, PipeWriter body, InProcessRequest request)
    {
        try
        {
            for (var total = 0L; await call.ReceiveAsync() is { } piece;)
            {
                total += piece.Length;
                if (total > request.MaxRequestBodySize)
                {
                    throw new BadHttpRequestException("the body is too large", StatusCodes.Status413PayloadTooLarge);
                }

                if (await body.WriteAsync(piece) is { IsCanceled: true } or { IsCompleted: true })
                {
                    throw new IOException("the request has been answered");
                }
            }

            await body.CompleteAsync();
        }
        catch (IOException cause)
        {
            await body.CompleteAsync(cause is RelayException ? new OperationCanceledException(cause.Message, cause) : cause);
        }
    }
}
