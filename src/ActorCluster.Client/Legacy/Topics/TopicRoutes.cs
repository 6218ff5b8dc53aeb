using System.Text.Json;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Legacy.Topics;

/// <summary>Publishes and subscribes over HTTP, at a node that lacks the <see cref="TopicMethods"/>.</summary>
internal static class TopicRoutes
{
    public static async Task<P.PublishResponse> PublishAsync(
        NodeCalls node, string path, P.PublishRequest request, CancellationToken cancellation)
    {
        var post = new ApiRequest(HttpMethod.Post, path, PublishBodies.Of(request));
        return EventWire.PublishedOf(await node.SendAsync(post, cancellation).ConfigureAwait(false));
    }

    public static Task<TopicStream<Event>> SubscribeAsync(
        NodeCalls node, string path, long from, Func<P.Event, Event> convert, CancellationToken cancellation)
    {
        return TopicStream<Event>.OpenAsync(node, path, from, Parse, item => item.Data.Offset, cancellation);

        Event Parse(string type, ReadOnlySpan<byte> json) => convert(EventWire.EventOf(JsonElement.Parse(json, NodeCalls.AnyDepth)));
    }
}
