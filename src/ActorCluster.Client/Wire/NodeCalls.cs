using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using ActorCluster.Client.Values;
using Google.Protobuf;

namespace ActorCluster.Client.Wire;

/// <summary>Calls to one endpoint, once each.</summary>
/// <param name="endpoint">host:port, or an http:// URL.</param>
/// <param name="http">The connections of all endpoints.</param>
/// <param name="answersWithin">A call whose answer has not begun after this long has failed; null: while the endpoint lives.</param>
/// <param name="address">The parsed endpoint, if the caller has it.</param>
internal sealed class NodeCalls(string endpoint, HttpMessageInvoker http, TimeSpan? answersWithin, Uri? address = null)
{
    public static readonly JsonDocumentOptions AnyDepth = new() { MaxDepth = Json.MaxDepth };

    private readonly Uri _address = address ?? Endpoints.ToUri(endpoint);
    private readonly Patience _patience = new(answersWithin);
    private readonly GrpcClient _grpc = new(endpoint, new Patience(answersWithin), http, address);

    public string Endpoint => endpoint;

    public TopicMethods Topics { get; private init; } = new();

    public TimeSpan? Timeout => _patience.Limit;

    public NodeCalls WithTimeout(TimeSpan? timeout) => new(endpoint, http, timeout);

    /// <summary>A copy for one attempt, whose requests have the headers of a <see cref="SpaceHeader"/>.</summary>
    public NodeCalls InSpace(string? space, Incarnation? required, SpaceBinding? binding)
    {
        var headers = new SpaceHeader(http, space) { Required = required, Binding = binding };
        return new(endpoint, new(headers), Timeout, _address) { Topics = Topics };
    }

    /// <summary>Calls a method of etcd's interface, for example "/etcdserverpb.KV/Put".</summary>
    /// <exception cref="CallFailedException">It has failed.</exception>
    public Task<TResponse> CallAsync<TResponse>(
        string method, IMessage request, MessageParser<TResponse> parser, ReadLevel? level, CancellationToken cancellation)
        where TResponse : IMessage<TResponse> =>
        CallWithMetadataAsync(method, request, parser, level is null ? null : new GrpcMetadata([.. level.Headers]), cancellation);

    /// <inheritdoc cref="CallAsync"/>
    public async Task<TResponse> CallWithMetadataAsync<TResponse>(
        string method, IMessage request, MessageParser<TResponse> parser, GrpcMetadata? metadata, CancellationToken cancellation)
        where TResponse : IMessage<TResponse>
    {
        try
        {
            return await _grpc.CallAsync(method, request, parser, cancellation, metadata).ConfigureAwait(false);
        }
        catch (GrpcException e)
        {
            throw CallFailedException.Of(e);
        }
    }

    /// <summary>Sends an HTTP request and reads the answer, which is JSON.</summary>
    /// <exception cref="CallFailedException">It has failed.</exception>
    public Task<JsonElement> SendAsync(ApiRequest request, CancellationToken cancellation) => TranslateAsync(async () =>
    {
        using var response = await OpenAsync(request, cancellation).ConfigureAwait(false);
        var body = await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false);
        var answer = JsonElement.Parse(body, AnyDepth);
        return response.IsSuccessStatusCode || (answer.ValueKind == JsonValueKind.Object && answer.TryGetProperty("proof", out _))
            ? answer
            : throw CallFailedException.Of(endpoint, response.StatusCode, body);
    });

    /// <summary>Sends an HTTP request whose answer is a stream.</summary>
    /// <exception cref="CallFailedException">It has failed.</exception>
    public Task<HttpResponseMessage> StreamAsync(ApiRequest request, CancellationToken cancellation) =>
        TranslateAsync(() => OpenAsync(request, cancellation));

    /// <exception cref="GrpcException">A gRPC stream that was read to its end has another status than OK.</exception>
    public void ThrowUnlessOk(HttpResponseMessage response) => _grpc.ThrowUnlessOk(response);

    /// <summary>What the failure of a connection means.</summary>
    public CallFailedException Explain(Exception failure) =>
        Endpoints.IsUnreachable(failure)
            ? CallFailedException.Unreachable($"{endpoint}: {Endpoints.Explain(failure)}")
            : CallFailedException.Lost($"{endpoint}: {Endpoints.Explain(failure)}");

    private async Task<HttpResponseMessage> OpenAsync(ApiRequest request, CancellationToken cancellation)
    {
        if (request.Path.Length > ApiRequest.MaxPathLength)
        {
            throw CallFailedException.Of(
                ErrorCodes.TooLarge, $"a name, reason or filter is too long: the URL may have {ApiRequest.MaxPathLength} characters");
        }

        using var message = new HttpRequestMessage(request.Method, new Uri(_address, request.Path))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = request.Upload?.Open(),
        };
        if (request.Body is { } body)
        {
            message.Content = new ReadOnlyMemoryContent(body);
            message.Content.Headers.ContentType = request.BodyType is { } type ? new MediaTypeHeaderValue(type) : null;
        }

        foreach (var (name, value) in request.Level?.Headers ?? request.Headers)
        {
            message.Headers.TryAddWithoutValidation(name, value);
        }

        if (request.NeedsLeader)
        {
            message.Headers.TryAddWithoutValidation("hasleader", "true");
        }

        ActivityHeaders.Add(message);
        var response = await _patience.AwaitAsync(endpoint, limited => http.SendAsync(message, limited), cancellation)
            .ConfigureAwait(false);
        var isOther = request.MayFindOther && response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict;
        if (response.IsSuccessStatusCode || isOther)
        {
            return response;
        }

        using (response)
        {
            throw CallFailedException.Of(
                endpoint, response.StatusCode, await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false));
        }
    }

    private async Task<T> TranslateAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call().ConfigureAwait(false);
        }
        catch (GrpcException e) when (e.Code == GrpcStatusCode.DeadlineExceeded)
        {
            throw CallFailedException.Of(e);
        }
        catch (JsonException)
        {
            throw CallFailedException.Of(ErrorCodes.Internal, $"{endpoint} answered something else than JSON; is it a client address of a node?");
        }
        catch (Exception e) when (e is HttpRequestException or IOException || Endpoints.IsUnreachable(e))
        {
            throw Explain(e);
        }
    }
}

/// <summary>A request to the HTTP interface.</summary>
/// <param name="Method">GET, POST, PUT or DELETE.</param>
/// <param name="Path">Path and query, with a leading slash.</param>
/// <param name="Body">The body; null for none.</param>
/// <param name="Level">The level of a read; null for linearizable.</param>
internal sealed record ApiRequest(HttpMethod Method, string Path, ReadOnlyMemory<byte>? Body = null, ReadLevel? Level = null)
{
    /// <summary>Kestrel resets a request whose method and URL exceed 8 KiB, which would look like a lost connection.</summary>
    public const int MaxPathLength = 8100;

    /// <summary>Is sent if there is no <see cref="Body"/>.</summary>
    public Upload? Upload { get; init; }

    /// <summary>What the body is; null if that is not known.</summary>
    public string? BodyType { get; init; } = "application/json";

    /// <summary>The headers of a request without a <see cref="Level"/>.</summary>
    public IEnumerable<(string Name, string Value)> Headers { get; init; } = [];

    /// <summary>Whether a stream or a long gRPC call is to end when its node has lost the leader.</summary>
    public bool NeedsLeader { get; init; }

    /// <summary>Whether 404 and 409 are answers as well, if they have a proof: they say what is there instead.</summary>
    public bool MayFindOther { get; init; }

    /// <summary>A part of a path that the user names.</summary>
    /// <param name="what">What it names, such as "topic".</param>
    /// <param name="name">The name.</param>
    /// <exception cref="ActorClusterException">A path cannot hold it.</exception>
    public static string Escape(string what, string name) => name switch
    {
        "" or "." or ".." => throw new ActorClusterException(ErrorCodes.Invalid, $"{what} '{name}': this cannot be sent as a name"),
        { Length: > MaxPathLength } => throw new ActorClusterException(ErrorCodes.Invalid, $"the {what} name is too long"),
        _ when name.Contains('\0') => throw new ActorClusterException(ErrorCodes.Invalid, $"the {what} name contains a null character"),
        _ => Uri.EscapeDataString(name),
    };
}
