using System.Buffers.Binary;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Raft;
using ActorCluster.Core.StateMachine;
using static ActorCluster.Core.StateMachine.StateFormat;

namespace ActorCluster.Core.Machine;

/// <summary>
/// The first block of a serialized state. No other block names the members, so replacing this block turns the state into that of another
/// cluster.
/// </summary>
internal sealed class StateBeginning
{
    private readonly StateHead _head;

    /// <param name="bytes">The start of the stream.</param>
    /// <exception cref="FormatException">The bytes are not a state in a known format version.</exception>
    public StateBeginning(ReadOnlyMemory<byte> bytes)
    {
        new StateLoader().Take(bytes[..PreambleSize]);
        Length = PreambleSize + BlockHeaderSize + BinaryPrimitives.ReadInt32LittleEndian(bytes.Span[(PreambleSize + 1)..]);
        var reader = new CompactReader(bytes[(PreambleSize + BlockHeaderSize)..]);
        _head = StateHead.Read(ref reader);
    }

    /// <summary>The length in bytes of the preamble and the first block.</summary>
    public int Length { get; }

    public EntryId Applied => _head.Applied;

    public Revision Revision => _head.Revision;

    /// <summary>When the last command arrived, in milliseconds since 1970.</summary>
    public long NowUnixMs => _head.NowUnixMs;

    /// <summary>The bytes that replace the preamble and the first block for a cluster with other members.</summary>
    public ReadOnlyMemory<byte> For(Configuration members) => Serialize(_head with { Configuration = members });

    /// <summary>The same for a state whose keys are at a later revision.</summary>
    public ReadOnlyMemory<byte> At(Revision revision) => Serialize(_head with { Revision = revision });

    private static ReadOnlyMemory<byte> Serialize(StateHead head)
    {
        using var cursor = new StateCursor(head, BlockSize, new TraceRecords());
        return cursor.Next()!.Value;
    }
}
