using System.IO.Pipelines;
using System.Net.WebSockets;
using System.Text;
using ActorCluster.Client.Wire;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebSockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.Net.Http.Headers;

namespace ActorCluster.Gateway;

/// <summary>A call of the JSON gateway over a WebSocket, with one message for each response.</summary>
internal static class GatewaySocket
{
    /// <summary>Browsers cannot set headers. They offer this protocol, and their token as a second one.</summary>
    private const string TokenProtocol = "Bearer";

    private static readonly TimeSpan ClosesWithin = TimeSpan.FromSeconds(5);

    /// <remarks>The middleware runs only here: in the server's pipeline it would cost every gRPC call an allocation.</remarks>
    /// <exception cref="GrpcException">The request asks for no WebSocket.</exception>
    public static Task AnswerAsync(HttpContext context, GatewayCall call) =>
        new WebSocketMiddleware(_ => ServeAsync(context, call), Options.Create(new WebSocketOptions()), NullLoggerFactory.Instance)
            .Invoke(context);

    /// <summary>Moves a browser's token to the usual header. This precedes the choice of the space, which depends on the user.</summary>
    public static void AdoptToken(HttpRequest request)
    {
        if (OfferedToken(request) is { } token)
        {
            request.Headers.Authorization = token;
        }
    }

    private static string? OfferedToken(HttpRequest request) =>
        request.Headers.GetCommaSeparatedValues(HeaderNames.SecWebSocketProtocol) is [TokenProtocol, var token] ? token : null;

    private static async Task ServeAsync(HttpContext context, GatewayCall call)
    {
        using var socket = await AcceptAsync(context);
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        var requests = new Pipe();
        var receiving = ReceiveAsync(socket, requests.Writer, closed);
        try
        {
            await call.RunAsync(requests.Reader.AsStream(), SendAsync, closed.Token);
        }
        catch (Exception e) when (closed.IsCancellationRequested && e is GrpcException or OperationCanceledException)
        {
            // The client has ended the call, and only waits for the socket to close.
        }
        catch (GrpcException failure)
        {
            await SendAsync(call.GivesMany ? GatewayResponses.OfBrokenStream(failure) : GatewayResponses.OfRefusal(failure));
        }
        finally
        {
            await requests.Reader.CompleteAsync();
            closed.CancelAfter(ClosesWithin);

            // Both fail if the connection is lost, and then no client is left to tell.
            await Task.WhenAll(receiving, socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, context.RequestAborted))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Task SendAsync(string json) =>
            socket.SendAsync(Encoding.UTF8.GetBytes(json), WebSocketMessageType.Text, endOfMessage: true, context.RequestAborted);
    }

    private static Task<WebSocket> AcceptAsync(HttpContext context)
    {
        if (!context.WebSockets.IsWebSocketRequest)
        {
            throw new GrpcException(GrpcStatusCode.Unimplemented, "Method Not Allowed: send a POST");
        }

        return context.WebSockets.AcceptWebSocketAsync(OfferedToken(context.Request) is null ? null : TokenProtocol);
    }

    /// <summary>Reads until the client closes, also after the call: canceling a read would cut off the last answer.</summary>
    private static async Task ReceiveAsync(WebSocket socket, PipeWriter requests, CancellationTokenSource closed)
    {
        var buffer = new byte[16 << 10].AsMemory();
        try
        {
            var isWanted = true;
            while (await socket.ReceiveAsync(buffer, closed.Token) is { MessageType: not WebSocketMessageType.Close } part)
            {
                isWanted = isWanted && !(await requests.WriteAsync(buffer[..part.Count], closed.Token)).IsCompleted;
            }
        }
        finally
        {
            await closed.CancelAsync();
        }
    }
}
