using System.Buffers;
using System.IO.Pipelines;
using System.Net;

namespace ActorCluster.Hosting.InProcess;

/// <summary>
/// A response that streams. A slow reader holds the writer back. After an abort, flushes no longer wait and reads fail, so
/// that a part of a response never looks like the whole.
/// </summary>
internal sealed class ResponsePipe : ResponseWriter
{
    private static readonly PipeOptions Options = new(useSynchronizationContext: false);

    private readonly Pipe _pipe = new(Options);
    private readonly CancellationTokenSource _aborted = new();
    private readonly TaskCompletionSource<HttpResponseMessage?> _response = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HttpResponseMessage? _message;
    private volatile bool _isComplete;

    public override CancellationToken Aborted => _aborted.Token;

    /// <summary>Completes once the headers are final; with null if the call is aborted before that.</summary>
    public Task<HttpResponseMessage?> Response => _response.Task;

    public override long UnflushedBytes => _pipe.Writer.UnflushedBytes;

    /// <summary>The client's end. Disposing of it aborts a response that is not complete.</summary>
    public Stream OpenRead() => new ReadingEnd(this);

    /// <summary>Wakes both sides. It completes neither end, because their threads may still be using the pipe's pooled buffers.</summary>
    public override void Abort()
    {
        if (!_isComplete)
        {
            _aborted.CancelAsync().Observe("the abort of a request");
            _pipe.Reader.CancelPendingRead();
            _pipe.Writer.CancelPendingFlush();
            _response.TrySetResult(null);
        }
    }

    public override Task EndAsync()
    {
        var message = Start();
        foreach (var (name, values) in Trailers)
        {
            message.TrailingHeaders.TryAddWithoutValidation(name, values.ToString());
        }

        Complete();
        return Task.CompletedTask;
    }

    public override void Advance(int bytes) => _pipe.Writer.Advance(bytes);

    public override Memory<byte> GetMemory(int sizeHint = 0) => _pipe.Writer.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _pipe.Writer.GetSpan(sizeHint);

    public override void CancelPendingFlush() => _pipe.Writer.CancelPendingFlush();

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Start();
        return _aborted.IsCancellationRequested
            ? new(new FlushResult(isCanceled: false, isCompleted: true))
            : _pipe.Writer.FlushAsync(cancellationToken);
    }

    public override void Complete(Exception? exception = null)
    {
        _isComplete = true;
        _pipe.Writer.Complete(exception);
    }

    private HttpResponseMessage Start()
    {
        if (_message is null)
        {
            _message = new HttpResponseMessage((HttpStatusCode)StatusCode) { Content = new StreamContent(OpenRead()) };
            foreach (var (name, values) in Headers)
            {
                if (!_message.Headers.TryAddWithoutValidation(name, values.ToString()))
                {
                    _message.Content.Headers.TryAddWithoutValidation(name, values.ToString());
                }
            }

            HasStarted = true;
            _response.TrySetResult(_message);
        }

        return _message;
    }

    private async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        var read = _aborted.IsCancellationRequested ? default : await _pipe.Reader.ReadAsync(cancellationToken).ConfigureAwait(false);
        if (_aborted.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new IOException("the call was aborted before its response ended");
        }

        var count = (int)Math.Min(read.Buffer.Length, buffer.Length);
        var taken = read.Buffer.Slice(0, count);
        taken.CopyTo(buffer.Span);
        _pipe.Reader.AdvanceTo(taken.End);
        return count;
    }

    private sealed class ReadingEnd(ResponsePipe pipe) : SequentialStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            pipe.ReadAsync(buffer, cancellationToken);

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            pipe.ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override int Read(byte[] buffer, int offset, int count) => ReadAsync(buffer, offset, count).GetAwaiter().GetResult();

        protected override void Dispose(bool disposing)
        {
            pipe.Abort();
            base.Dispose(disposing);
        }
    }
}
