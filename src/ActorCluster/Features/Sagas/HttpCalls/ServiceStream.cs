namespace ActorCluster.Sagas.HttpCalls;

/// <summary>
/// A connection to a service. A server of HTTP/1.0, such as Python's <c>http.server</c>, closes it after one answer without saying so.
/// .NET would send the next call there, which then fails. So this adds <c>Connection: close</c> behind such a status line.
/// </summary>
/// <param name="connection">The stream to the service.</param>
/// <param name="place">Its place among the connections that stay open. Without one, it is closed after any answer.</param>
internal sealed class ServiceStream(Stream connection, IDisposable? place) : SequentialStream
{
    private bool _isDecided;
    private int _position;
    private ReadOnlyMemory<byte> _pending;

    public override bool CanWrite => true;

    private static ReadOnlySpan<byte> Version => "HTTP/1.0"u8;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        !_pending.IsEmpty ? new(TakePending(buffer.Span))
        : _isDecided ? connection.ReadAsync(buffer, cancellationToken)
        : ReadStatusLineAsync(buffer, cancellationToken);

    public override int Read(byte[] buffer, int offset, int count) => _pending.IsEmpty
        ? Inspect(buffer.AsSpan(offset, connection.Read(buffer, offset, count)))
        : TakePending(buffer.AsSpan(offset, count));

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        connection.WriteAsync(buffer, cancellationToken);

    public override void Write(byte[] buffer, int offset, int count) => connection.Write(buffer, offset, count);

    public override Task FlushAsync(CancellationToken cancellationToken) => connection.FlushAsync(cancellationToken);

    public override void Flush() => connection.Flush();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            connection.Dispose();
            place?.Dispose();
        }

        base.Dispose(disposing);
    }

    private async ValueTask<int> ReadStatusLineAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        var count = await connection.ReadAsync(buffer, cancellationToken);
        return Inspect(buffer.Span[..count]);
    }

    /// <returns>How many of the bytes go to the reader now. The others follow behind the added header.</returns>
    private int Inspect(ReadOnlySpan<byte> read)
    {
        for (var i = 0; i < read.Length && !_isDecided; i++, _position++)
        {
            if (_position < Version.Length)
            {
                _isDecided = place is not null && read[i] != Version[_position];
            }
            else if (read[i] == '\n')
            {
                (_isDecided, _pending) = (true, (byte[])[.. "Connection: close\r\n"u8, .. read[(i + 1)..]]);
                return i + 1;
            }
        }

        return read.Length;
    }

    private int TakePending(Span<byte> buffer)
    {
        var count = Math.Min(buffer.Length, _pending.Length);
        _pending.Span[..count].CopyTo(buffer);
        _pending = _pending[count..];
        return count;
    }
}
