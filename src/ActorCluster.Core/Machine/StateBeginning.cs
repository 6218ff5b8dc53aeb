using System.Buffers.Binary;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Raft;
using static ActorCluster.Core.Machine.StateFormat;

namespace ActorCluster.Core.Machine;

/// <summary>
/// The first block of a written state. Only it names the members, so another one makes the state that of another cluster.
/// </summary>
public sealed class StateBeginning
{
    private readonly StateHead _head;

    /// <param name="bytes">The start of the stream.</param>
    /// <exception cref="FormatException">They are no state of a version that is known here.</exception>
    public StateBeginning(ReadOnlyMemory<byte> bytes)
    {
        new StateLoader().Take(bytes[..PreambleSize]);
        Length = PreambleSize + BlockHeaderSize + BinaryPrimitives.ReadInt32LittleEndian(bytes.Span[(PreambleSize + 1)..]);
        var reader = new CompactReader(bytes[(PreambleSize + BlockHeaderSize)..]);
        _head = StateHead.Read(ref reader);
    }

    /// <summary>How many bytes of the stream it takes.</summary>
    public int Length { get; }

    public EntryId Applied => _head.Applied;

    public Revision Revision => _head.Revision;

    /// <summary>When the last command came in, in milliseconds since 1970.</summary>
    public long NowUnixMs => _head.NowUnixMs;

    /// <summary>The bytes that take its place in a cluster with other members.</summary>
    public ReadOnlyMemory<byte> For(Configuration members)
    {
        using var cursor = new StateCursor(_head with { Configuration = members }, BlockSize, new TraceRecords());
        return cursor.Next()!.Value;
    }
}
