using System.Buffers;
using System.IO.Pipelines;
using System.Net.Http.Headers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Hosting.InProcess;

/// <summary>A client's request in the form in which Kestrel would present it.</summary>
internal sealed class InProcessRequest : HttpRequestFeature, IRequestBodyPipeFeature, IHttpMaxRequestBodySizeFeature
{
    private readonly byte[]? _body;

    public InProcessRequest(HttpRequestMessage message, byte[] body, int maxBodyBytes)
    {
        var url = message.RequestUri!;
        (Protocol, Scheme, Method) = (HttpProtocol.Http2, url.Scheme, message.Method.Method);
        (Path, QueryString) = (PathString.FromUriComponent(url.AbsolutePath).Value!, url.Query);
        RawTarget = url.PathAndQuery;
        Add(message.Headers);
        if (message.Content is { } content)
        {
            Add(content.Headers);
        }

        Headers.ContentLength = body.Length;
        _body = body;
        MaxRequestBodySize = maxBodyBytes;
    }

    /// <summary>A request whose body arrives while it is answered. The caller sets the other properties, and applies the limit.</summary>
    public InProcessRequest(PipeReader body) => (Protocol, Reader, Body) = (HttpProtocol.Http2, body, body.AsStream());

    public PipeReader Reader { get; private set; } = null!;

    public bool IsReadOnly => false;

    /// <summary>An endpoint may raise this before it reads, as the one for workers' responses does.</summary>
    public long? MaxRequestBodySize
    {
        get;
        set
        {
            field = value;
            if (_body is not null)
            {
                Reader = _body.Length > value ? TooLarge() : PipeReader.Create(new ReadOnlySequence<byte>(_body));
                Body = Reader.AsStream();
            }
        }
    }

    /// <summary>A body that fails at its first read, where each protocol turns the failure into its own refusal.</summary>
    private static PipeReader TooLarge()
    {
        var pipe = new Pipe();
        pipe.Writer.Complete(new BadHttpRequestException("the body is too large", StatusCodes.Status413PayloadTooLarge));
        return pipe.Reader;
    }

    private void Add(HttpHeaders headers)
    {
        foreach (var (name, values) in headers.NonValidated)
        {
            Headers[name] = values.ToString();
        }
    }
}
