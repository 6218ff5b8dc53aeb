using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Grpc;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Gateway;

/// <summary>One call of the JSON gateway: passes JSON requests to a gRPC method, and its responses back.</summary>
internal sealed class GatewayCall
{
    private readonly HttpContext _context;
    private readonly GrpcRoute _route;
    private readonly RequestDelegate _server;
    private readonly long _maxRequestBytes;

    public GatewayCall(HttpContext context, GrpcRoute route, RequestDelegate server)
    {
        (_context, _route, _server) = (context, route, server);

        // Base64 makes a value a third longer. A stream may go on for days, so its limit holds for each request instead of the body.
        var limit = context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>();
        _maxRequestBytes = limit.MaxRequestBodySize!.Value * 4 / 3;
        if (!limit.IsReadOnly)
        {
            limit.MaxRequestBodySize = route.TakesMany ? null : _maxRequestBytes;
        }
    }

    /// <summary>Whether the method answers with a stream.</summary>
    public bool GivesMany => _route.GivesMany;

    /// <exception cref="GrpcException">A request is malformed, or the method has failed.</exception>
    public async Task RunAsync(Stream requests, Func<string, Task> respond, CancellationToken aborted)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        var call = new InnerGrpcCall(_context, _route.Path, ended.Token);
        var (serving, sending) = (call.RunAsync(_server), SendRequestsAsync(requests, call, ended));
        var answering = call.ReceiveAllAsync(_route.Response.Parser, response => respond(GatewayResponses.Of(response, _route)));
        await Task.WhenAny(answering);
        await ended.CancelAsync();
        call.EndResponses();

        // Of several failures the first one in this order is the cause.
        await Task.WhenAny(Task.WhenAll(sending, serving));
        await (sending.IsFaulted ? sending : Task.WhenAll(serving, answering));
    }

    private async Task SendRequestsAsync(Stream requests, InnerGrpcCall call, CancellationTokenSource ended)
    {
        try
        {
            await using var body = new GatewayBody(requests, _maxRequestBytes);
            await foreach (var json in body.ReadValuesAsync(ended.Token))
            {
                await call.SendAsync(GatewayRequests.Parse(json, _route.Request));
                if (!_route.TakesMany)
                {
                    return;
                }
            }

            if (!_route.TakesMany)
            {
                await call.SendAsync(_route.Request.Parser.ParseJson("{}"));
            }
        }
        catch (Exception cause) when (cause is JsonException or IOException or InvalidOperationException)
        {
            await ended.CancelAsync();
            throw new GrpcException(
                GrpcStatusCode.InvalidArgument,
                cause is BadHttpRequestException { StatusCode: StatusCodes.Status413PayloadTooLarge }
                    ? GrpcException.TooLargeText
                    : $"the body is no {_route.Request.Name} in JSON, with keys and values in base64: {cause.Message}");
        }
        finally
        {
            // Grpc.AspNetCore waits for a request until the body ends, even when the call is canceled.
            call.EndRequests();
        }
    }
}
