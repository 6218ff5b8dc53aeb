using System.Runtime.Serialization;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using ActorCluster.Journal.Marked;
using ActorCluster.Journal.Segments;
using ActorCluster.Replication.Persistence;
using Akka.Actor;
using Akka.Serialization;

// Settings refer to this type by name, so the name must not change.
namespace ActorCluster.Raft;

/// <summary>
/// Serializes the journal's events: a version byte, a checksum (CRC-32C, four bytes, little-endian) of the rest, then the event. An event
/// that is damaged or of a later version is refused; for a damaged one, the error says which event it is.
/// </summary>
internal sealed class JournalSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system), IBufferSerializer
{
    private const string JoinedManifest = "J";
    private const string StartedManifest = "B";
    private const string BelongsToManifest = "K";
    private const string PeerStartedManifest = "P";
    private const string HardStateManifest = "H";
    private const string EntriesManifest = "E";
    private const string CompactedManifest = "C";
    private const string InstalledManifest = "S";

    /// <inheritdoc />
    public override int Identifier => 4101;

    /// <inheritdoc />
    public override string Manifest(object o) => o switch
    {
        JournalEvent.Joined => JoinedManifest,
        JournalEvent.Started => StartedManifest,
        JournalEvent.BelongsTo => BelongsToManifest,
        JournalEvent.PeerStarted => PeerStartedManifest,
        JournalEvent.HardStateChanged => HardStateManifest,
        JournalEvent.EntriesAppended => EntriesManifest,
        JournalEvent.Compacted => CompactedManifest,
        JournalEvent.SnapshotInstalled => InstalledManifest,
        _ => throw new ArgumentOutOfRangeException(nameof(o), o, "not an event of the journal"),
    };

    /// <inheritdoc />
    public override byte[] ToBinary(object obj) => RowFrame.Seal(CompactWriter.Encode(obj, Write, RowFrame.HeaderSize));

    /// <inheritdoc />
    public override object FromBinary(byte[] bytes, string manifest)
    {
        if (RowFrame.UnknownVersionOf(bytes) is { } version)
        {
            throw new SerializationException($"an event of the journal has version {version}");
        }

        var body = bytes.AsMemory(RowFrame.HeaderSize);
        if (!RowFrame.IsIntact(bytes))
        {
            var problem = $"the journal is damaged: {Place(body, manifest)} has a wrong checksum";
            return SqlMarks.Of(system) is null ? throw new SerializationException(problem) : new DamagedEvent(problem);
        }

        try
        {
            var reader = new CompactReader(body);
            return Read(ref reader, manifest);
        }
        catch (FormatException cause)
        {
            throw new SerializationException($"the journal is damaged: {Place(body, manifest)} cannot be read: {cause.Message}", cause);
        }
    }

    int IBufferSerializer.SizeOf(object value)
    {
        var counting = CompactWriter.Counting();
        Write(ref counting, value);
        return RowFrame.HeaderSize + counting.Length;
    }

    void IBufferSerializer.Write(object value, Span<byte> target)
    {
        var writer = CompactWriter.Into(target[RowFrame.HeaderSize..]);
        Write(ref writer, value);
        RowFrame.Seal(target);
    }

    private void Write(ref CompactWriter writer, object journalEvent)
    {
        switch (journalEvent)
        {
            case JournalEvent.Started started:
                MemberIdentityCoding.Write(ref writer, started.DataId);
                MemberIdentityCoding.Write(ref writer, started.Boot);
                break;
            case JournalEvent.BelongsTo belongs:
                MemberIdentityCoding.Write(ref writer, belongs.ClusterId);
                break;
            case JournalEvent.PeerStarted started:
                writer.Text(started.Name.Name);
                MemberIdentityCoding.Write(ref writer, started.MemberId);
                MemberIdentityCoding.Write(ref writer, started.DataId);
                MemberIdentityCoding.Write(ref writer, started.Boot);
                break;
            case JournalEvent.Joined joined:
                writer.Number((long)joined.MemberId);
                writer.Bytes(joined.Known.Encode().Span);
                break;
            case JournalEvent.HardStateChanged changed:
                Write(ref writer, changed.State);
                break;
            case JournalEvent.EntriesAppended appended:
                EntryCoding.Write(ref writer, appended.Previous, appended.Entries);
                break;
            case JournalEvent.Compacted compacted:
                EntryCoding.Write(ref writer, compacted.Base);
                writer.Bytes(compacted.At.Encode().Span);
                Write(ref writer, compacted.State);
                writer.Number((long)(compacted.MemberId ?? 0));
                writer.Number(compacted.Met.Count);
                foreach (var met in compacted.Met)
                {
                    writer.Text(Manifest(met));
                    Write(ref writer, met);
                }

                Write(ref writer, compacted.Held);
                break;
            case JournalEvent.SnapshotInstalled installed:
                EntryCoding.Write(ref writer, installed.Snapshot.Last);
                writer.Bytes(installed.At.Encode().Span);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(journalEvent), journalEvent, "not an event of the journal");
        }
    }

    private static JournalEvent Read(ref CompactReader reader, string manifest)
    {
        switch (manifest)
        {
            case JoinedManifest:
                return new JournalEvent.Joined((ulong)reader.Number(), Configuration.Decode(reader.Bytes().Span));
            case StartedManifest:
                return new JournalEvent.Started(MemberIdentityCoding.ReadData(ref reader), MemberIdentityCoding.ReadBoot(ref reader));
            case BelongsToManifest:
                return new JournalEvent.BelongsTo(MemberIdentityCoding.ReadId(ref reader));
            case PeerStartedManifest:
                var name = new Core.NodeId(reader.Text());
                return new JournalEvent.PeerStarted(
                    name,
                    MemberIdentityCoding.ReadId(ref reader),
                    MemberIdentityCoding.ReadData(ref reader),
                    MemberIdentityCoding.ReadBoot(ref reader));
            case HardStateManifest:
                return new JournalEvent.HardStateChanged(ReadHardState(ref reader));
            case EntriesManifest:
                var (previous, entries) = EntryCoding.Read(ref reader);
                return new JournalEvent.EntriesAppended(previous, entries);
            case CompactedManifest:
                var (begin, at) = (EntryCoding.ReadId(ref reader), Configuration.Decode(reader.Bytes().Span));
                return new JournalEvent.Compacted(
                    begin, at, ReadHardState(ref reader), ReadMemberId(ref reader))
                { Met = ReadMet(ref reader), Held = ReadHeld(ref reader) };
            case InstalledManifest:
                return new JournalEvent.SnapshotInstalled(
                    new SnapshotId(EntryCoding.ReadId(ref reader)), Configuration.Decode(reader.Bytes().Span));
            default:
                throw new FormatException($"its manifest is '{manifest}'");
        }
    }

    private static void Write(ref CompactWriter writer, HardState state)
    {
        writer.Number(state.Term.Value);
        EntryCoding.Write(ref writer, state.VotedFor);
    }

    /// <summary>The spans end the event, so that earlier releases pass over them.</summary>
    private static void Write(ref CompactWriter writer, IReadOnlyList<RowSpan> held)
    {
        foreach (var span in held)
        {
            span.Write(ref writer);
        }
    }

    private static RowSpan[] ReadHeld(ref CompactReader reader)
    {
        List<RowSpan> held = [];
        while (!reader.IsAtEnd)
        {
            held.Add(RowSpan.Read(ref reader));
        }

        return [.. held];
    }

    private static HardState ReadHardState(ref CompactReader reader) => new(new Term(reader.Number()), EntryCoding.ReadNode(ref reader));

    /// <summary>Null for an initial member, and in events of an earlier version, which did not write the ID.</summary>
    private static ulong? ReadMemberId(ref CompactReader reader) =>
        !reader.IsAtEnd && reader.Number() is var id and not 0 ? (ulong)id : null;

    /// <summary>Empty in events of an earlier version, which did not write this list.</summary>
    private static JournalEvent[] ReadMet(ref CompactReader reader)
    {
        if (reader.IsAtEnd)
        {
            return [];
        }

        var met = new JournalEvent[reader.Count()];
        for (var i = 0; i < met.Length; i++)
        {
            met[i] = Read(ref reader, reader.Text());
        }

        return met;
    }

    /// <summary>Describes a damaged event for an error message. The result is a guess, because the bytes cannot be trusted.</summary>
    private static string Place(ReadOnlyMemory<byte> body, string manifest) => manifest switch
    {
        EntriesManifest => $"the event with the entries after {FirstEntryIn(body)}",
        CompactedManifest => $"the compaction through {FirstEntryIn(body)}",
        InstalledManifest => $"the snapshot through {FirstEntryIn(body)}",
        JoinedManifest => "the first event of a member that was added",
        StartedManifest => "the event of a start",
        BelongsToManifest => "the event that names the cluster",
        PeerStartedManifest => "the event of another member's start",
        _ => "a change of the term or the vote",
    };

    private static string FirstEntryIn(ReadOnlyMemory<byte> body)
    {
        try
        {
            var reader = new CompactReader(body);
            return $"{EntryCoding.ReadId(ref reader)}";
        }
        catch (FormatException)
        {
            return "an entry that cannot be read";
        }
    }
}
