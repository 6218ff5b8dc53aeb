using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using Google.Protobuf;

namespace ActorCluster.Client.Wire;

/// <summary>The way to a cluster: a call goes to the first endpoint that can be reached.</summary>
/// <param name="endpoints">Where it is reached.</param>
/// <param name="answersWithin">A request without an answer after this long is given up; null: when the endpoint lives no more.</param>
/// <param name="open">Makes the sockets, for example in another network; null for usual ones. The endpoints are then IP addresses.</param>
/// <param name="credentials">TLS and the user; null for neither.</param>
internal class ClusterConnection(
    IReadOnlyList<string> endpoints, TimeSpan? answersWithin = null, Func<Socket>? open = null, Credentials? credentials = null)
    : IDisposable
{
    private readonly Patience _patience = new(answersWithin);
    private readonly List<GrpcClient> _channels =
        [.. endpoints.Select(endpoint => new GrpcClient(endpoint, new Patience(answersWithin), open, credentials))];
    private readonly HttpClient _http = new((credentials ?? Credentials.None).Apply(Patience.Watch(GrpcClient.HandlerOf(open))))
    {
        DefaultRequestVersion = HttpVersion.Version20,
        DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        Timeout = Timeout.InfiniteTimeSpan,
    };

    private int _turn;

    /// <summary>After how long a request is given up; null: when the endpoint does not live any more.</summary>
    public TimeSpan? AnswersWithin => _patience.Limit;

    /// <summary>TLS and the user.</summary>
    public Credentials Credentials { get; } = credentials ?? Credentials.None;

    /// <summary>One channel for each endpoint, in the order given.</summary>
    public IReadOnlyList<GrpcClient> Channels => _channels;

    /// <summary>Calls to the same endpoints that go on at the next one when a node is lost. The caller disposes of them.</summary>
    public ClusterCalls AcrossNodes() => new(endpoints, AnswersWithin ?? TimeSpan.FromSeconds(10), Credentials, open);

    /// <summary>A channel to one more endpoint, with the patience and the credentials of this client.</summary>
    public GrpcClient ChannelTo(string endpoint) => new(endpoint, _patience, null, Credentials);

    /// <summary>
    /// Sends an HTTP request to the first endpoint that can be reached; the answer's headers are read, its body is not. After a connection
    /// was lost the next request goes to another one first.
    /// </summary>
    /// <param name="path">Path and query, with a leading slash.</param>
    /// <param name="json">The body, or null.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <param name="metadata">Headers of the request.</param>
    /// <param name="body">A body that is not JSON, or null.</param>
    public async Task<HttpResponseMessage> SendAsync(
        HttpMethod method, string path, string? json, CancellationToken cancellation, GrpcMetadata? metadata = null, byte[]? body = null)
    {
        List<string> unreachable = [];
        foreach (var endpoint in endpoints.AtTurn(_turn))
        {
            using var request = new HttpRequestMessage(method, new Uri(Endpoints.ToUri(endpoint), path))
            {
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
                Content = body is not null ? new ByteArrayContent(body)
                    : json is null ? null : new StringContent(json, new MediaTypeHeaderValue("application/json")),
            };
            foreach (var (name, value) in metadata?.Request ?? [])
            {
                request.Headers.TryAddWithoutValidation(name, value);
            }

            try
            {
                return await _patience.AwaitAsync(
                    endpoint, limited => _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limited), cancellation);
            }
            catch (Exception e) when (Endpoints.IsUnreachable(e))
            {
                unreachable.Add($"{endpoint}: {Endpoints.Explain(e)}");
            }
            catch (HttpRequestException e)
            {
                _turn = (_turn + 1) % endpoints.Count;
                throw new HttpRequestException(HttpRequestError.Unknown, $"{endpoint}: {Endpoints.Explain(e)}", null);
            }
        }

        throw new UnreachableException(string.Join("; ", unreachable));
    }

    public void Dispose()
    {
        _http.Dispose();
        _channels.ForEach(channel => channel.Dispose());
        GC.SuppressFinalize(this);
    }

    /// <summary>Calls a method of etcd's interface, for example "/etcdserverpb.KV/Put".</summary>
    /// <exception cref="GrpcException">As <see cref="GrpcClient.CallAsync"/> has it; <see cref="UnreachableException"/> where no endpoint
    /// can be reached.</exception>
    public async Task<TResponse> FirstAsync<TResponse>(
        string method, IMessage request, MessageParser<TResponse> parser, CancellationToken cancellation, GrpcMetadata? metadata = null)
        where TResponse : IMessage<TResponse>
    {
        List<string> unreachable = [];
        foreach (var channel in _channels)
        {
            try
            {
                return await channel.CallAsync(method, request, parser, cancellation, metadata);
            }
            catch (UnreachableException e)
            {
                // Nothing was sent: the next endpoint may take it.
                unreachable.Add(e.Message);
            }
        }

        throw new UnreachableException(string.Join("; ", unreachable));
    }
}
