using System.Buffers.Binary;
using Google.Protobuf;

namespace ActorCluster.Client.Wire.Batching;

/// <summary>Reads the messages of a gRPC stream, with one read for all that have arrived.</summary>
internal sealed class MessageReader<T>(Stream source, MessageParser<T> parser, int maxMessageBytes)
    where T : class, IMessage<T>
{
    private const int HeaderSize = GrpcClient.FrameHeaderSize;

    private byte[] _buffer = new byte[16 << 10];
    private int _start;
    private int _end;

    /// <summary>The next message; null at the end of the stream.</summary>
    /// <exception cref="IOException">The stream has broken, or has something else than such messages.</exception>
    public async ValueTask<T?> ReadAsync()
    {
        while (_end - _start < NextFrameBytes())
        {
            MakeRoom();
            var count = await source.ReadAsync(_buffer.AsMemory(_end)).ConfigureAwait(false);
            if (count == 0)
            {
                return _end == _start ? null : throw new EndOfStreamException("the stream ends within a message");
            }

            _end += count;
        }

        var frame = _buffer.AsSpan(_start, NextFrameBytes());
        _start += frame.Length;
        return parser.ParseFrom(frame[HeaderSize..]);
    }

    /// <summary>Until a frame's header has arrived, this is the size of the header.</summary>
    private int NextFrameBytes()
    {
        if (_end - _start < HeaderSize)
        {
            return HeaderSize;
        }

        var length = BinaryPrimitives.ReadUInt32BigEndian(_buffer.AsSpan(_start + 1));
        if (_buffer[_start] != 0 || length > maxMessageBytes)
        {
            throw new IOException($"a message is compressed, or has more than {maxMessageBytes} bytes");
        }

        return HeaderSize + (int)length;
    }

    private void MakeRoom()
    {
        var needed = NextFrameBytes();
        var unread = _buffer.AsSpan(_start.._end);
        if (needed > _buffer.Length)
        {
            _buffer = new byte[needed];
        }

        unread.CopyTo(_buffer);
        _start = 0;
        _end = unread.Length;
    }
}
