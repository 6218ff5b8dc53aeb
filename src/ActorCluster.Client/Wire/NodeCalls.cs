using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire.Batching;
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

    public TimeSpan? Timeout => _patience.Limit;

    /// <summary>Chooses the stream that a small call shares with concurrent ones; null sends each call alone.</summary>
    public Func<CallStreams.Ticket>? Batching { get; init; }

    /// <summary>Null sends all writes at once.</summary>
    public WriteSlots? Slots { get; init; }

    /// <summary>Null unless the node runs in this process.</summary>
    public IEmbeddedNode? Embedded { get; init; }

    /// <summary>Gets each batched call's space, response and starting timestamp, because no HTTP handler sees such a call.</summary>
    public Action<string?, CallResponse, long>? OnBatchedResponse { get; init; }

    private SpaceHeader? Space { get; init; }

    public bool HasTakenWriteWithin(TimeSpan period) => Slots is not null && Slots.HasSucceededWithin(Space?.Space, period);

    public NodeCalls WithTimeout(TimeSpan? timeout) => Copy(http, timeout, Space);

    /// <summary>A copy for one attempt, whose requests have the headers of a <see cref="SpaceHeader"/>.</summary>
    public NodeCalls InSpace(string? space, Incarnation? required, SpaceBinding? binding, ulong logId = 0)
    {
        var headers = new SpaceHeader(http, space) { Required = required, Binding = binding, RequiredLogId = logId };
        return Copy(new(headers), Timeout, headers);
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
        var bytes = request.CalculateSize();
        using var slot = await TakeSlotAsync(WriteSlots.IsNewData(method, request), bytes, cancellation).ConfigureAwait(false);
        using var ticket = TicketFor(bytes);
        try
        {
            if (Embedded is { } node && await PassAsync(node, method, request, metadata, cancellation).ConfigureAwait(false) is { } passed)
            {
                return slot.Succeeded(passed is TResponse same ? same : parser.ParseFrom(passed.ToByteArray()));
            }

            if (ticket.Carrier is { } carrier)
            {
                var call = new CallRequest { Path = method, Body = UnsafeByteOperations.UnsafeWrap(GrpcClient.Frame(request)) };
                if (await SendOnAsync(carrier, call, metadata?.Request ?? [], cancellation).ConfigureAwait(false) is { } response)
                {
                    return slot.Succeeded(_grpc.ResultOf(response, parser, metadata));
                }
            }

            return slot.Succeeded(await _grpc.CallAsync(method, request, parser, cancellation, metadata).ConfigureAwait(false));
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
        var bytes = request.Body?.Length ?? 0;
        using var slot = await TakeSlotAsync(request.IsNewData, bytes, cancellation).ConfigureAwait(false);
        var mayBatch = request.Upload is null && request.Path.Length <= ApiRequest.MaxPathLength;
        using var ticket = mayBatch ? TicketFor(bytes) : default;
        if (ticket.Carrier is { } carrier
            && await SendOnAsync(carrier, CallOf(request), request.AllHeaders, cancellation).ConfigureAwait(false) is { } batched)
        {
            var status = (HttpStatusCode)batched.HttpStatus;
            return slot.Succeeded(JsonOf(request, status, batched.Body.Span, batched.Header(FailureCodes.Header)));
        }

        using var response = await OpenAsync(request, cancellation).ConfigureAwait(false);
        var body = await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false);
        return slot.Succeeded(JsonOf(request, response.StatusCode, body, GrpcClient.Header(response, FailureCodes.Header)));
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

    /// <summary>The body is copied, because a canceled caller may reuse its buffer.</summary>
    private static CallRequest CallOf(ApiRequest request)
    {
        var call = new CallRequest { HttpMethod = request.Method.Method, Path = request.Path };
        if (request.Body is { } body)
        {
            call.Body = ByteString.CopyFrom(body.Span);
            AddHeaders(call, request.BodyType is { } type ? [("content-type", type)] : []);
        }

        return call;
    }

    private static void AddHeaders(CallRequest call, IEnumerable<(string Name, string Value)> headers)
    {
        foreach (var (name, value) in headers)
        {
            call.Headers.Add(name);
            call.Headers.Add(value);
        }
    }

    private NodeCalls Copy(HttpMessageInvoker through, TimeSpan? timeout, SpaceHeader? space) => new(endpoint, through, timeout, _address)
    {
        Batching = Batching,
        Slots = Slots,
        Embedded = Embedded,
        OnBatchedResponse = OnBatchedResponse,
        Space = space,
    };

    private ValueTask<WriteSlots.Slot> TakeSlotAsync(bool isNewData, int bytes, CancellationToken cancellation) =>
        isNewData && Slots is not null ? Slots.TakeAsync(Space?.Space, bytes, Timeout, cancellation) : default;

    private CallStreams.Ticket TicketFor(int bodyBytes) =>
        bodyBytes > CallProtocol.MaxCallBytes ? default : Batching?.Invoke() ?? default;

    /// <inheritdoc cref="IEmbeddedNode.CallAsync"/>
    private async Task<IMessage?> PassAsync(
        IEmbeddedNode node, string method, IMessage request, GrpcMetadata? metadata, CancellationToken cancellation)
    {
        var all = new GrpcMetadata([.. metadata?.Request ?? [], .. Space?.Headers() ?? [], .. ActivityHeaders.OfCaller()]);
        var response = await _patience.AwaitAsync(endpoint, limited => node.CallAsync(method, request, all, limited), cancellation)
            .ConfigureAwait(false);
        if (response is not null)
        {
            metadata?.Response = all.Response;
            Space?.Confirm(_address, name => all.Response.GetValueOrDefault(name));
        }

        return response;
    }

    /// <inheritdoc cref="ICallCarrier.SendAsync"/>
    private async Task<CallResponse?> SendOnAsync(
        ICallCarrier carrier, CallRequest call, IEnumerable<(string Name, string Value)> headers, CancellationToken cancellation)
    {
        AddHeaders(call, headers);
        AddHeaders(call, Space?.Headers() ?? []);
        AddHeaders(call, ActivityHeaders.OfCaller());
        var sentAt = Stopwatch.GetTimestamp();
        if (await carrier.SendAsync(call, _patience, cancellation).ConfigureAwait(false) is not { } response)
        {
            return null;
        }

        OnBatchedResponse?.Invoke(Space?.Space, response, sentAt);
        if (Space is not null && response.IsSuccess)
        {
            Space.Confirm(_address, response.Header);
        }

        return response;
    }

    private JsonElement JsonOf(ApiRequest request, HttpStatusCode status, ReadOnlySpan<byte> body, string? finerCode)
    {
        if ((int)status is >= 200 and < 300)
        {
            return JsonElement.Parse(body, AnyDepth);
        }

        var other = request.MayHaveFoundOther(status) ? JsonElement.Parse(body, AnyDepth) : default;
        var hasProof = other.ValueKind == JsonValueKind.Object && other.TryGetProperty("proof", out _);
        return hasProof ? other : throw CallFailedException.Of(endpoint, status, body, finerCode);
    }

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

        foreach (var (name, value) in request.AllHeaders)
        {
            message.Headers.TryAddWithoutValidation(name, value);
        }

        ActivityHeaders.Add(message);
        var response = await _patience.AwaitAsync(endpoint, limited => http.SendAsync(message, limited), cancellation)
            .ConfigureAwait(false);
        if (response.IsSuccessStatusCode || request.MayHaveFoundOther(response.StatusCode))
        {
            return response;
        }

        using (response)
        {
            var problem = await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false);
            throw CallFailedException.Of(endpoint, response.StatusCode, problem, GrpcClient.Header(response, FailureCodes.Header));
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

    /// <summary>Whether the request waits for one of the <see cref="WriteSlots"/>.</summary>
    public bool IsNewData { get; init; }

    /// <summary>Whether 404 and 409 are answers as well, if they have a proof: they say what is there instead.</summary>
    public bool MayFindOther { get; init; }

    public IEnumerable<(string Name, string Value)> AllHeaders
    {
        get
        {
            var given = Level?.Headers ?? Headers;
            return NeedsLeader ? given.Append(("hasleader", "true")) : given;
        }
    }

    public bool MayHaveFoundOther(HttpStatusCode status) => MayFindOther && status is HttpStatusCode.NotFound or HttpStatusCode.Conflict;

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
