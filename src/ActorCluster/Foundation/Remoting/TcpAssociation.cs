using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ActorCluster.Remoting;

/// <summary>
/// One connection. A frame is the length of its payload, four bytes with the lowest first, and the payload. Messages that come while others
/// are being sent leave together after them, in one system call.
/// </summary>
internal sealed class TcpAssociation : AssociationHandle, IThreadPoolWorkItem
{
    private const int HeaderBytes = 4;
    private const int BufferBytes = 64 * 1024;

    // A connection that always has data must not keep its thread from other work.
    private const int ReadsPerTurn = 16;

    // Remoting's protocol wraps the largest payload into a little more.
    private const int EnvelopeBytes = 64;

    private readonly Socket _socket;
    private readonly SslStream? _tls;
    private readonly int _maxFrameBytes;
    private readonly long _maxWaitingBytes;
    private readonly TimeSpan _flushWait;
    private readonly ILoggingAdapter _log;
    private readonly TaskCompletionSource<bool> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private Queue<ByteString> _waiting = new();
    private Queue<ByteString> _batch = new();
    private long _waitingBytes;
    private bool _isSending;
    private bool _hasWritten;
    private bool _isClosing;

    public TcpAssociation(
        Address local, Address remote, Socket socket, SslStream? tls, TcpSettings settings, TimeSpan flushWait, ILoggingAdapter log)
        : base(local, remote)
    {
        _socket = socket;
        _tls = tls;
        _maxFrameBytes = settings.MaxPayloadBytes + EnvelopeBytes;
        _maxWaitingBytes = settings.MaxWaitingBytes;
        _flushWait = flushWait;
        _log = log;
        ReadHandlerSource = new TaskCompletionSource<IHandleEventListener>(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>Where this side has connected to; null if it has accepted the connection.</summary>
    public IPEndPoint? Dialled { get; init; }

    /// <summary>Null if the thread pool reads this connection.</summary>
    public ReadingThread? Reader { get; init; }

    /// <summary>Whether any byte has arrived.</summary>
    public bool HasReceived { get; private set; }

    /// <summary>Called when a node's greeting has arrived.</summary>
    public Action? OnGreeted { get; init; }

    /// <summary>Asked before remoting sees the other side's greeting. False closes the connection.</summary>
    public required Func<TcpAssociation, PeerGreeting, bool> Admits { get; init; }

    /// <summary>Ends with the connection. The result: whether everything that was accepted was sent.</summary>
    public Task<bool> WhenClosed => _closed.Task;

    /// <summary>What was accepted and is not sent.</summary>
    public long WaitingBytes => Interlocked.Read(ref _waitingBytes);

    public void Start() => ReceiveAsync().Observe("receiving from a peer", _log);

    /// <returns>False, and the message is not taken, where too much waits to be sent or the connection is closing.</returns>
    public override bool Write(ByteString payload)
    {
        lock (_gate)
        {
            (var isGreeting, _hasWritten) = (!_hasWritten, true);
            if (_isClosing || WaitingBytes >= _maxWaitingBytes)
            {
                // Until its greeting is taken, remoting ignores the end of a connection, and for 15 s neither dials nor hears that peer.
                return isGreeting;
            }

            _waiting.Enqueue(payload);
            Interlocked.Add(ref _waitingBytes, HeaderBytes + payload.Length);
            BeginSending();
            return true;
        }
    }

    /// <summary>Sends what waits, tells the other side that nothing follows, and closes when that side has closed too.</summary>
    [Obsolete("Remoting calls the overload with a reason.")]
    public override void Disassociate()
    {
        lock (_gate)
        {
            if (_isClosing)
            {
                return;
            }

            _isClosing = true;
            BeginSending();
        }

        CloseAsync().Observe("closing a connection", _log);

        async Task CloseAsync()
        {
            await ((Task)WhenClosed.WaitAsync(_flushWait)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _socket.Dispose();
            _closed.TrySetResult(false);
        }
    }

    /// <summary>Runs after the actor that wrote, on its thread as a rule, and so finds all that it wrote in one go.</summary>
    void IThreadPoolWorkItem.Execute() => SendAsync().Observe("sending to a peer", _log);

    private void BeginSending()
    {
        if (!_isSending)
        {
            _isSending = true;
            ActorChain.Queue(this);
        }
    }

    private async Task SendAsync()
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            while (TakeBatch())
            {
                var filled = 0;
                foreach (var payload in _batch)
                {
                    if (filled + HeaderBytes + payload.Length > buffer.Length && filled > 0)
                    {
                        await SendAsync(buffer.AsMemory(0, filled));
                        filled = 0;
                    }

                    BinaryPrimitives.WriteInt32LittleEndian(buffer.AsSpan(filled), payload.Length);
                    filled += HeaderBytes;
                    if (payload.Length <= buffer.Length - filled)
                    {
                        payload.Span.CopyTo(buffer.AsSpan(filled));
                        filled += payload.Length;
                    }
                    else
                    {
                        await SendAsync(buffer.AsMemory(0, filled));
                        await SendAsync(payload.Memory);
                        filled = 0;
                    }
                }

                await SendAsync(buffer.AsMemory(0, filled));
                _batch.Clear();
            }

            if (Volatile.Read(ref _isClosing))
            {
                _socket.Shutdown(SocketShutdown.Send);
            }
        }
        catch (Exception cause) when (IsBreak(cause))
        {
            // Ends the receiving side, which tells remoting. What was taken is lost, as with any connection that breaks.
            Volatile.Write(ref _isClosing, true);
            _socket.Dispose();
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private bool TakeBatch()
    {
        lock (_gate)
        {
            (_batch, _waiting) = (_waiting, _batch);
            return _isSending = _batch.Count > 0;
        }
    }

    private async ValueTask SendAsync(ReadOnlyMemory<byte> bytes)
    {
        if (_tls is not null && bytes.Length > 0)
        {
            await _tls.WriteAsync(bytes);
            Interlocked.Add(ref _waitingBytes, -bytes.Length);
            return;
        }

        while (bytes.Length > 0)
        {
            var sent = await _socket.SendAsync(bytes);
            Interlocked.Add(ref _waitingBytes, -sent);
            bytes = bytes[sent..];
        }
    }

    private ValueTask<int> ReadAsync(Memory<byte> buffer) =>
        _tls?.ReadAsync(buffer) ?? Reader?.ReadAsync(buffer) ?? _socket.ReceiveAsync(buffer);

    private static bool IsBreak(Exception cause) =>
        cause is SocketException or ObjectDisposedException or IOException or AuthenticationException;

    private async Task ReceiveAsync()
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            await ReceiveFramesAsync(buffer);
        }
        catch (Exception cause) when (IsBreak(cause))
        {
            _log.Debug("{0}: the connection broke: {1}", RemoteAddress, cause.Message);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
            Volatile.Write(ref _isClosing, true);
            _socket.Dispose();
            _tls?.Dispose();
            _closed.TrySetResult(WaitingBytes == 0);
        }

        (await ReadHandlerSource.Task).Notify(new Disassociated(DisassociateInfo.Unknown));
    }

    private async Task ReceiveFramesAsync(byte[] buffer)
    {
        // The first frame is a greeting of some hundred bytes: whatever else connects here is not given memory for a large one.
        var limit = BufferBytes - HeaderBytes;
        var (filled, isGreeted) = (0, false);
        List<ByteString> frames = [];
        var reads = 0;
        while (await ReadAsync(buffer.AsMemory(filled)) is > 0 and var received)
        {
            var listener = await ReadHandlerSource.Task;
            HasReceived = true;
            filled += received;
            var taken = 0;
            while (filled - taken >= HeaderBytes)
            {
                var length = BinaryPrimitives.ReadUInt32LittleEndian(buffer.AsSpan(taken));
                if (length > limit || length == 0)
                {
                    Deliver(listener, frames);
                    _log.Warning(
                        "Closed the connection to {0}: it announced a message of {1} bytes, and the limit is {2}{3}", RemoteAddress, length, limit,
                        isGreeted ? "" : $" for the first one. {GuessAtStranger(buffer)}");
                    return;
                }

                var there = Math.Min((int)length, filled - taken - HeaderBytes);
                if (there < length && length <= buffer.Length - HeaderBytes)
                {
                    break;
                }

                if (there < length)
                {
                    Deliver(listener, frames);
                }

                var payload = buffer.AsMemory(taken + HeaderBytes, there);
                taken += HeaderBytes + there;
                var frame = there == length ? ByteString.CopyFrom(payload.Span) : await ReceiveRestAsync(payload, (int)length);
                if (!isGreeted && PeerGreeting.Read(frame.Memory) is { } greeting)
                {
                    if (!Admits(this, greeting))
                    {
                        return;
                    }

                    OnGreeted?.Invoke();
                }

                limit = _maxFrameBytes;
                isGreeted = true;
                if (!Volatile.Read(ref _isClosing))
                {
                    frames.Add(frame);
                }
            }

            buffer.AsSpan(taken, filled - taken).CopyTo(buffer);
            filled -= taken;
            Deliver(listener, frames);
            if (Reader is null && ++reads % ReadsPerTurn == 0)
            {
                await Task.Yield();
            }
        }
    }

    /// <summary>Runs remoting's actors, and the role, on this thread.</summary>
    private static void Deliver(IHandleEventListener listener, List<ByteString> frames)
    {
        ActorChain.Run((listener, frames), static received =>
        {
            foreach (var frame in received.frames)
            {
                received.listener.Notify(new InboundPayload(frame));
            }
        });
        frames.Clear();
    }

    /// <summary>TLS begins with a record of type 22 and major version 3 (RFC 8446 §5.1).</summary>
    private static string GuessAtStranger(ReadOnlySpan<byte> first) => first is [22, 3, ..]
        ? "It speaks TLS, and this node does not: compare actorcluster.tls.peers of both"
        : "Another program than a node seems to have connected";

    /// <summary>Receives a frame that is larger than the buffer into memory of its own.</summary>
    private async Task<ByteString> ReceiveRestAsync(ReadOnlyMemory<byte> begin, int length)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(length);
        begin.CopyTo(bytes);
        for (var filled = begin.Length; filled < length;)
        {
            var received = await ReadAsync(bytes.AsMemory(filled));
            filled += received > 0 ? received : throw new SocketException((int)SocketError.ConnectionReset);
        }

        return UnsafeByteOperations.UnsafeWrap(bytes);
    }
}
