using System.Security.Cryptography;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Records;

namespace ActorCluster.Archive.Objects;

internal enum LogObjectKind : byte
{
    Entries,

    /// <summary>The writer no longer had these entries. Only a later base leads past them.</summary>
    Gap,

    /// <summary>A promotion has ended the history.</summary>
    Seal,
}

/// <summary>
/// A run of committed entries. Its slot is the index after its predecessor's last entry, so all writers compete for the same name, and
/// the objects form one chain without overlaps.
/// </summary>
internal sealed record LogObject(LogObjectKind Kind, long First, long Last)
{
    private const int EntryHeaderBytes = 16;

    public string PreviousHash { get; private init; } = "";

    /// <summary>Set once the object is encoded or decoded.</summary>
    public string Hash { get; private init; } = "";

    /// <summary>The log's time when the writer began.</summary>
    public long ClockUnixMs { get; init; }

    /// <summary>The last index that the chain lacks. A base must reach it to be continued up to here.</summary>
    public long MissingThrough { get; init; }

    /// <summary>When the last gap was recorded; 0 without one.</summary>
    public long GapUnixMs { get; init; }

    /// <summary>The last entry that may have changed the data. Elections add entries that do not.</summary>
    public long LastCommand { get; init; }

    /// <summary>The name of the newest object of erasures, so that its loss is noticed; 0 without one.</summary>
    public long LastErasure { get; init; }

    /// <summary>The last entry that a lone member has applied while it could not read some events; 0 without one.</summary>
    public long DamagedThrough { get; init; }

    /// <summary>The live state's hash of positions after the last entry; null if the writer did not see that state.</summary>
    public long? Positions { get; init; }

    public IReadOnlyList<Entry> Entries { get; init; } = [];

    private static ReadOnlySpan<byte> Magic => "ACLOG1"u8;

    /// <summary>Stands for the predecessor of a history's first object.</summary>
    public static LogObject Before(History history) =>
        new(LogObjectKind.Gap, 0, history.FirstIndex - 1) { MissingThrough = history.FirstIndex - 1 };

    /// <exception cref="FormatException">It has another format.</exception>
    public static LogObject Decode(string name, byte[] bytes)
    {
        if (!bytes.AsSpan().StartsWith(Magic))
        {
            throw new FormatException($"{name} needs a later release of this program");
        }

        var reader = new CompactReader(bytes.AsMemory(Magic.Length));
        var header = new LogObject(reader.Choice<LogObjectKind>(), reader.Number(), reader.Number())
        {
            ClockUnixMs = reader.Number(),
            MissingThrough = reader.Number(),
            GapUnixMs = reader.Number(),
            LastCommand = reader.Number(),
            LastErasure = reader.Number(),
            DamagedThrough = reader.Number(),
            Positions = reader.OptionalNumber(),
            PreviousHash = reader.Text(),
        };
        var entries = new Entry[reader.Count()];
        for (var i = 0; i < entries.Length; i++)
        {
            entries[i] = new(new(new(reader.Number()), new(header.First + i)), (EntryKind)reader.Octet(), reader.Bytes());
        }

        return header with { Entries = entries, Hash = HashOf(bytes) };
    }

    public LogObject Next(LogObjectKind kind, long last) =>
        this with { Kind = kind, First = Last + 1, Last = last, PreviousHash = Hash, Hash = "", Positions = null, Entries = [] };

    /// <returns>The bytes, and this object with its hash and without its entries.</returns>
    public (ReadOnlyMemory<byte> Bytes, LogObject Header) Encode()
    {
        var writer = new RecordWriter();
        writer.Raw(Magic);
        writer.Numbers((byte)Kind, First, Last, ClockUnixMs, MissingThrough, GapUnixMs, LastCommand, LastErasure, DamagedThrough);
        writer.OptionalNumber(Positions);
        writer.Text(PreviousHash);
        writer.Number(Entries.Count);
        writer.Expect(Entries.Sum(entry => entry.Payload.Length + EntryHeaderBytes));
        foreach (var entry in Entries)
        {
            writer.Number(entry.Term.Value);
            writer.Octet((byte)entry.Kind);
            writer.Bytes(entry.Payload.Span);
        }

        return (writer.Written, this with { Entries = [], Hash = HashOf(writer.Written.Span) });
    }

    private static string HashOf(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));
}
