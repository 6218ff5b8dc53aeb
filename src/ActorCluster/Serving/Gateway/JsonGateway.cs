using System.Text;
using ActorCluster.Client.Wire;
using ActorCluster.Grpc;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Gateway;

/// <summary>
/// etcd's JSON gateway: a POST under /v3 is a gRPC call with its messages in protobuf's JSON form. A stream is one line for each message.
/// </summary>
internal static class JsonGateway
{
    /// <summary>The path after the version; null if the request is not for the gateway.</summary>
    public static string? PathOf(HttpRequest request) =>
        request.Path.Value is ['/', 'v', '3', ..] path && path.Split('/', 3) is [_, "v3" or "v3beta" or "v3alpha", var rest] ? rest : null;

    public static async Task AnswerAsync(HttpContext context, GrpcRoute route, Uploads uploads, RequestDelegate next)
    {
        context.Response.ContentType = "application/json";
        try
        {
            if (context.Request.ContentLength > MemoryBudget.SmallBytes && uploads.Check(context) is { } refusal)
            {
                await uploads.DelayRefusalAsync(context);
                throw GrpcErrors.Of(refusal);
            }

            var call = new GatewayCall(context, route, next);
            if (route.GivesMany)
            {
                context.Response.Headers["X-Accel-Buffering"] = "no";
            }

            await (HttpMethods.IsPost(context.Request.Method)
                ? call.RunAsync(context.Request.Body, WriteAsync, context.RequestAborted)
                : GatewaySocket.AnswerAsync(context, call));

            Task WriteAsync(string json) =>
                route.GivesMany
                    ? WriteLineAsync(context.Response, json, context.RequestAborted)
                    : context.Response.WriteAsync(json, context.RequestAborted);
        }
        catch (GrpcException failure)
        {
            await FailAsync(context.Response, failure);
        }
    }

    /// <summary>Clients such as etcd3gw parse each HTTP chunk by itself. Bytes leave as one chunk; a string is cut every 4 KiB.</summary>
    private static Task WriteLineAsync(HttpResponse response, string json, CancellationToken cancellationToken)
    {
        var line = new byte[Encoding.UTF8.GetByteCount(json) + 1];
        line[Encoding.UTF8.GetBytes(json, line)] = (byte)'\n';
        return response.Body.WriteAsync(line, cancellationToken).AsTask();
    }

    public static Task FailAsync(HttpResponse response, GrpcException failure)
    {
        if (response.HasStarted)
        {
            return WriteLineAsync(response, GatewayResponses.OfBrokenStream(failure), CancellationToken.None);
        }

        if (failure.Detail is { Length: > 0 } detail)
        {
            response.Headers[GrpcException.DetailHeader] = GrpcEndpoint.Escaped(detail);
        }

        response.ContentType = "application/json";
        response.StatusCode = GatewayResponses.StatusOf(failure);
        return response.WriteAsync(GatewayResponses.OfRefusal(failure));
    }
}
