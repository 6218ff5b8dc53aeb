using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using ActorCluster.Client.Wire.Batching;
using Google.Protobuf;

namespace ActorCluster.Client.Wire;

/// <summary>Unary gRPC calls to one endpoint over HTTP/2: what the command line and the load generator need of a client.</summary>
/// <remarks>It may share its connections with other clients, and disposes of them.</remarks>
internal sealed class GrpcClient(string endpoint, Patience? patience, HttpMessageInvoker http, Uri? address = null) : IDisposable
{
    /// <summary>Before a message on the wire: one flag byte (0: not compressed), its length in 4 bytes.</summary>
    public const int FrameHeaderSize = 5;

    private readonly Uri _address = address ?? Endpoints.ToUri(endpoint);

    /// <param name="endpoint">host:port, or an http:// URL.</param>
    /// <param name="open">Makes the sockets, for example in another network; null for usual ones. The endpoint is then an IP address.</param>
    /// <param name="credentials">TLS and the user; null for neither.</param>
    public GrpcClient(string endpoint, Func<Socket>? open = null, Credentials? credentials = null)
        : this(endpoint, patience: null, new HttpMessageInvoker((credentials ?? Credentials.None).Apply(HandlerOf(open))))
    {
    }

    /// <summary>The endpoint as it was given.</summary>
    public string Endpoint => endpoint;

    /// <summary>Calls <paramref name="method"/>, for example "/etcdserverpb.KV/Put".</summary>
    /// <exception cref="GrpcException">The call's status was not OK; <see cref="GrpcStatusCode.Unavailable"/> where the endpoint cannot be
    /// reached.</exception>
    public async Task<TResponse> CallAsync<TResponse>(
        string method, IMessage request, MessageParser<TResponse> parser, CancellationToken cancellation, GrpcMetadata? metadata = null)
        where TResponse : IMessage<TResponse>
    {
        using var message = new HttpRequestMessage(HttpMethod.Post, new Uri(_address, method))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = PooledFrame.ContentOf(request),
        };
        message.Content.Headers.TryAddWithoutValidation("content-type", "application/grpc");
        message.Headers.TryAddWithoutValidation("te", "trailers");
        foreach (var (name, value) in metadata?.Request ?? [])
        {
            message.Headers.TryAddWithoutValidation(name, value);
        }

        ActivityHeaders.Add(message);
        try
        {
            using var response = await (patience is null
                ? http.SendAsync(message, cancellation)
                : patience.AwaitAsync(Endpoint, limited => http.SendAsync(message, limited), cancellation)).ConfigureAwait(false);
            var body = await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false);
            ThrowUnlessOk(response);
            if (metadata is not null)
            {
                metadata.Response = response.Headers.ToDictionary(header => header.Key, header => header.Value.First());
            }

            return Parse(body, parser);
        }
        catch (Exception e) when (Endpoints.IsUnreachable(e))
        {
            throw new UnreachableException($"{Endpoint}: {Endpoints.Explain(e)}");
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            throw new GrpcException(GrpcStatusCode.Unavailable, $"{Endpoint}: {Endpoints.Explain(e)}");
        }
    }

    /// <summary>The result of a call that has shared a stream with others.</summary>
    /// <exception cref="GrpcException">Its status is not OK.</exception>
    public TResponse ResultOf<TResponse>(CallResponse response, MessageParser<TResponse> parser, GrpcMetadata? metadata)
        where TResponse : IMessage<TResponse>
    {
        ThrowUnlessOk((HttpStatusCode)response.HttpStatus, response.Header);
        metadata?.Response = response.HeadersByName();
        return Parse(response.Body.Span, parser);
    }

    public void Dispose() => http.Dispose();

    /// <summary>Connects with sockets that <paramref name="open"/> makes; null for usual ones.</summary>
    internal static SocketsHttpHandler HandlerOf(Func<Socket>? open) => new()
    {
        EnableMultipleHttp2Connections = false,
        ConnectTimeout = TimeSpan.FromSeconds(3),
        UseProxy = false,
        AllowAutoRedirect = false,
        ActivityHeadersPropagator = null,
        ConnectCallback = open is null ? null : (context, cancellation) => ConnectAsync(open(), context.DnsEndPoint, cancellation),
    };

    private static async ValueTask<Stream> ConnectAsync(Socket socket, DnsEndPoint address, CancellationToken cancellation)
    {
        try
        {
            socket.NoDelay = true;
            await socket.ConnectAsync(new IPEndPoint(IPAddress.Parse(address.Host), address.Port), cancellation);
            return HostConnections.StreamOf(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    internal static byte[] Frame(IMessage request)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(FrameHeaderSize + request.CalculateSize());
        Frame(request, bytes);
        return bytes;
    }

    /// <summary>Fills a span of exactly the frame's size.</summary>
    internal static void Frame(IMessage request, Span<byte> frame)
    {
        frame[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(frame[1..], frame.Length - FrameHeaderSize);
        request.WriteTo(frame[FrameHeaderSize..]);
    }

    internal void ThrowUnlessOk(HttpResponseMessage response) => ThrowUnlessOk(response.StatusCode, name => Header(response, name));

    private TResponse Parse<TResponse>(ReadOnlySpan<byte> body, MessageParser<TResponse> parser)
        where TResponse : IMessage<TResponse>
    {
        try
        {
            return body.Length >= FrameHeaderSize ? parser.ParseFrom(body[FrameHeaderSize..]) : throw Malformed();
        }
        catch (InvalidProtocolBufferException)
        {
            throw Malformed();
        }
    }

    private void ThrowUnlessOk(HttpStatusCode httpStatus, Func<string, string?> header)
    {
        if (httpStatus != HttpStatusCode.OK)
        {
            throw CallFailedException.IsOfProxy(httpStatus)
                ? new GrpcException(GrpcStatusCode.Unavailable, $"{Endpoint} answered HTTP {(int)httpStatus}")
                : new(GrpcStatusCode.Unknown, $"{Endpoint} answered HTTP {(int)httpStatus}; is it a client endpoint?")
                {
                    HttpStatus = httpStatus,
                };
        }

        var status = header("grpc-status")
            ?? throw new GrpcException(GrpcStatusCode.Unknown, $"{Endpoint} answered without a grpc-status; is it a client endpoint?");
        if (status != "0")
        {
            var code = int.TryParse(status, out var number) ? (GrpcStatusCode)number : throw Malformed();
            var message = Uri.UnescapeDataString(header("grpc-message") ?? "");
            throw new GrpcException(code, message)
            {
                ErrorCode = header(FailureCodes.Header) ?? FailureCodes.Of(code),
                Detail = header(GrpcException.DetailHeader) is { } detail ? Uri.UnescapeDataString(detail) : null,
                Condition = header(Values.FailedCondition.Header),
            };
        }
    }

    private GrpcException Malformed() => new(GrpcStatusCode.Unknown, $"{Endpoint} answered with malformed gRPC; is it a client endpoint?");

    internal static string? Header(HttpResponseMessage response, string name) =>
        response.TrailingHeaders.TryGetValues(name, out var trailing) ? trailing.First()
        : response.Headers.TryGetValues(name, out var leading) ? leading.First()
        : null;
}
