using System.IO.Pipelines;
using System.Net;
using ActorCluster.Routing;
using Akka.Event;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Hosting.InProcess;

/// <summary>One request and its response: an <see cref="HttpContext"/> to the node, and a response message to the client.</summary>
internal sealed class InProcessCall
    : HttpResponseFeature, IHttpResponseBodyFeature, IHttpResponseTrailersFeature, IHttpRequestLifetimeFeature
{
    private readonly TaskCompletionSource<HttpResponseMessage?> _response = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Stack<(Func<object, Task> Run, object State)> _onCompleted = [];
    private readonly ResponsePipe _body;
    private HttpResponseMessage? _message;

    public InProcessCall(InProcessRequest request)
    {
        _body = new ResponsePipe(beforeFlush: () => Start());
        RequestAborted = _body.Aborted;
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

    /// <summary>Completes once the headers are final; with null if the call is aborted before that.</summary>
    public Task<HttpResponseMessage?> Response => _response.Task;

    public override bool HasStarted => _message is not null;

    public CancellationToken RequestAborted { get; set; }

    public IHeaderDictionary Trailers { get; set; } = new HeaderDictionary();

    public PipeWriter Writer => _body;

    public Stream Stream => _body.AsStream(leaveOpen: true);

    /// <summary>Has the node's pipeline answer. <paramref name="closed"/> aborts the call, like a closed connection.</summary>
    public async Task AnswerAsync(Func<ClientPipeline> pipeline, RequestTarget target, CancellationToken closed)
    {
        using var atClose = closed.Register(Abort);
        using var atStop = target.Served.Stopped.Register(Abort);
        try
        {
            await pipeline().AnswerAsync(Context, target);
            await CompleteAsync();
        }
        catch (Exception cause)
        {
            if (!_body.Aborted.IsCancellationRequested)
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

    /// <summary>Either side may call this, on any thread.</summary>
    public void Abort()
    {
        _body.Abort();
        _response.TrySetResult(null);
    }

    public Task StartAsync(CancellationToken cancellationToken = default) => Task.FromResult(Start());

    public Task CompleteAsync()
    {
        var message = Start();
        foreach (var (name, values) in Trailers)
        {
            message.TrailingHeaders.TryAddWithoutValidation(name, values.ToString());
        }

        _body.Complete();
        return Task.CompletedTask;
    }

    public override void OnStarting(Func<object, Task> callback, object state) =>
        throw new NotSupportedException("set the headers before the first write: an in-process call runs no callbacks at that point");

    public override void OnCompleted(Func<object, Task> callback, object state) => _onCompleted.Push((callback, state));

    public void DisableBuffering()
    {
        // Every flush reaches the client at once.
    }

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        SendFileFallback.SendFileAsync(Stream, path, offset, count, cancellationToken);

    private HttpResponseMessage Start()
    {
        if (_message is null)
        {
            _message = new HttpResponseMessage((HttpStatusCode)StatusCode) { Content = new StreamContent(_body.OpenRead()) };
            foreach (var (name, values) in Headers)
            {
                if (!_message.Headers.TryAddWithoutValidation(name, values.ToString()))
                {
                    _message.Content.Headers.TryAddWithoutValidation(name, values.ToString());
                }
            }

            _response.TrySetResult(_message);
        }

        return _message;
    }
}
