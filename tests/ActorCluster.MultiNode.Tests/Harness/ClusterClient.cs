using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Kv.Wire;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>
/// Raw requests, for tests that judge statuses or count attempts. A request goes to the first endpoint that accepts a connection, and is
/// never sent twice. Failures are <see cref="GrpcException"/> or <see cref="HttpRequestException"/>.
/// </summary>
internal sealed class ClusterClient : IDisposable
{
    private readonly Patience _timeout;
    private readonly HttpMessageInvoker _http;
    private readonly Func<ClusterCalls> _connect;
    private int _current;

    public ClusterClient(
        IReadOnlyList<string> endpoints, TimeSpan? answersWithin = null, Func<Socket>? open = null, Credentials? credentials = null)
    {
        credentials ??= Credentials.None;
        _timeout = new Patience(answersWithin);
        _http = new HttpMessageInvoker(credentials.Apply(Patience.Watch(GrpcClient.HandlerOf(open))));
        _connect = () => new ClusterCalls(endpoints, ClusterCalls.RetryTime(answersWithin), credentials, open);
        Channels = [.. endpoints.Select(endpoint => new GrpcClient(endpoint, _timeout, _http))];
    }

    public IReadOnlyList<GrpcClient> Channels { get; }

    /// <summary>The client library's calls to the same endpoints. The caller disposes of them.</summary>
    public ClusterCalls CreateCalls() => _connect();

    public Task<RangeResponse> RangeAsync(RangeRequest request, CancellationToken cancellation, GrpcMetadata? metadata = null) =>
        AtFirstAsync(node => node.CallAsync("/etcdserverpb.KV/Range", request, RangeResponse.Parser, cancellation, metadata));

    public Task<PutResponse> PutAsync(PutRequest request, CancellationToken cancellation) =>
        AtFirstAsync(node => node.CallAsync("/etcdserverpb.KV/Put", request, PutResponse.Parser, cancellation));

    public Task<StatusResponse> StatusAsync(CancellationToken cancellation) =>
        AtFirstAsync(node => node.CallAsync("/etcdserverpb.Maintenance/Status", new StatusRequest(), StatusResponse.Parser, cancellation));

    /// <summary>The JSON of an HTTP response, which must be a success.</summary>
    public async Task<JsonElement> CallAsync(
        HttpMethod method, string path, string? json, CancellationToken cancellation, GrpcMetadata? metadata = null, byte[]? body = null)
    {
        using var response = await SendAsync(method, path, json, cancellation, metadata, body);
        var bytes = await response.Content.ReadAsByteArrayAsync(cancellation);
        var code = response.StatusCode switch
        {
            HttpStatusCode.BadRequest or HttpStatusCode.RequestEntityTooLarge => GrpcStatusCode.InvalidArgument,
            HttpStatusCode.NotFound => GrpcStatusCode.NotFound,
            _ => GrpcStatusCode.Unknown,
        };
        return response.IsSuccessStatusCode
            ? JsonElement.Parse(bytes)
            : throw new GrpcException(code, CallFailedException.Of(path, response.StatusCode, bytes).Message);
    }

    public Task<HttpResponseMessage> SendAsync(
        HttpMethod method, string path, string? json, CancellationToken cancellation, GrpcMetadata? metadata = null, byte[]? body = null) =>
        AtFirstAsync(async node =>
        {
            using var request = new HttpRequestMessage(method, new Uri(Endpoints.ToUri(node.Endpoint), path))
            {
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
                Content = body is not null ? new ByteArrayContent(body)
                    : json is null ? null : new StringContent(json, new MediaTypeHeaderValue("application/json")),
            };
            foreach (var (name, value) in metadata?.Request ?? [])
            {
                request.Headers.Add(name, value);
            }

            try
            {
                return await _timeout.AwaitAsync(node.Endpoint, limited => _http.SendAsync(request, limited), cancellation);
            }
            catch (Exception cause) when (Endpoints.IsUnreachable(cause))
            {
                throw new UnreachableException($"{node.Endpoint}: {Endpoints.Explain(cause)}");
            }
        });

    public void Dispose() => _http.Dispose();

    private async Task<T> AtFirstAsync<T>(Func<GrpcClient, Task<T>> send)
    {
        for (var (index, left) = (_current, Channels.Count); ; index++)
        {
            try
            {
                return await send(Channels[index % Channels.Count]);
            }
            catch (Exception cause) when (cause is HttpRequestException
                or GrpcException { Code: GrpcStatusCode.Unavailable or GrpcStatusCode.DeadlineExceeded })
            {
                _current = index + 1;
                if (cause is not UnreachableException || --left == 0)
                {
                    throw;
                }
            }
        }
    }
}
