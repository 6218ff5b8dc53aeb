using System.Buffers.Binary;
using ActorCluster.Core.Records;
using ActorCluster.Core.StateMachine;

namespace ActorCluster.Backups;

internal enum SideKind : byte
{
    Register = 0x81,
    Shared = 0x82,

    /// <summary>The highest version of any deleted register.</summary>
    RegisterFloor = 0x83,

    /// <summary>The next piece of a space's own backup. The version is the space's ID.</summary>
    Space = 0x84,

    /// <summary>The version is how far a restore raises each space's revision.</summary>
    SpaceBump = 0x85,

    /// <summary>A space could not be saved, so any pieces of it are void. The version is its ID, and the data is the reason.</summary>
    MissingSpace = 0x86,

    /// <summary>
    /// A restore has moved the events into files, which the data lists. The name and the version are the checksum and the size that the
    /// backup had before.
    /// </summary>
    EventFiles = 0x8A,
}

/// <summary>A backup's record of data beside the log. It is framed like a block of the state, with a kind that no block has.</summary>
internal sealed record SideRecord(SideKind Kind, string Name, long Version, ReadOnlyMemory<byte> Data)
{
    /// <summary>No space has this ID, so a restore ignores the record.</summary>
    private const long SingleSpaceVersion = 0;

    public bool NamesSingleSpace => Kind == SideKind.Space && Version == SingleSpaceVersion;

    /// <summary>Says that the backup's state is that of one space, and not the cluster's.</summary>
    public static SideRecord OfSingleSpace(string name) => new(SideKind.Space, name, SingleSpaceVersion, default);

    public static bool IsOne(ReadOnlyMemory<byte> block) => block.Span is [> 0x80, ..];

    /// <exception cref="FormatException">The record is truncated, or its kind is unknown.</exception>
    public static SideRecord Decode(ReadOnlyMemory<byte> block)
    {
        var reader = new CompactReader(block[StateFormat.BlockHeaderSize..]);
        return Enum.IsDefined((SideKind)block.Span[0])
            ? new((SideKind)block.Span[0], reader.Text(), reader.Number(), reader.Bytes())
            : throw new FormatException($"the backup has a record of kind {block.Span[0]}, which needs a later release");
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new RecordWriter();
        writer.Begin(Data.Length + Name.Length + 64, StateFormat.BlockHeaderSize);
        writer.Text(Name);
        writer.Number(Version);
        writer.Bytes(Data.Span);
        var block = writer.Take();
        block.Span[0] = (byte)Kind;
        BinaryPrimitives.WriteInt32LittleEndian(block.Span[1..], block.Length - StateFormat.BlockHeaderSize);
        return block;
    }
}
