using System.Diagnostics;
using ActorCluster.Client.Wire;
using ActorCluster.Http;
using ActorCluster.Routing;
using ActorCluster.Telemetry;
using Akka.Event;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace ActorCluster.Grpc;

/// <summary>Turns the failures of the <see cref="GrpcServices"/> into etcd's codes and texts, and measures their short calls.</summary>
internal sealed class CallOutcomes : Interceptor
{
    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        var (began, status) = (Stopwatch.GetTimestamp(), GrpcStatusCode.Ok);
        var http = context.GetHttpContext();
        using var span = RequestSpans.BeginGrpc(http.Request.Headers, context.Method);
        try
        {
            return await continuation(request, context);
        }
        catch (Exception cause)
        {
            var explained = Explain(cause, context);
            status = (GrpcStatusCode)explained.StatusCode;
            throw explained;
        }
        finally
        {
            var outcome = GrpcErrors.OutcomeOf(status);
            RequestSpans.EndGrpc(span, outcome, (int)status);

            // A wait takes as long as another client holds a lock or writes nothing, or as a workflow runs.
            if (http.Features.Get<AskedWait>() is null)
            {
                RequestTarget.Of(http).Served.Metrics.Grpc[outcome].Record(Stopwatch.GetElapsedTime(began));
            }
        }
    }

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation) =>
        StreamAsync(() => continuation(request, responseStream, context), context);

    public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation) =>
        StreamAsync(() => continuation(requestStream, responseStream, context), context);

    private static async Task StreamAsync(Func<Task> call, ServerCallContext context)
    {
        try
        {
            await call();
        }
        catch (Exception cause)
        {
            throw Explain(cause, context);
        }
    }

    private static RpcException Explain(Exception cause, ServerCallContext context)
    {
        if (cause is RpcException explained)
        {
            return explained;
        }

        var isCanceled = cause is IOException or OperationCanceledException || context.CancellationToken.IsCancellationRequested;
        var refusal = GrpcErrors.OfExpected(cause, context.GetHttpContext().Features.Get<GrpcRoute>()!) ?? (isCanceled
            ? new GrpcException(GrpcStatusCode.Cancelled, cause.Message)
            : new GrpcException(GrpcStatusCode.Internal, $"the node has failed to answer, and its log says where: {cause.Message}"));
        if (refusal.Code == GrpcStatusCode.Internal)
        {
            RequestTarget.Of(context.GetHttpContext()).Served.Log.Error(cause, "{0} failed", context.Method);
        }

        Metadata trailers = refusal.Detail is { } detail ? [new(GrpcException.DetailHeader, GrpcEndpoint.Escaped(detail))] : [];
        trailers.Add(FailureCodes.Header, refusal.ErrorCode);
        return new RpcException(new Status((StatusCode)refusal.Code, refusal.Message), trailers);
    }
}
