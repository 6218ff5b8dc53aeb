using System.Diagnostics;
using System.Globalization;
using System.Text;
using ActorCluster.Client.Wire;
using ActorCluster.Routing;
using ActorCluster.Settings;
using ActorCluster.Telemetry;
using Akka.Event;
using Google.Protobuf;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Failure = ActorCluster.Machine.Wire.Failure;

namespace ActorCluster.Grpc;

/// <summary>A unary method.</summary>
/// <returns>
/// Null if it has written the response to HTTP itself. A <see cref="Failure"/> refuses the call without the cost of an exception.
/// </returns>
internal delegate ValueTask<IMessage?> GrpcMethod(UnaryRequest request, UnaryCall call);

/// <summary>Serves the direct gRPC methods on HTTP/2 (grpc/grpc, PROTOCOL-HTTP2.md), and answers unknown ones UNIMPLEMENTED.</summary>
internal sealed class GrpcEndpoint(NodeSettings settings, RequestDurations durations, ILoggingAdapter log)
{
    private const string MediaType = "application/grpc";

    private readonly AnswerLimit _answers = new(settings.Memory.JsonBytes);

    public static bool IsGrpc(HttpRequest request) =>
        request.ContentType?.StartsWith(MediaType, StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>A call that ends before a message was written has its status in the leading headers ("trailers only").</summary>
    public static void Refuse(HttpContext context, GrpcException refusal)
    {
        var response = context.Response;
        if (response.HasStarted)
        {
            context.Abort();
            return;
        }

        response.ContentType = MediaType;
        response.Headers.GrpcStatus = ((int)refusal.Code).ToString(CultureInfo.InvariantCulture);
        response.Headers.GrpcMessage = Escaped(refusal.Message);
        response.Headers[FailureCodes.Header] = refusal.ErrorCode;
        if (refusal.Detail is { Length: > 0 } detail)
        {
            response.Headers[GrpcException.DetailHeader] = Escaped(detail);
        }

        if (refusal.Condition is { Length: > 0 } condition)
        {
            response.Headers[Client.Values.FailedCondition.Header] = condition;
        }
    }

    public async Task AnswerAsync(HttpContext context, GrpcRoute route, RequestTarget target)
    {
        context.Response.ContentType = MediaType;
        var began = Stopwatch.GetTimestamp();
        var status = GrpcStatusCode.Ok;
        Activity? span = null;
        var call = UnaryCall.Over(context, target);
        try
        {
            var method = MethodOf(context, route, target);
            span = RequestSpans.BeginGrpc(call.Headers, route.Path);
            var maxBytes = RaiseLimit(context, route) ?? target.Served.MaxBodyBytes;
            var reader = context.Request.BodyReader;
            var (request, end) = await GrpcFrame.ReadAsync(reader, context, maxBytes, UploadsOf(route, target));
            var answering = method(new(request), call);
            reader.AdvanceTo(end);
            status = Respond(context, await answering);

            // A small response leaves with its trailers, in one write, when this returns.
            var isSmall = context.Response.BodyWriter is { CanGetUnflushedBytes: true, UnflushedBytes: < BatchedWriter.MaxUnflushedBytes };
            if (status == GrpcStatusCode.Ok && !isSmall)
            {
                await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
            }
        }
        catch (Exception cause)
        {
            var refusal = Explain(cause, route, call);
            status = refusal?.Code ?? GrpcStatusCode.Cancelled;
            if (refusal is not null)
            {
                Refuse(context, refusal);
            }
        }

        Measure(route, call, status, began, span);
    }

    /// <summary>Answers the node's own host, which passes objects.</summary>
    /// <exception cref="GrpcException">The call has failed.</exception>
    public async Task<IMessage> AnswerAsync(IMessage request, GrpcRoute route, UnaryCall call)
    {
        var began = Stopwatch.GetTimestamp();
        var span = RequestSpans.BeginGrpc(call.Headers, route.Path);
        GrpcException refusal;
        try
        {
            call.RequestAborted.ThrowIfCancellationRequested();
            var response = (await call.Target.Served.HandlerOf(route)!(new(request), call))!;
            if (response is not Failure failure)
            {
                _answers.Check(response, context: null);
                Measure(route, call, GrpcStatusCode.Ok, began, span);
                return response;
            }

            refusal = GrpcErrors.Of(failure);
        }
        catch (Exception cause)
        {
            refusal = Explain(cause, route, call) ?? new(GrpcStatusCode.Cancelled, cause.Message);
        }

        Measure(route, call, refusal.Code, began, span);
        throw refusal;
    }

    /// <summary>Escapes the percent sign and all but printable ASCII (PROTOCOL-HTTP2.md). Clients compare what they decode.</summary>
    public static string Escaped(string message)
    {
        var escaped = new StringBuilder(message.Length);
        foreach (var octet in Encoding.UTF8.GetBytes(message))
        {
            if (octet is >= 0x20 and <= 0x7E and not (byte)'%')
            {
                escaped.Append((char)octet);
            }
            else
            {
                escaped.Append('%').Append(octet.ToString("X2", CultureInfo.InvariantCulture));
            }
        }

        return escaped.ToString();
    }

    private static GrpcMethod MethodOf(HttpContext context, GrpcRoute route, RequestTarget target)
    {
        var method = target.Served.HandlerOf(route)
            ?? throw new GrpcException(GrpcStatusCode.Unimplemented, $"{context.Request.Path.Value} is not served");
        return context.Response.SupportsTrailers()
            ? method
            : throw new GrpcException(GrpcStatusCode.Unimplemented, "gRPC needs HTTP/2 all the way: in nginx, use grpc_pass");
    }

    /// <summary>The methods with a limit of their own take workers' results.</summary>
    private static Uploads UploadsOf(GrpcRoute route, RequestTarget target) =>
        route.MaxBytes is null ? target.Served.Uploads : target.Served.Uploads.OfResults;

    /// <returns>The method's own limit for a request; null if it has none.</returns>
    private int? RaiseLimit(HttpContext context, GrpcRoute route)
    {
        var maxBytes = route.MaxBytes?.Invoke(settings);
        if (maxBytes is not null && context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } body)
        {
            body.MaxRequestBodySize = maxBytes + GrpcClient.FrameHeaderSize;
        }

        return maxBytes;
    }

    private GrpcStatusCode Respond(HttpContext context, IMessage? response)
    {
        if (response is Failure failure)
        {
            var refusal = GrpcErrors.Of(failure);
            Refuse(context, refusal);
            return refusal.Code;
        }

        if (response is not null)
        {
            _answers.Check(response, context);
            GrpcFrame.Write(context.Response.BodyWriter, response);
        }

        context.Response.AppendTrailer("grpc-status", "0");
        return GrpcStatusCode.Ok;
    }

    private void Measure(GrpcRoute route, UnaryCall call, GrpcStatusCode status, long began, Activity? span)
    {
        var outcome = GrpcErrors.OutcomeOf(status);
        if (!route.Access.MayWait && !call.IsWait)
        {
            durations[outcome].Record(Stopwatch.GetElapsedTime(began));
        }

        RequestSpans.EndGrpc(span, outcome, (int)status);
        span?.Dispose();
    }

    /// <returns>Null if the client has gone, and reads no status.</returns>
    private GrpcException? Explain(Exception cause, GrpcRoute route, UnaryCall call)
    {
        var refusal = cause is InvalidProtocolBufferException
            ? new(GrpcStatusCode.InvalidArgument, $"{route.Path}: the request is not valid protobuf: {cause.Message}")
            : GrpcErrors.OfExpected(cause, route);
        if (refusal is not null || call.RequestAborted.IsCancellationRequested || cause.GetBaseException() is ConnectionAbortedException)
        {
            return refusal;
        }

        log.Error(cause, "{0} failed", route.Path);
        var what = $"{cause.GetType().Name}: {cause.Message}";
        return new(GrpcStatusCode.Internal, $"the node has failed to answer, and its log says where: {what}");
    }
}
