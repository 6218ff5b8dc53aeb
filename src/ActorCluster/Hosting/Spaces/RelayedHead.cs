using System.Net;
using System.Security.Cryptography.X509Certificates;
using ActorCluster.Access;
using ActorCluster.Core.Records;
using ActorCluster.Hosting.InProcess;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Hosting.Spaces;

/// <summary>A relayed request without its body. It includes what the first node knows of the caller, which members trust.</summary>
internal static class RelayedHead
{
    /// <summary>Has the path as it was sent, which only an escaped percent sign makes differ. Earlier releases ignore the header.</summary>
    private const string RawPathHeader = "actorcluster-raw-path";

    public static ReadOnlyMemory<byte> Write(HttpContext context, string path, X509Certificate2? certificate)
    {
        var (request, writer) = (context.Request, new RecordWriter());
        if (context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false })
        {
            request.ContentLength = 0;
        }

        writer.Text(request.Method);
        writer.Text(request.Scheme);
        writer.Text(path);
        writer.Text(request.QueryString.Value ?? "");
        writer.Octet(OwnCaller.HasSent(context) ? (byte)1 : (byte)0);
        writer.Octet(SpaceChoice.IsByUser(context) ? (byte)1 : (byte)0);
        writer.Bytes(certificate is null ? [] : certificate.RawDataMemory.Span);
        writer.Bytes(context.Connection.RemoteIpAddress?.GetAddressBytes());
        writer.Number(context.Connection.RemotePort);
        request.Headers[RawPathHeader] = context.RawPath() is var raw && raw.Contains("%25", StringComparison.Ordinal) ? raw : null;
        return WriteHeaders(writer, request.Headers);
    }

    public static InProcessCall Read(ReadOnlyMemory<byte> bytes, InProcessRequest request, ResponseWriter response)
    {
        var reader = new CompactReader(bytes);
        request.Method = reader.Text();
        request.Scheme = reader.Text();
        request.Path = reader.Text();
        request.QueryString = reader.Text();
        var call = new InProcessCall(request, response);
        var context = call.Context;
        if (reader.Flag())
        {
            OwnCaller.Mark(context);
        }

        if (reader.Flag())
        {
            SpaceChoice.MarkByUser(context);
        }

        if (reader.Bytes() is { IsEmpty: false } certificate)
        {
            context.Connection.ClientCertificate = X509CertificateLoader.LoadCertificate(certificate.Span);
            context.Response.RegisterForDispose(context.Connection.ClientCertificate);
        }

        context.Connection.RemoteIpAddress = reader.Bytes() is { IsEmpty: false } address ? new IPAddress(address.Span) : null;
        context.Connection.RemotePort = (int)reader.Number();
        ReadHeaders(ref reader, (name, value) => request.Headers.Append(name, value));
        request.RawTarget = request.Headers[RawPathHeader].ToString();
        return call;
    }

    /// <summary>Ends a message with headers, and returns it.</summary>
    public static ReadOnlyMemory<byte> WriteHeaders(RecordWriter writer, IHeaderDictionary headers)
    {
        foreach (var (name, values) in headers)
        {
            foreach (var value in values)
            {
                writer.Text(name);
                writer.Text(value ?? "");
            }
        }

        return writer.Written;
    }

    public static void ReadHeaders(ref CompactReader reader, Action<string, string> take)
    {
        while (!reader.IsAtEnd)
        {
            take(reader.Text(), reader.Text());
        }
    }
}
