using System.Diagnostics;
using ActorCluster.Client.Wire;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Topics.Publishing;

/// <summary>The call that publishes to one topic.</summary>
internal static class PublishCall
{
    /// <summary>The HTTP route. A test's fault mode reports a publish by this name too.</summary>
    public static string RouteOf(string topic) => $"{TopicsClient.PathOf(topic)}/events?envelope=true";

    /// <summary>Puts the events into the caller's trace, if there is one.</summary>
    public static void AddTrace(P.PublishRequest request)
    {
        if (Activity.Current is { } activity && ActivityHeaders.IsInTrace(activity))
        {
            request.Traceparent = activity.Id;
            request.Tracestate = activity.TraceStateString ?? "";
        }
    }

    /// <exception cref="CallFailedException">It has failed.</exception>
    public static Task<P.PublishResponse> PublishAsync(this NodeCalls node, P.PublishRequest request, CancellationToken cancellation) =>
        node.CallAsync(TopicMethods.Publish, request, P.PublishResponse.Parser, level: null, cancellation);
}
