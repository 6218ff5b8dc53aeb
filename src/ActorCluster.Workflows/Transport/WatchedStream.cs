using ActorCluster.Client.Wire;

namespace ActorCluster.Workflows.Transport;

/// <summary>The body of a worker's stream. It breaks when its node is cut off, and the worker's next stream goes to another node.</summary>
internal sealed class WatchedStream : Stream
{
    private readonly Stream _body;
    private readonly NodeWatch _watch;
    private readonly NodeCalls _node;
    private readonly CancellationToken _cutOff;
    private readonly CancellationTokenSource _closed = new();
    private readonly Task _watching;

    private WatchedStream(Stream body, NodeWatch watch, NodeCalls node)
    {
        _body = body;
        _watch = watch;
        _node = node;
        _cutOff = watch.CutOffToken(node);
        _watching = watch.RunAsync(node, _closed.Token);
    }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public static string CutOffMessage(NodeCalls node) => $"{node.Endpoint} is cut off from the leader";

    public static async Task WrapAsync(HttpResponseMessage response, NodeWatch watch, NodeCalls node)
    {
        var body = await response.Content.ReadAsStreamAsync().ConfigureAwait(false);
        var watched = new StreamContent(new WatchedStream(body, watch, node));
        watched.Headers.ContentType = response.Content.Headers.ContentType;
        response.Content = watched;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_watching.IsFaulted)
        {
            await _watching.ConfigureAwait(false);
        }

        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _cutOff);
        try
        {
            var count = await _body.ReadAsync(buffer, either.Token).ConfigureAwait(false);
            if (count == 0 && !buffer.IsEmpty)
            {
                // A node ends the stream only if it stops or cannot serve the worker, and says so in the trailers.
                _watch.Leave(_node);
            }

            return count;
        }
        catch (OperationCanceledException) when (_cutOff.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new IOException(CutOffMessage(_node));
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Flush()
    {
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _closed.Cancel();
            _body.Dispose();
        }

        base.Dispose(disposing);
    }
}
