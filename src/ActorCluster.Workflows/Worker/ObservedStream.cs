using Grpc.Core;

namespace ActorCluster.Workflows.Worker;

/// <summary>Shows each message of a call's stream to an interceptor, which may change it, before the SDK reads it.</summary>
internal sealed class ObservedStream<T>(IAsyncStreamReader<T> stream, Action<T> observe) : IAsyncStreamReader<T>
{
    public T Current => stream.Current;

    public static AsyncServerStreamingCall<T> Around(AsyncServerStreamingCall<T> call, Action<T> observe) =>
        new(new ObservedStream<T>(call.ResponseStream, observe), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        if (!await stream.MoveNext(cancellationToken).ConfigureAwait(false))
        {
            return false;
        }

        observe(stream.Current);
        return true;
    }
}
