using System.IO.Pipelines;
using ActorCluster.Access;
using ActorCluster.Client.Wire;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Grpc;

/// <summary>
/// A gRPC call that the JSON gateway makes within the process. It has the headers and the connection of the gateway's own request, and
/// passes the same checks as a call from outside.
/// </summary>
internal sealed class InnerGrpcCall : IHttpResponseTrailersFeature
{
    private const string MetadataPrefix = "Grpc-Metadata-";

    /// <summary>Only the method uses this. A context is not thread-safe, and the gateway sends and receives meanwhile.</summary>
    private readonly DefaultHttpContext _context;
    private readonly CancellationToken _aborted;
    private readonly Pipe _requests = new();
    private readonly Pipe _responses = new();

    public InnerGrpcCall(HttpContext outer, string method, CancellationToken aborted)
    {
        _aborted = aborted;
        _context = new DefaultHttpContext { RequestAborted = aborted };
        BarredRequest.PassOn(outer, _context);
        _context.Features.Set(outer.Features.Get<SpaceChoice>());
        _context.Features.Set(outer.Features.Get<ITlsConnectionFeature>());
        _context.Features.Set(outer.Features.Get<IHttpConnectionFeature>());
        _context.Features.Set<IHttpResponseTrailersFeature>(this);
        _context.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(_responses.Writer.AsStream(leaveOpen: true)));
        var request = _context.Request;
        foreach (var (name, values) in outer.Request.Headers)
        {
            request.Headers[name.StartsWith(MetadataPrefix, StringComparison.OrdinalIgnoreCase) ? name[MetadataPrefix.Length..] : name] =
                values;
        }

        (request.Method, request.Protocol, request.Scheme, request.Path) = ("POST", "HTTP/2", outer.Request.Scheme, method);
        (request.ContentType, request.ContentLength, request.Body) = ("application/grpc", null, _requests.Reader.AsStream());
    }

    public IHeaderDictionary Trailers { get; set; } = new HeaderDictionary();

    /// <summary>Has the call answered.</summary>
    /// <exception cref="GrpcException">Its status is not OK.</exception>
    public async Task RunAsync(RequestDelegate server)
    {
        try
        {
            await server(_context);
            await _context.Response.BodyWriter.FlushAsync(_aborted);
        }
        finally
        {
            Uploads.End(_context);
            await _responses.Writer.CompleteAsync();
        }

        var end = Trailers.GrpcStatus.Count > 0 ? Trailers : _context.Response.Headers;
        if (end.GrpcStatus != "0")
        {
            var code = int.TryParse(end.GrpcStatus, out var number) ? (GrpcStatusCode)number : GrpcStatusCode.Unknown;
            throw new GrpcException(code, Uri.UnescapeDataString(end.GrpcMessage.ToString()))
            {
                Detail = Uri.UnescapeDataString(end[GrpcException.DetailHeader].ToString()),
            };
        }
    }

    public async Task SendAsync(IMessage request)
    {
        GrpcFrame.Write(_requests.Writer, request);
        await _requests.Writer.FlushAsync(_aborted);
    }

    public void EndRequests() => _requests.Writer.Complete();

    /// <summary>Frees a method that waits for its responses to be read.</summary>
    public void EndResponses() => _responses.Reader.Complete();

    /// <summary>Hands on each response, until the method has ended.</summary>
    public async Task ReceiveAllAsync(MessageParser parser, Func<IMessage, Task> respond)
    {
        var reader = _responses.Reader;
        var receiver = new DefaultHttpContext { RequestAborted = _aborted };
        while ((await reader.ReadAsync(_aborted)).Buffer is { IsEmpty: false } arrived)
        {
            reader.AdvanceTo(arrived.Start);
            var (bytes, end) = await GrpcFrame.ReadAsync(reader, receiver, int.MaxValue, uploads: null);
            var response = parser.ParseFrom(bytes);
            reader.AdvanceTo(end);
            await respond(response);
        }
    }
}
