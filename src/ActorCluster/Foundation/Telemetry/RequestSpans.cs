using System.Diagnostics;
using ActorCluster.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ActorCluster.Telemetry;

/// <summary>The spans of requests that name a trace, with the attributes of OpenTelemetry's semantic conventions.</summary>
internal static class RequestSpans
{
    /// <summary>Enters the trace that an HTTP request names, if it names one, and begins the request's span.</summary>
    /// <returns>Null where nobody listens, or the web server has made such a span already.</returns>
    public static Activity? BeginHttp(HttpContext context)
    {
        if (TraceOf(context.Request.Headers) is not { } given || Activity.Current is { } made && Traces.IsSpan(made))
        {
            return null;
        }

        Traces.Enter(given);
        if (!Traces.Source.HasListeners())
        {
            return null;
        }

        var request = context.Request;
        var route = (context.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText;
        return Traces.Begin(given, ActivityKind.Server, route is null ? request.Method : $"{request.Method} {route}")
            ?.SetTag("http.request.method", request.Method)
            .SetTag("http.route", route)
            .SetTag("url.path", request.Path.Value)
            .SetTag("url.scheme", request.Scheme);
    }

    /// <summary>Says how an HTTP request was answered.</summary>
    public static void EndHttp(Activity? span, HttpContext context)
    {
        if (span is null)
        {
            return;
        }

        var status = context.Response.StatusCode;
        span.SetTag("http.response.status_code", status);
        if (context.RequestAborted.IsCancellationRequested && !context.Response.HasStarted)
        {
            span.Fail("canceled", "the client went away");
        }
        else if (status >= StatusCodes.Status500InternalServerError)
        {
            span.Fail($"{status}");
        }
    }

    /// <summary>Begins the span of a gRPC call whose metadata name a trace.</summary>
    /// <param name="headers">The call's metadata.</param>
    /// <param name="path">Its method, such as <c>/etcdserverpb.KV/Put</c>.</param>
    /// <returns>Null where nobody listens, or there is no trace.</returns>
    public static Activity? BeginGrpc(IHeaderDictionary headers, string path)
    {
        if (!Traces.Source.HasListeners() || TraceOf(headers) is not { } given)
        {
            return null;
        }

        var slash = path.LastIndexOf('/');
        return Traces.Begin(given, ActivityKind.Server, path[1..])
            ?.SetTag("rpc.system", "grpc")
            .SetTag("rpc.service", path[1..slash])
            .SetTag("rpc.method", path[(slash + 1)..]);
    }

    /// <summary>Enters a gRPC call's trace also if it has no span, for a method that stores the trace.</summary>
    public static void Continue(IHeaderDictionary headers)
    {
        if (Traces.Current is null && TraceOf(headers) is { } given)
        {
            Traces.Enter(given);
        }
    }

    /// <summary>Says how a gRPC call was answered.</summary>
    /// <param name="span">Its span; null where there is none.</param>
    /// <param name="outcome">How it ended.</param>
    /// <param name="status">The number of its status.</param>
    public static void EndGrpc(Activity? span, RequestOutcome outcome, int status)
    {
        span?.SetTag("rpc.grpc.status_code", status);
        if (outcome is RequestOutcome.Failed or RequestOutcome.Canceled)
        {
            span.Fail($"{status}");
        }
    }

    private static TraceContext? TraceOf(IHeaderDictionary headers) =>
        headers.TraceParent is { Count: 1 } parent ? TraceContext.Parse(parent[0], headers.TraceState.ToString()) : null;
}
