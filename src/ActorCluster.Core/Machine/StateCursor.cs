using System.Buffers.Binary;
using ActorCluster.Core.Raft;
using static ActorCluster.Core.Machine.StateFormat;

namespace ActorCluster.Core.Machine;

/// <summary>
/// Writes the state out as it was when <see cref="ReplicatedState.BeginSnapshot()"/> was called, block by block, while commands are applied between
/// the blocks. To be closed in the end, also where it is given up: until then the state keeps what it would forget.
/// </summary>
public sealed class StateCursor : IDisposable
{
    private readonly RecordWriter _block = new();
    private readonly StateHead _head;
    private readonly int _blockSize;
    private readonly TraceRecords _traces;
    private readonly Queue<(Block Kind, IRecordSource Source)> _parts;
    private long _blocks;
    private bool _isEnded;

    internal StateCursor(StateHead head, int blockSize, TraceRecords traces, params IEnumerable<(Block Kind, IRecordSource Source)> parts)
    {
        (_head, _blockSize, _traces) = (head, blockSize, traces);
        _parts = new(parts.Where(part => !part.Source.IsUnused));
    }

    /// <summary>The last entry that the written state has applied.</summary>
    public EntryId Applied => _head.Applied;

    /// <summary>The configuration there.</summary>
    public Configuration Configuration => _head.Configuration;

    /// <summary>The records of <see cref="Kv.ChangeOrder"/>.</summary>
    internal ReadOnlyMemory<byte> ChangeOrder { get; init; }

    /// <summary>The next bytes of the stream, the caller's own from now on; null after the last.</summary>
    public ReadOnlyMemory<byte>? Next()
    {
        if (_isEnded)
        {
            return null;
        }

        if (_blocks == 0)
        {
            return First();
        }

        _block.Begin(_blockSize + (_blockSize / 2) + BlockHeaderSize, BlockHeaderSize);
        if (_parts.TryPeek(out var part))
        {
            if (!part.Source.Write(_block, BlockHeaderSize + _blockSize))
            {
                _parts.Dequeue().Source.Dispose();
            }

            return End(part.Kind);
        }

        _isEnded = true;
        _block.Number(_blocks);
        Add(Addition.Traces, _traces.Take());
        Add(Addition.ChangeOrder, ChangeOrder);
        return End(Block.End);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _isEnded = true;
        while (_parts.TryDequeue(out var part))
        {
            part.Source.Dispose();
        }
    }

    private void Add(Addition kind, ReadOnlyMemory<byte> content)
    {
        if (!content.IsEmpty)
        {
            _block.Octet((byte)kind);
            _block.Bytes(content.Span);
        }
    }

    private ReadOnlyMemory<byte> First()
    {
        _block.Begin(256, PreambleSize + BlockHeaderSize);
        _head.Write(_block);
        var bytes = End(Block.Head, PreambleSize);
        Magic.CopyTo(bytes.Span);
        bytes.Span[PreambleSize - 1] = StateFormat.Version;
        return bytes;
    }

    private Memory<byte> End(Block kind, int at = 0)
    {
        _blocks++;
        var bytes = _block.Take();
        var whole = bytes.Span[at..];
        whole[0] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(whole[1..], whole.Length - BlockHeaderSize);
        return bytes;
    }
}
