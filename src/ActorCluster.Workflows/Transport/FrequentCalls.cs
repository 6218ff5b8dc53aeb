using System.Collections.Concurrent;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Workers;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Transport;

/// <summary>
/// Makes the calls that every workflow needs as ordinary calls of the cluster's client, which batches concurrent ones. They fail as they
/// would in the gRPC channel. All other calls go on to that channel, as do those with headers, credentials or a deadline.
/// </summary>
/// <param name="failover">Repeats the calls.</param>
/// <param name="closed">Canceled when the channel is disposed of.</param>
internal sealed class FrequentCalls(Failover failover, CancellationToken closed) : Interceptor
{
    private static readonly ConcurrentDictionary<IMethod, SdkMethod> Methods = [];

    /// <summary>A call whose caller only awaits the response, as the SDK does.</summary>
    public static AsyncUnaryCall<T> CallOf<T>(Task<T> response) =>
        new(response, static _ => Task.FromResult(Metadata.Empty), _ => Status.DefaultSuccess, _ => Metadata.Empty, _ => { }, response);

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        var isPlain = context.Options is { Headers: null or { Count: 0 }, Credentials: null, Deadline: null };
        return isPlain && request is IMessage message && Begin(context.Method, message, context.Options.CancellationToken) is { } response
            ? CallOf((Task<TResponse>)response)
            : continuation(request, context);
    }

    private Task? Begin(IMethod method, IMessage request, CancellationToken cancellation) => request switch
    {
        Completions => CallAsync(method, request, CompletionStatuses.Parser, cancellation),
        P.OrchestratorResponse or P.ActivityResponse or P.EntityBatchResult =>
            CallAsync(method, request, P.CompleteTaskResponse.Parser, cancellation),
        P.CreateInstanceRequest => CallAsync(method, request, P.CreateInstanceResponse.Parser, cancellation),
        P.GetInstanceRequest => CallAsync(method, request, P.GetInstanceResponse.Parser, cancellation),
        P.RaiseEventRequest => CallAsync(method, request, P.RaiseEventResponse.Parser, cancellation),
        _ => null,
    };

    private async Task<T> CallAsync<T>(IMethod called, IMessage request, MessageParser<T> parser, CancellationToken cancellation)
        where T : IMessage<T>
    {
        var method = Methods.GetOrAdd(called, static each => new(each.FullName));
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, closed);
        try
        {
            either.Token.ThrowIfCancellationRequested();
            return await failover.RunAsync(method, AttemptAsync, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException cause)
        {
            throw new RpcException(new Status(StatusCode.Cancelled, "the call was canceled", cause));
        }
        catch (InvalidOperationException cause)
        {
            // The client was disposed of, or the caller needs the scope of a space.
            throw new RpcException(new Status(StatusCode.Internal, cause.Message, cause));
        }

        async Task<T> AttemptAsync(NodeCalls node, CancellationToken attempt)
        {
            try
            {
                return await node.CallAsync(method.Path, request, parser, level: null, attempt).ConfigureAwait(false);
            }
            catch (CallFailedException failure) when (failure.GrpcStatus is { } status && Failover.IsFinal(status))
            {
                Metadata trailers = [new(FailureCodes.Header, status.ErrorCode)];
                if (status.Detail is { } detail)
                {
                    trailers.Add(GrpcException.DetailHeader, detail);
                }

                throw new RpcException(new Status((StatusCode)status.Code, status.Message), trailers);
            }
        }
    }
}
