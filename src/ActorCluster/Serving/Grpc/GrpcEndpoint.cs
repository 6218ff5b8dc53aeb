using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using ActorCluster.Client.Wire;
using ActorCluster.Telemetry;
using Akka.Event;
using Google.Protobuf;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Grpc;

/// <summary>A unary method: the request's protobuf bytes in, the response out. The bytes are only good until the first await.</summary>
internal delegate ValueTask<IMessage> GrpcMethod(ReadOnlySequence<byte> request, CancellationToken cancellation);

/// <summary>A unary method that reads: its level is in the request's metadata, its proof goes into the response's.</summary>
/// <returns>Null if it has written the response itself.</returns>
internal delegate ValueTask<IMessage?> GrpcRead(ReadOnlySequence<byte> request, HttpContext context);

/// <summary>Serves unary gRPC methods on HTTP/2 (grpc/grpc, PROTOCOL-HTTP2.md); what is not served is answered UNIMPLEMENTED.</summary>
/// <param name="methods">The methods by path, for example "/etcdserverpb.KV/Put".</param>
/// <param name="reads">Those that read.</param>
/// <param name="maxRequestBytes">The largest request that is taken.</param>
/// <param name="uploads">Gives large requests room.</param>
/// <param name="answers">Refuses answers that are too large.</param>
/// <param name="log">Told of mistakes of the node.</param>
/// <param name="durations">Told how long each call took.</param>
internal sealed class GrpcEndpoint(
    IReadOnlyDictionary<string, GrpcMethod> methods,
    IReadOnlyDictionary<string, GrpcRead> reads,
    int maxRequestBytes,
    Uploads uploads,
    AnswerLimit answers,
    ILoggingAdapter log,
    RequestDurations durations)
{
    private static readonly string[] Trailers = ["grpc-status", "grpc-message"];

    /// <summary>The request is gRPC, and for none of the <see cref="GrpcServices"/>: this endpoint must answer it.</summary>
    public static bool Takes(HttpRequest request) => IsGrpc(request) && !GrpcServices.Has(request.Path);

    public static bool IsGrpc(HttpRequest request) => request.ContentType?.StartsWith("application/grpc", StringComparison.Ordinal) == true;

    /// <summary>Answers one call.</summary>
    public async Task AnswerAsync(HttpContext context)
    {
        context.Response.ContentType = "application/grpc";
        var began = Stopwatch.GetTimestamp();
        var outcome = RequestOutcome.Ok;
        Activity? span = null;
        try
        {
            var path = context.Request.Path.Value ?? "";
            GrpcMethod? method = null;
            if (!reads.TryGetValue(path, out var read) && !methods.TryGetValue(path, out method))
                throw new GrpcException(GrpcStatusCode.Unimplemented, $"{path} is not served");
            if (!context.Response.SupportsTrailers())
                throw new GrpcException(GrpcStatusCode.Unimplemented, "gRPC needs HTTP/2 all the way: in nginx, use grpc_pass");
            span = RequestSpans.BeginGrpc(context, path);
            var reader = context.Request.BodyReader;
            var (request, end) = await GrpcFrame.ReadAsync(reader, context, maxRequestBytes, uploads);
            var call = read is not null ? read(request, context) : (ValueTask<IMessage?>)method!(request, context.RequestAborted)!;
            reader.AdvanceTo(end);
            if (await call is { } response)
            {
                answers.Check(response, context);
                GrpcFrame.Write(context.Response.BodyWriter, response);
            }

            context.Response.AppendTrailer("grpc-status", "0");
            await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
        }
        catch (GrpcException e)
        {
            outcome = GrpcErrors.OutcomeOf(e.Code);
            Refuse(context, e);
        }
        catch (ReadUnavailableException e)
        {
            outcome = RequestOutcome.Failed;
            Refuse(context, GrpcErrors.OfRead(e));
        }
        catch (BadHttpRequestException e) when (e.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            outcome = RequestOutcome.Refused;
            Refuse(context, GrpcFrame.TooLarge(maxRequestBytes));
        }
        catch (InvalidProtocolBufferException e)
        {
            outcome = RequestOutcome.Refused;
            Refuse(context, GrpcStatusCode.InvalidArgument, $"{context.Request.Path}: the request is not valid protobuf: {e.Message}");
        }
        catch (OperationCanceledException e)
            when (context.RequestAborted.IsCancellationRequested || e.GetBaseException() is ConnectionAbortedException)
        {
            // The client has gone: nobody waits for an answer.
            outcome = RequestOutcome.Canceled;
        }
        catch (Exception e) when (!context.RequestAborted.IsCancellationRequested)
        {
            outcome = RequestOutcome.Failed;
            log.Error(e, "{0} failed", context.Request.Path);
            Refuse(context, GrpcStatusCode.Internal, $"the node has failed to answer, and its log says where: {e.GetType().Name}: {e.Message}");
        }

        durations[outcome].Record(Stopwatch.GetElapsedTime(began));
        if (span is not null)
        {
            RequestSpans.EndGrpc(span, outcome, StatusOf(context, outcome));
            span.Dispose();
        }
    }

    private static int StatusOf(HttpContext context, RequestOutcome outcome) =>
        outcome == RequestOutcome.Ok ? 0
        : int.TryParse(context.Response.Headers[Trailers[0]], out var refused) ? refused
        : (int)(outcome == RequestOutcome.Canceled ? GrpcStatusCode.Cancelled : GrpcStatusCode.Unknown);

    internal static void Refuse(HttpContext context, GrpcException refusal)
    {
        if (refusal.Detail is { Length: > 0 } detail && !context.Response.HasStarted) context.Response.Headers[GrpcException.DetailHeader] = Escaped(detail);
        Refuse(context, refusal.Code, refusal.Message);
    }

    // A call that ends before a message was written has its status in the leading headers ("trailers only").
    private static void Refuse(HttpContext context, GrpcStatusCode code, string message)
    {
        if (context.Response.HasStarted)
        {
            context.Abort();
            return;
        }

        context.Response.Headers[Trailers[0]] = ((int)code).ToString();
        context.Response.Headers[Trailers[1]] = Escaped(message);
    }

    /// <summary>As gRPC has it (PROTOCOL-HTTP2.md, Percent-Encoded): only what is no printable ASCII, and the percent sign itself. Clients compare what they decode.</summary>
    internal static string Escaped(string message)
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
}
