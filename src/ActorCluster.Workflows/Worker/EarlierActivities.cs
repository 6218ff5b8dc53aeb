using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Transport;
using Grpc.Core;
using Grpc.Core.Interceptors;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>
/// Exempts the activities of instances that began with earlier defaults from the <see cref="AppendGuard"/>. As with an
/// <see cref="ActivityCause"/>, only the converter of the input runs in an activity's flow, so a mark travels in front of that input.
/// </summary>
internal sealed class EarlierActivities : Interceptor
{
    /// <summary>A line of its own. It is random, so that no value of the application begins with it.</summary>
    private static readonly string Mark = $"{Guid.NewGuid():N}\n";

    /// <summary>It must be the last interceptor that sees an item, so that the others get the input as it is.</summary>
    public static void PutFirst(IList<Interceptor> interceptors, ClusterChannel channel)
    {
        if (channel.Calls is { } calls && AppendGuard.Of(calls).IsOn && !interceptors.OfType<EarlierActivities>().Any())
        {
            interceptors.Insert(0, new EarlierActivities());
        }
    }

    /// <summary>Exempts the caller's flow if a text has the mark. Returns the text without it.</summary>
    public static string? TakeFrom(string? text)
    {
        if (text?.StartsWith(Mark, StringComparison.Ordinal) != true)
        {
            return text;
        }

        AppendGuard.BeginEarlierWork();
        return text.Length > Mark.Length ? text[Mark.Length..] : null;
    }

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncServerStreamingCallContinuation<TRequest, TResponse> continuation) =>
        ObservedStream<TResponse>.Around(continuation(request, context), received => PutMark((received as P.WorkItem)?.ActivityRequest));

    private static void PutMark(P.ActivityRequest? activity)
    {
        if (activity is not null && !activity.Tags.ContainsKey(WorkerProtocol.Defaults))
        {
            // The SDK removes the brackets around an input before it calls the converter.
            var input = activity.Input ?? "";
            activity.Input = input.Insert(input is ['[', .., ']'] ? 1 : 0, Mark);
        }
    }
}
