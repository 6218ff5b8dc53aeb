using static ActorCluster.Core.Raft.JournalEvent;

namespace ActorCluster.Core.Raft.Log;

/// <summary>A member's response to a peer that has lost an entry. See <see cref="LogRepair"/>.</summary>
/// <param name="Piece">Entries that end with the lost one; none if this member lacks it.</param>
/// <param name="Base">This member has a snapshot in place of the entries through this one.</param>
/// <param name="At">The configuration after that entry.</param>
/// <param name="Last">Its last entry; null if its own log is damaged.</param>
/// <param name="Members">Its last configuration.</param>
internal sealed record LogOffer(EntriesAppended Piece, EntryId Base, Configuration At, EntryId? Last, Configuration Members)
{
    public const int PieceBytes = 1 << 20;

    public static LogOffer Of(RaftLog log, EntryId wanted)
    {
        var piece = PieceThrough(wanted, id => id != log.Base && log.Holds(id) ? (log[id.Index], log.IdAt(id.Index.Previous)) : null);
        return new(piece, log.Base, log.ConfigurationAt(log.Base.Index), log.Last, log.Configuration);
    }

    /// <summary>Collects an entry and those before it, until one is missing or the piece is full.</summary>
    public static EntriesAppended PieceThrough(EntryId last, Func<EntryId, (Entry Entry, EntryId Previous)?> find)
    {
        Stack<Entry> entries = [];
        for (var bytes = 0L; bytes < PieceBytes && find(last) is { } found; last = found.Previous)
        {
            entries.Push(found.Entry);
            bytes += found.Entry.Weight;
        }

        return new(last, [.. entries]);
    }

    public static LogOffer Decode(byte[] bytes)
    {
        var reader = new CompactReader(bytes);
        var (previous, entries) = EntryCoding.Read(ref reader);
        return new(
            new(previous, entries),
            EntryCoding.ReadId(ref reader),
            Configuration.Decode(reader.Bytes().Span),
            reader.Flag() ? EntryCoding.ReadId(ref reader) : null,
            Configuration.Decode(reader.Bytes().Span));
    }

    public byte[] Encode() => CompactWriter.Encode(this, Write);

    private static void Write(ref CompactWriter writer, LogOffer offer)
    {
        EntryCoding.Write(ref writer, offer.Piece.Previous, offer.Piece.Entries);
        EntryCoding.Write(ref writer, offer.Base);
        writer.Bytes(offer.At.Encode().Span);
        writer.Flag(offer.Last is not null);
        if (offer.Last is { } last)
        {
            EntryCoding.Write(ref writer, last);
        }

        writer.Bytes(offer.Members.Encode().Span);
    }
}
