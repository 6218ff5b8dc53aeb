using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using Google.Protobuf;

namespace ActorCluster.Client.Wire;

/// <summary>The way to a cluster: a call goes to the first endpoint that answers, and is never sent twice.</summary>
internal class ClusterConnection : IDisposable
{
    private const int HandshakeMarginMs = 200;

    private readonly IReadOnlyList<string> _endpoints;
    private readonly Func<Socket>? _open;
    private readonly Patience _patience;
    private readonly HttpMessageInvoker _http;
    private readonly EndpointChoice _choice;

    /// <param name="endpoints">Where it is reached.</param>
    /// <param name="answersWithin">A request without an answer after this long is given up; null: when the endpoint lives no more.</param>
    /// <param name="open">Makes the sockets, for example in another network; null for usual ones. Endpoints are then IP addresses.</param>
    /// <param name="credentials">TLS and the user; null for neither.</param>
    public ClusterConnection(
        IReadOnlyList<string> endpoints, TimeSpan? answersWithin = null, Func<Socket>? open = null, Credentials? credentials = null)
    {
        (_endpoints, _open, _patience) = (endpoints, open, new Patience(answersWithin));
        Credentials = credentials ?? Credentials.None;
        _http = Connect(endpoints, open);
        _choice = new EndpointChoice(endpoints.Count, ProbeAsync);
        Channels = [.. endpoints.Select(endpoint => new GrpcClient(endpoint, _patience, _http))];
    }

    /// <summary>After how long a request is given up; null: when the endpoint does not live any more.</summary>
    public TimeSpan? AnswersWithin => _patience.Limit;

    /// <summary>How long a call that can be repeated looks for a node that takes it.</summary>
    public TimeSpan RetryFor => AnswersWithin ?? TimeSpan.FromSeconds(10);

    /// <summary>TLS and the user.</summary>
    public Credentials Credentials { get; }

    /// <summary>One channel for each endpoint, in the order given.</summary>
    public IReadOnlyList<GrpcClient> Channels { get; }

    /// <summary>Calls to the same endpoints that go on at the next one when a node is lost. The caller disposes of them.</summary>
    /// <param name="first">The endpoint to begin with.</param>
    /// <param name="mayWait">The calls wait for other clients, as for a lock: <see cref="AnswersWithin"/> does not end them.</param>
    public ClusterCalls AcrossNodes(int first = 0, bool mayWait = false) =>
        new(_endpoints.AtTurn(first), RetryFor, Credentials, _open, mayWait ? null : AnswersWithin);

    /// <summary>As <see cref="AcrossNodes"/>, beginning at an endpoint that answers.</summary>
    public async Task<ClusterCalls> AcrossNodesAsync(CancellationToken cancellation, bool mayWait = false)
    {
        try
        {
            return AcrossNodes(await _choice.ChooseAsync(cancellation), mayWait);
        }
        catch (UnreachableException)
        {
            // The calls wait for a node to come back, and report it if none does.
            return AcrossNodes(0, mayWait);
        }
    }

    /// <summary>A channel to one more endpoint, with the patience and the credentials of this client.</summary>
    public GrpcClient ChannelTo(string endpoint) => new(endpoint, _patience, Connect([endpoint], open: null));

    /// <summary>Sends an HTTP request; the answer's headers are read, its body is not.</summary>
    /// <param name="path">Path and query, with a leading slash.</param>
    /// <param name="json">The body, or null.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <param name="metadata">Headers of the request.</param>
    /// <param name="body">A body that is not JSON, or null.</param>
    public Task<HttpResponseMessage> SendAsync(
        HttpMethod method, string path, string? json, CancellationToken cancellation, GrpcMetadata? metadata = null, byte[]? body = null)
    {
        return AtFirstAsync(index => SendToAsync(_endpoints[index], method, path, Content(), metadata, cancellation), cancellation);

        HttpContent? Content() => body is not null ? new ByteArrayContent(body)
            : json is null ? null : new StringContent(json, new MediaTypeHeaderValue("application/json"));
    }

    /// <summary>Calls a method of etcd's interface, for example "/etcdserverpb.KV/Put".</summary>
    /// <exception cref="GrpcException">As <see cref="GrpcClient.CallAsync"/> has it; <see cref="UnreachableException"/> where no endpoint
    /// can be reached.</exception>
    public Task<TResponse> FirstAsync<TResponse>(
        string method, IMessage request, MessageParser<TResponse> parser, CancellationToken cancellation, GrpcMetadata? metadata = null)
        where TResponse : IMessage<TResponse> =>
        AtFirstAsync(index => Channels[index].CallAsync(method, request, parser, cancellation, metadata), cancellation);

    /// <inheritdoc cref="EndpointChoice.MoveOn"/>
    public void MoveOn() => _choice.MoveOn();

    public void Dispose()
    {
        _http.Dispose();
        GC.SuppressFinalize(this);
    }

    private async Task<T> AtFirstAsync<T>(Func<int, Task<T>> send, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            var index = await _choice.ChooseAsync(cancellation);
            try
            {
                var answer = await send(index);
                _choice.Answered(index);
                return answer;
            }
            catch (UnreachableException) when (attempt < _endpoints.Count)
            {
                // Nothing was sent: another endpoint may take it.
                _choice.Lost(index);
            }
            catch (Exception e)
                when (e is HttpRequestException or GrpcException { Code: GrpcStatusCode.Unavailable or GrpcStatusCode.DeadlineExceeded })
            {
                _choice.Lost(index);
                throw;
            }
        }
    }

    private async Task<string?> ProbeAsync(int index, CancellationToken cancellation)
    {
        try
        {
            using var answer = await SendToAsync(_endpoints[index], HttpMethod.Get, "/livez", null, null, cancellation);
            return answer.Headers.Contains(EndpointChoice.NoLeader) ? EndpointChoice.NoLeader : null;
        }
        catch (GrpcException e) when (e.Code == GrpcStatusCode.DeadlineExceeded)
        {
            return $"{_endpoints[index]}: no answer within {AnswersWithin?.TotalSeconds} s";
        }
        catch (Exception e) when (e is UnreachableException or HttpRequestException)
        {
            return e.Message;
        }
    }

    private async Task<HttpResponseMessage> SendToAsync(
        string endpoint, HttpMethod method, string path, HttpContent? content, GrpcMetadata? metadata, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(method, new Uri(Endpoints.ToUri(endpoint), path))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = content,
        };
        foreach (var (name, value) in metadata?.Request ?? [])
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        try
        {
            return await _patience.AwaitAsync(endpoint, limited => _http.SendAsync(request, limited), cancellation);
        }
        catch (Exception e) when (Endpoints.IsUnreachable(e))
        {
            throw new UnreachableException($"{endpoint}: {Endpoints.Explain(e)}");
        }
        catch (HttpRequestException e)
        {
            cancellation.ThrowIfCancellationRequested();
            throw new HttpRequestException(HttpRequestError.Unknown, $"{endpoint}: {Endpoints.Explain(e)}", null);
        }
    }

    private HttpMessageInvoker Connect(IEnumerable<string> endpoints, Func<Socket>? open)
    {
        var handler = Patience.Watch(GrpcClient.HandlerOf(open));
        if (Credentials.HasTls || endpoints.Any(endpoint => endpoint.StartsWith("https:", StringComparison.OrdinalIgnoreCase)))
        {
            // The kernel accepts a plain connection for a busy node, but a handshake waits for the node itself. The limit ends a little
            // before that of the request, so that the failure says that nothing was sent.
            handler.ConnectTimeout = TimeSpan.FromMilliseconds(
                Math.Clamp(RetryFor.TotalMilliseconds - HandshakeMarginMs, handler.ConnectTimeout.TotalMilliseconds, int.MaxValue));
        }

        return new HttpMessageInvoker(Credentials.Apply(handler));
    }
}
