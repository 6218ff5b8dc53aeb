using System.Net.ServerSentEvents;
using System.Text.Json;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <summary>The events that one node sends over one connection.</summary>
internal sealed class TopicStream : IAsyncDisposable
{
    private static readonly JsonDocumentOptions AnyDepth = new() { MaxDepth = 1010 };

    private readonly NodeCalls _node;
    private readonly HttpResponseMessage _response;
    private readonly IAsyncEnumerator<SseItem<Event>> _events;

    private TopicStream(NodeCalls node, HttpResponseMessage response, Stream body, CancellationToken cancellation)
    {
        (_node, _response) = (node, response);
        var parser = SseParser.Create(body, (_, json) => Event.Of(JsonElement.Parse(json, AnyDepth)));
        _events = parser.EnumerateAsync(cancellation).GetAsyncEnumerator(cancellation);
    }

    /// <summary>Why there are no more events.</summary>
    public CallFailedException? End { get; private set; }

    /// <summary>The node has ended it in good order, for example because it knows no leader.</summary>
    public bool IsEndedByNode { get; private set; }

    public HttpResponseMessage Response => _response;

    /// <summary>Asks a node for events.</summary>
    /// <exception cref="CallFailedException">It does not send any.</exception>
    public static async Task<TopicStream> OpenAsync(NodeCalls node, ApiRequest request, CancellationToken cancellation)
    {
        var response = await node.StreamAsync(request, cancellation).ConfigureAwait(false);
        return new TopicStream(node, response, await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false), cancellation);
    }

    /// <summary>The next event, as soon as it is there; null: the connection was lost, or the node stops.</summary>
    public async Task<Event?> NextAsync()
    {
        try
        {
            if (await _events.MoveNextAsync().ConfigureAwait(false))
            {
                return _events.Current.Data;
            }

            IsEndedByNode = true;
            End = CallFailedException.Lost("the node has ended the stream");
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            End = _node.Explain(e);
        }

        return null;
    }

    public async ValueTask DisposeAsync()
    {
        await _events.DisposeAsync().ConfigureAwait(false);
        _response.Dispose();
    }
}
