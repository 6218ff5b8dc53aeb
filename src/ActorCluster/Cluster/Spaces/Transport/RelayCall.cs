using System.Buffers.Binary;
using System.Text;
using System.Threading.Channels;
using ActorCluster.Replication.Peers;

namespace ActorCluster.Spaces.Transport;

/// <summary>A relayed call has ended early.</summary>
/// <param name="message">Why.</param>
/// <param name="isUntouched">Whether it is certain that the other node has done nothing.</param>
internal sealed class RelayException(string message, bool isUntouched = false) : IOException(message)
{
    public bool IsUntouched => isUntouched;
}

/// <summary>
/// One end of a call between two nodes: a stream of messages in each direction. A slow reader holds the other end's sender back. One task
/// may send while another one receives.
/// </summary>
/// <param name="send">Sends an item of this call to the other end.</param>
/// <param name="forget">Called once the call needs no more items.</param>
/// <param name="queue">Runs work on another stack than the caller's.</param>
internal sealed class RelayCall(Action<ParcelKind, ReadOnlyMemory<byte>> send, Action forget, Action<Action> queue) : IDisposable
{
    private const int WindowBytes = 256 << 10;

    private readonly Channel<ReadOnlyMemory<byte>> _inbox = Channel.CreateUnbounded<ReadOnlyMemory<byte>>();
    private readonly SemaphoreSlim _credited = new(0);
    private readonly CancellationTokenSource _aborted = new();
    private RelayException? _failure;
    private long _credit = WindowBytes;
    private int _consumed;
    private volatile bool _hasSentEnd;
    private volatile bool _hasReceivedEnd;

    public CancellationToken Aborted => _aborted.Token;

    /// <summary>Whether <see cref="ReceiveAsync"/> would return at once.</summary>
    public bool HasInput => _inbox.Reader.Count > 0 || _inbox.Reader.Completion.IsCompleted;

    /// <summary>The message must not change afterwards.</summary>
    /// <exception cref="RelayException">The call was aborted.</exception>
    public async ValueTask SendAsync(ReadOnlyMemory<byte> message)
    {
        while (_failure is null && Volatile.Read(ref _credit) <= 0)
        {
            await _credited.WaitAsync();
        }

        Interlocked.Add(ref _credit, -message.Length);
        send(ParcelKind.Data, _failure is null ? message : throw _failure);
    }

    public void End()
    {
        _hasSentEnd = true;
        send(ParcelKind.End, default);
    }

    /// <summary>The next message; null after the last.</summary>
    /// <exception cref="RelayException">The call was aborted before that.</exception>
    public async ValueTask<ReadOnlyMemory<byte>?> ReceiveAsync(CancellationToken cancellation = default)
    {
        if (!await _inbox.Reader.WaitToReadAsync(cancellation) || !_inbox.Reader.TryRead(out var message))
        {
            return _hasReceivedEnd ? default(ReadOnlyMemory<byte>?) : throw _failure!;
        }

        _consumed += message.Length;
        if (_consumed >= WindowBytes / 4)
        {
            var credit = new byte[sizeof(int)];
            BinaryPrimitives.WriteInt32LittleEndian(credit, _consumed);
            send(ParcelKind.Credit, credit);
            _consumed = 0;
        }

        return message;
    }

    /// <inheritdoc cref="ReceiveAsync"/>
    public async ValueTask<ReadOnlyMemory<byte>> RequireAsync(CancellationToken cancellation = default) =>
        await ReceiveAsync(cancellation) ?? throw new RelayException("the other node has ended the call early");

    public void Abort(RelayException failure)
    {
        if (Fail(failure))
        {
            send(ParcelKind.Abort, (byte[])[failure.IsUntouched ? (byte)1 : (byte)0, .. Encoding.UTF8.GetBytes(failure.Message)]);
        }
    }

    /// <summary>Takes an item from the other end.</summary>
    public void Take(ParcelItem item)
    {
        switch (item.Kind)
        {
            case ParcelKind.Data:
                _inbox.Writer.TryWrite(item.Bytes);
                break;
            case ParcelKind.End:
                _hasReceivedEnd = _failure is null;
                _inbox.Writer.TryComplete();
                break;
            case ParcelKind.Credit:
                var credit = BinaryPrimitives.ReadInt32LittleEndian(item.Bytes.Span);
                if (Interlocked.Add(ref _credit, credit) <= credit)
                {
                    _credited.Release();
                }

                break;
            default:
                Fail(new(Encoding.UTF8.GetString(item.Bytes.Span[1..]), isUntouched: item.Bytes.Span[0] == 1));
                break;
        }
    }

    /// <summary>Aborts the call unless both ends have ended it. The other end still reads all that was sent.</summary>
    public void Dispose()
    {
        if (!_hasSentEnd || !_hasReceivedEnd)
        {
            Abort(new("the other node has given up the call"));
        }

        forget();
    }

    private bool Fail(RelayException failure)
    {
        if (Interlocked.CompareExchange(ref _failure, failure, null) is not null)
        {
            return false;
        }

        _inbox.Writer.TryComplete();
        _credited.Release();
        queue(_aborted.Cancel);
        return true;
    }
}
