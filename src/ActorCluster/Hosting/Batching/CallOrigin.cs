using System.Buffers;
using System.IO.Pipelines;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Batching;
using ActorCluster.Hosting.InProcess;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;

namespace ActorCluster.Hosting.Batching;

/// <summary>
/// What the calls of a stream inherit from it: the caller's address, certificate and headers. These are copies, because the stream's
/// context is not thread-safe, and an aborted call can outlive it.
/// </summary>
internal sealed class CallOrigin
{
    private const int ContentHeaders = 2;

    private static readonly HashSet<string> NotInherited = new(StringComparer.OrdinalIgnoreCase)
    {
        "content-type", "content-length", "te", "grpc-encoding", ActivityHeaders.Parent, ActivityHeaders.State,
    };

    private readonly KeyValuePair<string, StringValues>[] _headers;
    private readonly string _scheme;
    private readonly HttpConnectionFeature _connection;
    private readonly TlsConnectionFeature _tls;

    public CallOrigin(HttpContext stream)
    {
        _headers = [.. stream.Request.Headers.Where(header => !NotInherited.Contains(header.Key))];
        _scheme = stream.Request.Scheme;
        _connection = new() { RemoteIpAddress = stream.Connection.RemoteIpAddress, RemotePort = stream.Connection.RemotePort };
        _tls = new() { ClientCertificate = stream.Connection.ClientCertificate };
    }

    /// <summary>Returns null if Kestrel would never present such a path.</summary>
    public InProcessCall? Present(CallRequest call, ResponseWriter response, int maxBodyBytes)
    {
        var queryAt = call.Path.IndexOf('?');
        if (Decode(queryAt < 0 ? call.Path : call.Path[..queryAt]) is not { } path)
        {
            return null;
        }

        var request = new InProcessRequest(PipeReader.Create(new ReadOnlySequence<byte>(call.Body.Memory)))
        {
            Scheme = _scheme,
            Headers = new HeaderDictionary(_headers.Length + (call.Headers.Count / 2) + ContentHeaders),
            Method = call.HttpMethod is "" ? HttpMethods.Post : call.HttpMethod,
            Path = path,
            RawTarget = call.Path,
            QueryString = queryAt < 0 ? "" : call.Path[queryAt..],
            MaxRequestBodySize = maxBodyBytes,
        };
        AddHeaders(call, request.Headers);
        var presented = new InProcessCall(request, response);
        presented.Context.Features.Set<IHttpConnectionFeature>(_connection);
        presented.Context.Features.Set<ITlsConnectionFeature>(_tls);
        return presented;
    }

    private static string? Decode(string escaped)
    {
        if (!escaped.StartsWith('/') || escaped.Contains('\0') || escaped.Contains("%00", StringComparison.Ordinal))
        {
            return null;
        }

        var path = PathString.FromUriComponent(escaped).Value!;
        var hasDotSegment = path.Contains("/.", StringComparison.Ordinal) && path.Split('/').Any(segment => segment is "." or "..");
        return hasDotSegment ? null : path;
    }

    private void AddHeaders(CallRequest call, IHeaderDictionary headers)
    {
        for (var i = 0; i + 1 < call.Headers.Count; i += 2)
        {
            headers.Append(call.Headers[i], call.Headers[i + 1]);
        }

        // These come last, so that a call cannot replace a header that a proxy has set.
        foreach (var (name, values) in _headers)
        {
            headers[name] = values;
        }

        headers.ContentLength = call.Body.Length;
        if (call.HttpMethod is "")
        {
            headers.ContentType = "application/grpc";
        }
    }
}
