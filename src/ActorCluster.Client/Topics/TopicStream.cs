using System.Net.ServerSentEvents;
using System.Text.Json;
using System.Runtime.CompilerServices;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <summary>The events that one node sends over one connection.</summary>
internal sealed class TopicStream<T> : IAsyncDisposable
{
    private readonly NodeCalls _node;
    private readonly HttpResponseMessage _response;
    private readonly IAsyncEnumerator<SseItem<T>> _events;

    private TopicStream(NodeCalls node, HttpResponseMessage response, IAsyncEnumerator<SseItem<T>> events) =>
        (_node, _response, _events) = (node, response, events);

    /// <summary>Why there are no more events.</summary>
    private CallFailedException? End { get; set; }

    /// <summary>The node has ended it in good order, for example because it knows no leader.</summary>
    private bool IsEndedByNode { get; set; }

    /// <summary>The events of a topic. When a node is lost, they go on behind the last one at the next endpoint.</summary>
    /// <param name="calls">The cluster.</param>
    /// <param name="path">The route of the topic.</param>
    /// <param name="from">The first offset; 0: the first event that the topic still has.</param>
    /// <param name="parse">Reads an event from its JSON.</param>
    /// <param name="offsetOf">The offset of an event.</param>
    /// <param name="cancellation">Ends the stream.</param>
    public static async IAsyncEnumerable<T> FollowAsync(
        ClusterCalls calls,
        string path,
        long from,
        SseItemParser<T> parse,
        Func<SseItem<T>, long> offsetOf,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (attempts, cluster) = (new Attempts(calls, Repetition.Read), new FollowedCluster());
        while (true)
        {
            await using var stream = await attempts.RunAsync(OpenAsync, cancellation).ConfigureAwait(false);
            cluster.Require(stream._response);
            while (await stream.NextAsync().ConfigureAwait(false) is { } next)
            {
                cancellation.ThrowIfCancellationRequested();
                from = offsetOf(next) + 1;
                yield return next.Data;
            }

            if (stream.IsEndedByNode)
            {
                attempts.SpareOneRound();
            }

            await attempts.AfterAsync(stream.End!, cancellation).ConfigureAwait(false);
        }

        async Task<TopicStream<T>> OpenAsync(NodeCalls node)
        {
            var request = new ApiRequest(HttpMethod.Get, $"{path}/events?from={from}") { NeedsLeader = true };
            var response = await node.StreamAsync(request, cancellation).ConfigureAwait(false);
            var parser = SseParser.Create(await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false), parse);
            return new TopicStream<T>(node, response, parser.EnumerateAsync(cancellation).GetAsyncEnumerator(cancellation));
        }
    }

    /// <summary>The next event, as soon as it is there; null: the connection was lost, or the node stops.</summary>
    private async Task<SseItem<T>?> NextAsync()
    {
        try
        {
            if (await _events.MoveNextAsync().ConfigureAwait(false))
            {
                return _events.Current;
            }

            IsEndedByNode = true;
            End = CallFailedException.Lost("the node has ended the stream");
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            End = _node.Explain(e);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or FormatException
            or (InvalidOperationException and not ObjectDisposedException))
        {
            End = CallFailedException.Of(ErrorCodes.Internal, $"the stream has a malformed event: {e.Message}");
        }

        return null;
    }

    public async ValueTask DisposeAsync()
    {
        await _events.DisposeAsync().ConfigureAwait(false);
        _response.Dispose();
    }
}
