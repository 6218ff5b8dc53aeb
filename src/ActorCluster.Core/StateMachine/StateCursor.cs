using System.Buffers.Binary;
using ActorCluster.Core.Events;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Records;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.Storage;
using static ActorCluster.Core.StateMachine.StateFormat;

namespace ActorCluster.Core.Machine;

/// <summary>
/// Serializes the state as of the call to <see cref="ReplicatedState.BeginSnapshot()"/>, block by block, while commands are applied between
/// the blocks. Always dispose the cursor, even if the snapshot is abandoned: until then the state keeps data that it would otherwise
/// discard.
/// </summary>
internal sealed class StateCursor : IDisposable
{
    private readonly RecordWriter _block = new();
    private readonly StateHead _head;
    private readonly int _blockSize;
    private readonly TraceRecords _traces;
    private readonly Queue<(Block Kind, IRecordSource Source)> _parts = [];
    private long _blocks;
    private bool _isEnded;

    internal StateCursor(StateHead head, int blockSize, TraceRecords traces, params IEnumerable<(Block Kind, IRecordSource? Source)> parts)
    {
        (_head, _blockSize, _traces) = (head, blockSize, traces);
        foreach (var (kind, source) in parts)
        {
            if (source is { IsUnused: false })
            {
                _parts.Enqueue((kind, source));
            }
            else
            {
                source?.Dispose();
            }
        }
    }

    /// <summary>The last entry applied to the serialized state.</summary>
    public EntryId Applied => _head.Applied;

    /// <summary>The configuration at that entry.</summary>
    public Configuration Configuration => _head.Configuration;

    /// <summary>The records of <see cref="Keys.Portable.ChangeOrder"/>.</summary>
    internal RecordWriter? ChangeOrder { get; init; }

    internal Events.EventCursor? Events { get; init; }

    /// <summary>The content of <see cref="Addition.LastErasure"/>; null unless the stream refers to event files.</summary>
    internal long? LastErasure { get; init; }

    /// <summary>Gives <see cref="Addition.IndexBytes"/>, once the index is written.</summary>
    internal DiskEstimate? IndexSize { get; init; }

    /// <summary>The next bytes of the stream, which the caller then owns; null at the end of the stream.</summary>
    public ReadOnlyMemory<byte>? Next()
    {
        if (_isEnded)
        {
            return null;
        }

        if (_blocks == 0)
        {
            return WriteHeadBlock();
        }

        _block.Begin(_blockSize + (_blockSize / 2) + BlockHeaderSize, BlockHeaderSize);
        if (_parts.TryPeek(out var part))
        {
            if (!part.Source.Write(_block, BlockHeaderSize + _blockSize))
            {
                _parts.Dequeue().Source.Dispose();
            }

            return FinishBlock(part.Kind);
        }

        _isEnded = true;
        _block.Number(_blocks);
        WriteAddition(Addition.Traces, _traces.Take());
        WriteAddition(Addition.ChangeOrder, ChangeOrder?.Written ?? default);
        WriteNumber(Addition.LastErasure, LastErasure);
        WriteNumber(Addition.IndexBytes, IndexSize is { Bytes: > 0 } ? IndexSize.Bytes : null);
        return FinishBlock(Block.End);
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

    private void WriteNumber(Addition kind, long? number)
    {
        if (number is not null)
        {
            var content = new RecordWriter();
            content.Number(number.Value);
            WriteAddition(kind, content.Written);
        }
    }

    private void WriteAddition(Addition kind, ReadOnlyMemory<byte> content)
    {
        if (!content.IsEmpty)
        {
            _block.Octet((byte)kind);
            _block.Bytes(content.Span);
        }
    }

    private ReadOnlyMemory<byte> WriteHeadBlock()
    {
        _block.Begin(256, PreambleSize + BlockHeaderSize);
        _head.Write(_block);
        var bytes = FinishBlock(Block.Head, PreambleSize);
        Magic.CopyTo(bytes.Span);
        bytes.Span[PreambleSize - 1] = StateFormat.Version;
        return bytes;
    }

    private Memory<byte> FinishBlock(Block kind, int offset = 0)
    {
        _blocks++;
        var bytes = _block.Take();
        var block = bytes.Span[offset..];
        block[0] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(block[1..], block.Length - BlockHeaderSize);
        return bytes;
    }
}
