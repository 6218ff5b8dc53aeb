using System.Text.Encodings.Web;
using System.Text.Json;
using ActorCluster.Client.Wire;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Grpc;

/// <summary>
/// etcd's JSON gateway: a POST under /v3 is a gRPC call with its messages in protobuf's JSON form. A stream is one line for each message.
/// </summary>
internal static class JsonGateway
{
    /// <summary>HTTP's status for each of gRPC's, by its number.</summary>
    private static readonly int[] Statuses = [200, 499, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500, 401];

    /// <summary>Leaves the '+' of base64 as it is.</summary>
    private static readonly JsonSerializerOptions Json = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static Task AnswerAsync(HttpContext context, RequestDelegate next) =>
        context.Request.Path.Value is ['/', 'v', '3', ..] path && path.Split('/', 3) is [_, "v3" or "v3beta" or "v3alpha", var rest]
        && GatewayRoutes.All.TryGetValue(rest, out var route)
            ? AnswerAsync(context, route, next)
            : next(context);

    private static async Task AnswerAsync(HttpContext context, GatewayRoute route, RequestDelegate next)
    {
        context.Response.ContentType = "application/json";
        if (!HttpMethods.IsPost(context.Request.Method))
        {
            await FailAsync(context, new GrpcException(GrpcStatusCode.Unimplemented, "Method Not Allowed: send a POST"));
            return;
        }

        // Base64 makes a value a third longer.
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            limit.MaxRequestBodySize += limit.MaxRequestBodySize / 3;
        }

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        var call = new InnerGrpcCall(context, route.Method, ended.Token);
        var (serving, sending) = (call.RunAsync(next), SendRequestsAsync(context, route, call, ended));
        var answering = WriteResponsesAsync(context, route, call);
        await Task.WhenAny(answering);
        await ended.CancelAsync();
        try
        {
            // Of several failures the first one in this order is the cause.
            await Task.WhenAny(Task.WhenAll(sending, serving));
            await (sending.IsFaulted ? sending : Task.WhenAll(serving, answering));
        }
        catch (GrpcException failure)
        {
            await FailAsync(context, failure);
        }
    }

    private static async Task SendRequestsAsync(HttpContext context, GatewayRoute route, InnerGrpcCall call, CancellationTokenSource ended)
    {
        try
        {
            var values = JsonSerializer.DeserializeAsyncEnumerable<JsonElement>(
                context.Request.Body, topLevelValues: true, cancellationToken: ended.Token);
            var isEmpty = true;
            await foreach (var json in values)
            {
                isEmpty = false;
                await call.SendAsync(GatewayRequests.Parse(json, route.Request));
                if (!route.TakesMany)
                {
                    break;
                }
            }

            if (isEmpty && !route.TakesMany)
            {
                await call.SendAsync(route.Request.Parser.ParseJson("{}"));
            }

            call.EndRequests();
        }
        catch (Exception cause) when (cause is JsonException or IOException or InvalidOperationException)
        {
            await ended.CancelAsync();
            throw new GrpcException(
                GrpcStatusCode.InvalidArgument,
                cause is BadHttpRequestException { StatusCode: StatusCodes.Status413PayloadTooLarge }
                    ? "etcdserver: request is too large"
                    : $"the body is no {route.Request.Name} in JSON, with keys and values in base64: {cause.Message}");
        }
    }

    private static async Task WriteResponsesAsync(HttpContext context, GatewayRoute route, InnerGrpcCall call)
    {
        var formatter = new JsonFormatter(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));
        while (await call.ReceiveAsync(route.Response.Parser) is { } response)
        {
            // Without spaces, as etcd writes it: scripts search the text.
            var json = JsonSerializer.Serialize(JsonElement.Parse(formatter.Format(response)), Json);
            await context.Response.WriteAsync(route.GivesMany ? $"{{\"result\":{json}}}\n" : json, context.RequestAborted);
        }
    }

    private static Task FailAsync(HttpContext context, GrpcException failure)
    {
        var (code, message) = ((int)failure.Code, failure.Message);
        if (context.Response.HasStarted)
        {
            var error = new { code, grpc_code = code, http_code = Statuses[code], message };
            return context.Response.WriteAsync(JsonSerializer.Serialize(new { error }, Json) + "\n");
        }

        context.Response.StatusCode = Statuses[code];
        return context.Response.WriteAsync(JsonSerializer.Serialize(new { error = message, code, message }, Json));
    }
}
