using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using ActorCluster.Core.ActorStores;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Sagas;
using static ActorCluster.Core.Machine.StateFormat;

namespace ActorCluster.Core.Machine;

/// <summary>
/// Makes a state of what a <see cref="StateCursor"/> wrote. It says how many bytes it wants next and takes exactly these, so that nobody copies them:
/// <code>
/// while (!loader.IsComplete) loader.Take(the next loader.Needed bytes)
/// </code>
/// Keys and values stay where they are, in the bytes that it was given.
/// </summary>
public sealed class StateLoader
{
    private readonly LeaseTable _leases = new();
    private readonly List<KeyAlarm> _alarms = [];
    private readonly KeyTree.Builder _keys = new();
    private readonly EventStore _events = new();
    private readonly SagaStore _sagas = new();
    private StateHead? _head;
    private ActorLoader? _actors;
    private KeyHistory? _lastKey;
    private Topic? _lastTopic;
    private Block _last = Block.None;
    private AuthState _auth = AuthState.Empty;
    private long _blocks;
    private ReadOnlyMemory<byte> _changeOrder;
    private Reading _reading = Reading.Preamble;

    private enum Reading
    {
        Preamble,
        Header,
        Content,
    }

    /// <summary>How many bytes are to be given next; 0 once it is complete. From the stream itself: more than what is left of it means damage.</summary>
    public int Needed { get; private set; } = PreambleSize;

    /// <summary>The files that the stream refers to, as <see cref="ReplicatedState.BeginSnapshotBeside"/> was given them.</summary>
    public IReadOnlyList<IEventFile> EventFiles { get; init; } = [];

    /// <summary>The events that were read so far.</summary>
    public EventArchive EventArchive => _events.Archive;

    /// <summary>Whether the whole state is read.</summary>
    [MemberNotNullWhen(true, nameof(State))]
    public bool IsComplete => State is not null;

    /// <summary>The state; null before it is complete.</summary>
    public ReplicatedState? State { get; private set; }

    /// <summary>Moves ended sagas to an archive as they are read. The state goes on using it.</summary>
    public void Use(ISagaArchive archive) => _sagas.Use(archive);

    /// <summary>Takes the next <see cref="Needed"/> bytes; they must not change afterwards.</summary>
    /// <exception cref="FormatException">They are no state of a version that is known here.</exception>
    public void Take(ReadOnlyMemory<byte> bytes)
    {
        if (IsComplete || bytes.Length != Needed)
        {
            throw new ArgumentException($"{bytes.Length} bytes, where {Needed} are wanted", nameof(bytes));
        }

        switch (_reading)
        {
            case Reading.Preamble:
                CheckPreamble(bytes.Span);
                (_reading, Needed) = (Reading.Header, BlockHeaderSize);
                break;
            case Reading.Header:
                (_last, Needed) = ReadHeader(bytes.Span);
                _reading = Reading.Content;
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

    private static void CheckPreamble(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.StartsWith(Magic))
        {
            throw new FormatException("these bytes are not a state of ActorCluster's");
        }

        if (bytes[^1] != StateFormat.Version)
        {
            throw new FormatException(
                $"the state is written in version {bytes[^1]}; this program knows {StateFormat.Version}: start one that is not older than the one that wrote it");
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

        var isInOrder = _last == Block.None ? kind == Block.Head : (kind >= _last || kind == Block.End) && kind != Block.Head;
        if (!isInOrder || length < 0)
        {
            throw new FormatException($"the state has a block {kind} of length {length} after a block {_last}");
        }

        return (kind, length);
    }

    private void TakeContent(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        if (_last == Block.End)
        {
            var expected = reader.Number();
            while (!reader.IsAtEnd)
            {
                ReadAddition((Addition)reader.Octet(), reader.Bytes());
            }

            Complete(expected);
            return;
        }

        if (_last == Block.Head)
        {
            _head = StateHead.Read(ref reader);
        }

        while (!reader.IsAtEnd)
        {
            ReadRecord(ref reader);
        }

        _blocks++;
        (_reading, Needed) = (Reading.Header, BlockHeaderSize);
    }

    private void ReadRecord(ref CompactReader reader)
    {
        switch (_last)
        {
            case Block.Leases:
                LeaseCursor.Read(ref reader, _leases, _alarms);
                break;
            case Block.Auth:
                _auth = AuthCursor.Read(ref reader, _auth);
                break;
            case Block.Actors:
                (_actors ??= new ActorLoader(_events.Archive)).Read(ref reader, EventFiles);
                break;
            case Block.Keys:
                KvCursor.Read(ref reader, _keys, ref _lastKey);
                break;
            case Block.Events:
                EventCursor.Read(ref reader, _events, EventFiles, ref _lastTopic);
                break;
            case Block.Sagas:
                _sagas.Restore(SagaCursor.Read(ref reader));
                break;
            default:
                throw new FormatException($"the state's block {_last} is longer than it should be");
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
        var kv = new KvStore(_head!.Revision, _head.Compacted, _keys.Build(), _leases, _alarms, new ChangeOrder(_changeOrder));
        State = new ReplicatedState(_head, kv, _events, _sagas, _actors?.State) { Auth = _auth };
    }
}
