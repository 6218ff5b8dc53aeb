using Grpc.Core;
using Grpc.Core.Interceptors;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>Amends the actions of a turn. It comes before the application's interceptors, which may replace their payloads.</summary>
internal sealed class ActionInterceptor : Interceptor
{
    public static void PutFirst(IList<Interceptor> interceptors)
    {
        if (!interceptors.OfType<ActionInterceptor>().Any())
        {
            interceptors.Insert(0, new ActionInterceptor());
        }
    }

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        if (request is P.OrchestratorResponse response)
        {
            LastCommit.ReplaceEvent(response);
            ScopeTags.AddTo(response);
        }

        return continuation(request, context);
    }
}
