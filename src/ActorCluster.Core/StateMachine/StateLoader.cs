using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using ActorCluster.Core.ActorStores;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Keys.Portable;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.Storage;
using static ActorCluster.Core.StateMachine.StateFormat;

namespace ActorCluster.Core.Machine;

/// <summary>
/// Builds a state from the bytes that a <see cref="StateCursor"/> wrote. The loader says how many bytes it needs next and takes exactly
/// that many, so that the bytes need not be copied:
/// <code>
/// while (!loader.IsComplete) loader.Take(the next loader.Needed bytes)
/// </code>
/// The loaded state may point into the buffers that were passed in.
/// </summary>
internal sealed class StateLoader
{
    private readonly IStore _store;
    private readonly EventStore _events;
    private readonly SagaStore _sagas;
    private StateHead? _head;
    private ActorLoader? _actors;
    private KvLoader? _keys;
    private IndexRecords.Loader? _index;
    private Topic? _lastTopic;
    private Block _blockKind = Block.None;
    private AuthState _auth = AuthState.Empty;
    private long _blocks;
    private ReadOnlyMemory<byte> _changeOrder;
    private Phase _phase = Phase.Preamble;

    /// <summary>Creates a loader for a state in memory.</summary>
    public StateLoader()
        : this(new MemoryStore())
    {
    }

    /// <param name="store">An empty store; for a checkpoint's stream, the checkpoint's store.</param>
    internal StateLoader(IStore store)
    {
        _store = store;
        _events = new EventStore(store);
        _sagas = new SagaStore(store);
    }

    private enum Phase
    {
        Preamble,
        Header,
        Content,
    }

    /// <summary>
    /// How many bytes to pass next; 0 once the state is complete. The value is read from the stream, so a value larger than the rest of the
    /// stream means that the stream is damaged.
    /// </summary>
    public int Needed { get; private set; } = PreambleSize;

    /// <summary>The event files that the stream refers to, as passed to <see cref="ReplicatedState.BeginSnapshotBeside"/>.</summary>
    public IReadOnlyList<IEventFile> EventFiles { get; init; } = [];

    /// <summary>The events that were read so far.</summary>
    public EventArchive EventArchive => _events.Archive;

    /// <summary>Whether the whole state is read.</summary>
    [MemberNotNullWhen(true, nameof(State))]
    public bool IsComplete => State is not null;

    /// <summary>The state; null before it is complete.</summary>
    public ReplicatedState? State { get; private set; }

    /// <inheritdoc cref="ChunkSource.Unpack"/>
    internal Unpacker? Unpack { get; init; }

    /// <inheritdoc cref="ChunkSource.ReadBatch"/>
    internal Func<BatchId, ReadOnlyMemory<byte>>? ReadBatch { get; init; }

    private ChunkSource Chunks => field ??= new(EventFiles, Unpack, ReadBatch);

    /// <summary>Takes the next <see cref="Needed"/> bytes; they must not change afterwards.</summary>
    /// <exception cref="FormatException">The bytes are not a state in a known format version.</exception>
    public void Take(ReadOnlyMemory<byte> bytes)
    {
        if (IsComplete || bytes.Length != Needed)
        {
            throw new ArgumentException($"{bytes.Length} bytes, where {Needed} are wanted", nameof(bytes));
        }

        switch (_phase)
        {
            case Phase.Preamble:
                CheckPreamble(bytes.Span);
                (_phase, Needed) = (Phase.Header, BlockHeaderSize);
                break;
            case Phase.Header:
                (_blockKind, Needed) = ReadHeader(bytes.Span);
                _phase = Phase.Content;
                if (Needed == 0)
                {
                    TakeContent(default);
                }

                break;
            default:
                TakeContent(bytes);
                break;
        }
    }

    /// <summary>Takes a whole block, as <see cref="StateCursor.Next"/> returns it.</summary>
    internal void TakeBlock(ReadOnlyMemory<byte> block)
    {
        while (!block.IsEmpty)
        {
            var length = Needed;
            Take(block[..length]);
            block = block[length..];
        }
    }

    private static void CheckPreamble(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.StartsWith(Magic))
        {
            throw new FormatException("these bytes are not a state of ActorCluster's");
        }

        if (bytes[^1] != StateFormat.Version)
        {
            throw new FormatException(
                $"the state is written in version {bytes[^1]}; this program knows {StateFormat.Version}: "
                + "start one that is not older than the one that wrote it");
        }
    }

    private (Block Kind, int Length) ReadHeader(ReadOnlySpan<byte> bytes)
    {
        var kind = (Block)bytes[0];
        var length = BinaryPrimitives.ReadInt32LittleEndian(bytes[1..]);
        if (kind == Block.None || !Enum.IsDefined(kind))
        {
            throw new FormatException($"the state has a block of kind {bytes[0]}, which this program does not know");
        }

        var isInOrder = _blockKind == Block.None
            ? kind == Block.Head
            : (kind >= _blockKind || kind == Block.End) && kind != Block.Head;
        if (!isInOrder || length < 0)
        {
            throw new FormatException($"the state has a block {kind} of length {length} after a block {_blockKind}");
        }

        return (kind, length);
    }

    private void TakeContent(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        if (_blockKind == Block.End)
        {
            var expected = reader.Number();
            while (!reader.IsAtEnd)
            {
                ReadAddition((Addition)reader.Octet(), reader.Bytes());
            }

            Complete(expected);
            return;
        }

        if (_blockKind == Block.Head)
        {
            _head = StateHead.Read(ref reader);
            _keys = new KvLoader(_store, _head.Revision, _head.Compacted);
        }

        while (!reader.IsAtEnd)
        {
            ReadRecord(ref reader);
        }

        _blocks++;
        (_phase, Needed) = (Phase.Header, BlockHeaderSize);
    }

    private void ReadRecord(ref CompactReader reader)
    {
        switch (_blockKind)
        {
            case Block.Leases:
                _keys!.ReadLease(ref reader);
                break;
            case Block.Auth:
                _auth = AuthCursor.Read(ref reader, _auth);
                break;
            case Block.Actors:
                (_actors ??= new ActorLoader(_store)).Read(ref reader, EventFiles);
                break;
            case Block.Format:
                _events.Format = FormatCursor.Read(ref reader);
                break;
            case Block.Rows:
                PortableRows.Read(ref reader, _store);
                break;
            case Block.Index:
                (_index ??= new(_events)).Read(ref reader);
                break;
            case Block.Keys:
                _keys!.ReadVersion(ref reader);
                break;
            case Block.Events:
                EventCursor.Read(ref reader, _events, Chunks, ref _lastTopic);
                break;
            case Block.Sagas:
                _sagas.Restore(SagaCursor.Read(ref reader));
                break;
            default:
                throw new FormatException($"the state's block {_blockKind} is longer than it should be");
        }
    }

    private void ReadAddition(Addition kind, ReadOnlyMemory<byte> content)
    {
        if (kind == Addition.ChangeOrder)
        {
            _changeOrder = content;
        }

        if (kind == Addition.Traces)
        {
            TraceRecords.Read(content, _events.Restore, _sagas.Restore);
        }
    }

    private void Complete(long expected)
    {
        if (expected != _blocks)
        {
            throw new FormatException($"the state has {_blocks} blocks of {expected}");
        }

        Needed = 0;
        _index?.Complete();
        var kv = _keys!.Complete(_changeOrder);
        State = new ReplicatedState(_store, _head!, kv, _events, _sagas, _actors?.State) { Auth = _auth };
    }
}
