using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client.Wire;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Topics;

/// <summary>The events that one node sends over one connection, as gRPC messages or as server-sent events.</summary>
internal abstract class TopicStream<T>(HttpResponseMessage response) : IAsyncDisposable
{
    /// <summary>Why there are no more events.</summary>
    private CallFailedException? End { get; set; }

    /// <summary>The node has ended it in good order, for example because it knows no leader.</summary>
    private bool IsEndedByNode { get; set; }

    private HttpResponseMessage Response => response;

    /// <summary>The events of a topic. When a node is lost, they go on behind the last one at the next endpoint.</summary>
    /// <param name="calls">The cluster.</param>
    /// <param name="from">The first offset; 0: the first event that the topic still has.</param>
    /// <param name="open">Begins a stream at a node and an offset.</param>
    /// <param name="cancellation">Ends the stream.</param>
    public static async IAsyncEnumerable<T> FollowAsync(
        ClusterCalls calls,
        long from,
        Func<NodeCalls, long, Task<TopicStream<T>>> open,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (attempts, cluster) = (new Attempts(calls, Repetition.Read), new FollowedCluster());
        while (true)
        {
            await using var stream = await attempts.RunAsync(node => open(node, from), cancellation).ConfigureAwait(false);
            cluster.Require(stream.Response);
            while (await stream.NextAsync().ConfigureAwait(false) is var (offset, next))
            {
                cancellation.ThrowIfCancellationRequested();
                from = offset + 1;
                yield return next;
            }

            if (stream.IsEndedByNode)
            {
                attempts.SpareOneRound();
            }

            await attempts.AfterAsync(stream.End!, cancellation).ConfigureAwait(false);
        }
    }

    public static async Task<TopicStream<T>> OpenAsync(
        NodeCalls node, P.SubscribeRequest request, Func<P.Event, T> convert, CancellationToken cancellation)
    {
        request.TakesBatches = true;
        var pages = await GrpcStream<P.EventPage>.OpenAsync(node, TopicMethods.Subscribe, request, P.EventPage.Parser, cancellation)
            .ConfigureAwait(false);
        try
        {
            await pages.RequireNextAsync(cancellation).ConfigureAwait(false);
            return new Pages(pages, convert, cancellation);
        }
        catch
        {
            pages.Dispose();
            throw;
        }
    }

    /// <summary>Begins server-sent events at the route of a topic.</summary>
    public static async Task<TopicStream<T>> OpenAsync(
        NodeCalls node, string path, long from, SseItemParser<T> parse, Func<SseItem<T>, long> offsetOf, CancellationToken cancellation)
    {
        var request = new ApiRequest(HttpMethod.Get, $"{path}/events?from={from}") { NeedsLeader = true };
        var response = await node.StreamAsync(request, cancellation).ConfigureAwait(false);
        var parser = SseParser.Create(await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false), parse);
        return new ServerSent(node, response, parser.EnumerateAsync(cancellation).GetAsyncEnumerator(cancellation), offsetOf);
    }

    public virtual ValueTask DisposeAsync()
    {
        response.Dispose();
        return default;
    }

    /// <summary>The next event, as soon as it is there; null: the connection was lost, or the node stops.</summary>
    protected abstract ValueTask<(long Offset, T Event)?> NextAsync();

    private sealed class Pages(GrpcStream<P.EventPage> pages, Func<P.Event, T> convert, CancellationToken cancellation)
        : TopicStream<T>(pages.Response)
    {
        private P.EventPage _page = new();
        private int _taken;

        protected override async ValueTask<(long Offset, T Event)?> NextAsync()
        {
            while (_taken == _page.Events.Count)
            {
                if (await pages.NextAsync(cancellation).ConfigureAwait(false) is not { } page)
                {
                    End = pages.Failure ?? CallFailedException.Lost("the node has ended the stream");
                    IsEndedByNode = pages.HasStatus;
                    return null;
                }

                _page = StoredBatch.Expand(page);
                _taken = 0;
            }

            var next = _page.Events[_taken++];
            return (next.Offset, convert(next));
        }
    }

    private sealed class ServerSent(
        NodeCalls node, HttpResponseMessage response, IAsyncEnumerator<SseItem<T>> events, Func<SseItem<T>, long> offsetOf)
        : TopicStream<T>(response)
    {
        public override async ValueTask DisposeAsync()
        {
            await events.DisposeAsync().ConfigureAwait(false);
            await base.DisposeAsync().ConfigureAwait(false);
        }

        protected override async ValueTask<(long Offset, T Event)?> NextAsync()
        {
            try
            {
                if (await events.MoveNextAsync().ConfigureAwait(false))
                {
                    return (offsetOf(events.Current), events.Current.Data);
                }

                IsEndedByNode = true;
                End = CallFailedException.Lost("the node has ended the stream");
            }
            catch (Exception e) when (e is HttpRequestException or IOException)
            {
                End = node.Explain(e);
            }
            catch (Exception e) when (e is JsonException or KeyNotFoundException or FormatException
                or (InvalidOperationException and not ObjectDisposedException))
            {
                End = CallFailedException.Of(ErrorCodes.Internal, $"the stream has a malformed event: {e.Message}");
            }

            return null;
        }
    }
}
