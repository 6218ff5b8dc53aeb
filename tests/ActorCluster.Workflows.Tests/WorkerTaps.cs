using ActorCluster.Workflows.Transport;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.DurableTask.Worker.Grpc;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>Puts interceptors around a worker of <c>AddWorkflows</c>.</summary>
internal static class WorkerTaps
{
    /// <summary>Below all of the worker's own code, where the node would be.</summary>
    public static IServiceCollection AddBelowWorker(this IServiceCollection services, Interceptor tap) => services
        .AddKeyedSingleton(tap, (host, _) => new ClusterChannel(host))
        .AddSingleton(host => new ClusterChannel(host)
        {
            Invoker = host.GetRequiredKeyedService<ClusterChannel>(tap).Invoker.Intercept(tap),
        });

    /// <summary>An application's interceptor that shares no message and no string between its two sides.</summary>
    public static IServiceCollection CopyMessages(this IServiceCollection services) =>
        services.Configure<GrpcDurableTaskWorkerOptions>(options => options.Interceptors.Add(new Copier()));

    private static T CopyOf<T>(T message) => (T)((IMessage)message!).Descriptor.Parser.ParseFrom(((IMessage)message).ToByteArray());

    private sealed class Copier : Interceptor
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation) => continuation(CopyOf(request), context);

        public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncServerStreamingCallContinuation<TRequest, TResponse> continuation)
        {
            var call = continuation(CopyOf(request), context);
            var copies = new Copies<TResponse>(call.ResponseStream);
            return new(copies, call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);
        }
    }

    private sealed class Copies<T>(IAsyncStreamReader<T> stream) : IAsyncStreamReader<T>
    {
        public T Current { get; private set; } = default!;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            var hasNext = await stream.MoveNext(cancellationToken);
            Current = hasNext ? CopyOf(stream.Current) : default!;
            return hasNext;
        }
    }
}
