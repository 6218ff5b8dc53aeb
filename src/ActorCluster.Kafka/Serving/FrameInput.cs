using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;

namespace ActorCluster.Kafka.Serving;

/// <summary>A request's bytes, and its share of the node's memory for uploads.</summary>
internal sealed class Frame(byte[] buffer, int length, IDisposable? claim) : IDisposable
{
    public Memory<byte> Bytes => buffer.AsMemory(0, length);

    public static Frame CopyOf(byte[] request)
    {
        var frame = new Frame(ArrayPool<byte>.Shared.Rent(request.Length), request.Length, claim: null);
        request.CopyTo(frame.Bytes);
        return frame;
    }

    public void Dispose()
    {
        claim?.Dispose();
        ArrayPool<byte>.Shared.Return(buffer);
    }
}

/// <summary>Reads a connection's frames. A large one waits for room, and is aborted if it then stalls while others wait.</summary>
internal sealed class FrameInput(PipeReader input, Uploads uploads, Mute mute, Action abort)
{
    private readonly Lock _gate = new();
    private long _takenBytes;
    private long _receivedBytes;
    private bool _isReading;

    /// <summary>The number of bytes before the latest frame.</summary>
    public long FrameStart { get; private set; }

    /// <summary>Includes the bytes that wait to be read. Any thread may call it.</summary>
    public long CountReceivedBytes()
    {
        lock (_gate)
        {
            if (!_isReading && input.TryRead(out var read))
            {
                Advance(read.Buffer, 0);
            }

            return _receivedBytes;
        }
    }

    /// <returns>Null if the client has closed the connection.</returns>
    /// <exception cref="FormatException">The frame is too large.</exception>
    public async Task<Frame?> ReadAsync(Func<int> maxBytes, CancellationToken cancellation)
    {
        FrameStart = _takenBytes;
        var prefix = new byte[sizeof(int)];
        if (!await FillAsync(prefix, claim: null, cancellation))
        {
            return null;
        }

        var length = BinaryPrimitives.ReadInt32BigEndian(prefix);
        if (length < 0 || length > maxBytes())
        {
            throw new FormatException(prefix is [0x16, 0x03, ..]
                ? "it begins a TLS handshake, but this node has no certificate for clients"
                : $"it announces a request of {(uint)length} bytes; the limit is {maxBytes()}");
        }

        await mute.WaitAsync(cancellation);
        var claim = length > MemoryBudget.SmallBytes ? await uploads.AdmitAsync(length, abort, cancellation) : null;
        var (frame, isWhole) = (new Frame(ArrayPool<byte>.Shared.Rent(length), length, claim), false);
        try
        {
            isWhole = await FillAsync(frame.Bytes, claim, cancellation);
            claim?.Abort = null;
            return isWhole ? frame : null;
        }
        finally
        {
            (isWhole ? null : frame)?.Dispose();
        }
    }

    private async Task<bool> FillAsync(Memory<byte> room, MemoryBudget.Claim? claim, CancellationToken cancellation)
    {
        while (!room.IsEmpty)
        {
            lock (_gate)
            {
                _isReading = true;
            }

            var read = await input.ReadAsync(cancellation);
            var taken = read.Buffer.Slice(0, Math.Min(room.Length, read.Buffer.Length));
            taken.CopyTo(room.Span);
            room = room[(int)taken.Length..];
            Advance(read.Buffer, taken.Length);
            claim?.Moved();
            if (read.IsCompleted && !room.IsEmpty)
            {
                return false;
            }
        }

        return true;
    }

    private void Advance(ReadOnlySequence<byte> buffer, long takenBytes)
    {
        lock (_gate)
        {
            _receivedBytes = _takenBytes + buffer.Length;
            _takenBytes += takenBytes;
            input.AdvanceTo(buffer.GetPosition(takenBytes));
            _isReading = false;
        }
    }
}
