using System.Diagnostics;
using ActorCluster.Client.Wire;
using ActorCluster.Telemetry;
using Akka.Event;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Failure = ActorCluster.Machine.Wire.Failure;

namespace ActorCluster.Grpc;

/// <summary>Turns the failures of the <see cref="GrpcServices"/> into etcd's codes and texts, and measures their short calls.</summary>
internal sealed class CallOutcomes(Replica replica) : Interceptor
{
    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        var (began, status) = (Stopwatch.GetTimestamp(), GrpcStatusCode.Ok);
        using var span = RequestSpans.BeginGrpc(context.GetHttpContext(), context.Method);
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
            var outcome = status switch
            {
                GrpcStatusCode.Ok => RequestOutcome.Ok,
                GrpcStatusCode.Cancelled => RequestOutcome.Canceled,
                _ => GrpcErrors.OutcomeOf(status),
            };
            RequestSpans.EndGrpc(span, outcome, (int)status);

            // These take as long as another client holds the lock or writes nothing, or as a workflow runs.
            if (request is not (Wire.LockRequest or Wire.CampaignRequest or ActorStores.Wire.PageRequest { Waits: true })
                && request is not Client.Wire.Topics.ReceiveRequest { WaitMs: > 0 }
                && !context.Method.StartsWith($"{DurableTask.ResponseEndpoint.Service}WaitFor", StringComparison.Ordinal))
            {
                replica.Metrics.Grpc[outcome].Record(Stopwatch.GetElapsedTime(began));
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

    private async Task StreamAsync(Func<Task> call, ServerCallContext context)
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

    private RpcException Explain(Exception cause, ServerCallContext context)
    {
        if (cause is RpcException explained)
        {
            return explained;
        }

        var refusal = cause switch
        {
            GrpcException known => known,
            CommandFailedException failed => GrpcErrors.Of(new Failure { Code = failed.Code, Message = failed.Message }),
            ReadUnavailableException unavailable => GrpcErrors.OfRead(unavailable),
            InvalidProtocolBufferException => new(GrpcStatusCode.InvalidArgument, $"the request is not valid protobuf: {cause.Message}"),
            _ when cause is IOException or OperationCanceledException || context.CancellationToken.IsCancellationRequested =>
                new(GrpcStatusCode.Cancelled, cause.Message),
            _ => new(GrpcStatusCode.Internal, $"the node has failed to answer, and its log says where: {cause.Message}"),
        };
        if (refusal.Code == GrpcStatusCode.Internal)
        {
            replica.System.Log.Error(cause, "{0} failed", context.Method);
        }

        Metadata trailers = refusal.Detail is { } detail ? [new(GrpcException.DetailHeader, GrpcEndpoint.Escaped(detail))] : [];
        return new RpcException(new Status((StatusCode)refusal.Code, refusal.Message), trailers);
    }
}
