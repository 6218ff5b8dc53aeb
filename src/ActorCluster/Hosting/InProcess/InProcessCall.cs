using System.IO.Pipelines;
using ActorCluster.Routing;
using Akka.Event;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Hosting.InProcess;

/// <summary>
/// Presents a request that Kestrel has not parsed as an <see cref="HttpContext"/>: one from a batch, a relay or the node's own host.
/// </summary>
internal sealed class InProcessCall
    : IHttpResponseFeature, IHttpResponseBodyFeature, IHttpResponseTrailersFeature, IHttpRequestLifetimeFeature
{
    private readonly Stack<(Func<object, Task> Run, object State)> _onCompleted = [];
    private readonly ResponseWriter _response;

    public InProcessCall(InProcessRequest request, ResponseWriter response)
    {
        _response = response;
        RequestAborted = _response.Aborted;
        var features = new FeatureCollection(initialCapacity: 16);
        features.Set<IHttpRequestFeature>(request);
        features.Set<IRequestBodyPipeFeature>(request);
        features.Set<IHttpMaxRequestBodySizeFeature>(request);
        features.Set<IHttpRequestLifetimeFeature>(this);
        features.Set<IHttpResponseFeature>(this);
        features.Set<IHttpResponseBodyFeature>(this);
        features.Set<IHttpResponseTrailersFeature>(this);
        Context = new DefaultHttpContext(features);
    }

    public HttpContext Context { get; }

    public int StatusCode { get => _response.StatusCode; set => _response.StatusCode = value; }

    public string? ReasonPhrase { get; set; }

    public IHeaderDictionary Headers { get => _response.Headers; set => _response.Headers = value; }

    public bool HasStarted => _response.HasStarted;

    public CancellationToken RequestAborted { get; set; }

    public IHeaderDictionary Trailers { get => _response.Trailers; set => _response.Trailers = value; }

    public PipeWriter Writer => _response;

    public Stream Stream => field ??= _response.AsStream(leaveOpen: true);

    Stream IHttpResponseFeature.Body { get => Stream; set => throw new NotSupportedException("replace the body's feature instead"); }

    /// <summary>Has the node's pipeline answer. <paramref name="closed"/> aborts the call, like a closed connection.</summary>
    public async Task AnswerAsync(Func<ClientPipeline> pipeline, RequestTarget target, CancellationToken closed)
    {
        using var atClose = closed.Register(Abort);
        using var atStop = target.Served.Stopped.Register(Abort);
        await AnswerAsync(pipeline, target);
    }

    /// <summary>The same for a call whose real connection aborts it.</summary>
    public async Task AnswerAsync(Func<ClientPipeline> pipeline, RequestTarget target)
    {
        try
        {
            await pipeline().AnswerAsync(Context, target);
            await CompleteAsync();
        }
        catch (Exception cause)
        {
            if (!_response.Aborted.IsCancellationRequested)
            {
                target.Served.Log.Error(cause, "{0} failed", Context.Request.Path);
            }

            Abort();
        }
        finally
        {
            while (_onCompleted.TryPop(out var release))
            {
                await release.Run(release.State);
            }
        }
    }

    public void Abort() => _response.Abort();

    public Task StartAsync(CancellationToken cancellationToken = default) => _response.FlushAsync(cancellationToken).AsTask();

    public Task CompleteAsync() => _response.EndAsync();

    public void OnStarting(Func<object, Task> callback, object state) =>
        throw new NotSupportedException("set the headers before the first write: an in-process call runs no callbacks at that point");

    public void OnCompleted(Func<object, Task> callback, object state) => _onCompleted.Push((callback, state));

    public void DisableBuffering()
    {
        // The response's writer decides when bytes leave.
    }

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        SendFileFallback.SendFileAsync(Stream, path, offset, count, cancellationToken);
}
