using ActorCluster.Core.Events;
using ActorCluster.Core.Keys.Portable;
using ActorCluster.Core.Machine;

namespace ActorCluster.Core.StateMachine;

/// <summary>
/// The replicated state as a stream of bytes, format version 1. Unless stated otherwise, numbers are varints, and byte strings and text
/// (UTF-8) are prefixed with their length.
/// <code>
/// stream  := "ACSTATE" version-octet block…
/// block   := kind-octet length(4 octets, little-endian) content
/// 1 Head    the first block: term index (of the last entry applied) clock configuration revision compacted-revision
/// 2 Keys    records in the format of <see cref="KvCursor"/>
/// 3 Events  records in the format of <see cref="Events.EventCursor"/>
/// 4 Sagas   records in the format of <see cref="Sagas.SagaCursor"/>
/// 6 Leases  records in the format of <see cref="LeaseCursor"/>
/// 8 Auth    records in the format of <see cref="Auth.AuthCursor"/>
/// 14 Actors records in the format of <see cref="ActorStores.ActorCursor"/>
/// 15 Format the log format of <see cref="AgreeOnFormat"/>
/// 16 Rows   records in the format of <see cref="Storage.PortableRows"/>
/// 17 Index  in a backup: records in the format of <see cref="Events.Streams.IndexRecords"/>
/// 5 End     the last block: number-of-preceding-blocks addition…
/// addition := kind-octet content
/// 1 Traces  records in the format of <see cref="TraceRecords"/>
/// 2 ChangeOrder  records in the format of <see cref="ChangeOrder"/>
/// 3 LastErasure  the index of the last entry that erased something, so that a transfer need not compare newer events
/// 4 IndexBytes   in a backup: about how much disk space the index of streams takes after a restore
/// </code>
/// Blocks of one kind are contiguous, and the kinds appear in numeric order, except that End comes last. A reader refuses an unknown
/// version or block kind, because skipping it would lose data. A reader skips unknown additions, and the first releases skip all additions.
/// Additions hold only data that a member can do without, so members of different releases can send each other their states.
/// </summary>
internal static class StateFormat
{
    public const byte Version = 1;

    /// <summary>The size of the stream's first bytes: the magic string and the version.</summary>
    public const int PreambleSize = 8;

    /// <summary>The size of a block's kind and length fields.</summary>
    public const int BlockHeaderSize = 5;

    /// <summary>
    /// The size at which a block ends, unless a single record is larger. Writing this much takes a fraction of a millisecond.
    /// </summary>
    public const int BlockSize = 32 << 10;

    public static ReadOnlySpan<byte> Magic => "ACSTATE"u8;

    /// <summary>The kind of a block as <see cref="StateCursor.Next"/> returns it. The first one includes the preamble.</summary>
    public static Block KindOf(ReadOnlyMemory<byte> block) => block.Span.StartsWith(Magic) ? Block.Head : (Block)block.Span[0];

    /// <summary>The content of an addition to the last block; empty if it has none of this kind.</summary>
    public static ReadOnlyMemory<byte> AdditionIn(ReadOnlyMemory<byte> end, Addition wanted)
    {
        var reader = new CompactReader(end[BlockHeaderSize..]);
        reader.Number();
        while (!reader.IsAtEnd)
        {
            var kind = (Addition)reader.Octet();
            var content = reader.Bytes();
            if (kind == wanted)
            {
                return content;
            }
        }

        return default;
    }

    internal enum Block : byte
    {
        None = 0,
        Head = 1,
        Keys = 2,
        Events = 3,
        Sagas = 4,
        End = 5,
        Leases = 6,
        Auth = 8,
        Actors = 14,
        Format = 15,
        Rows = 16,
        Index = 17,
    }

    internal enum Addition : byte
    {
        Traces = 1,
        ChangeOrder = 2,
        LastErasure = 3,
        IndexBytes = 4,
    }
}
