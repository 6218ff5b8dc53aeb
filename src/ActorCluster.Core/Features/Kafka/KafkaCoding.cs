using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Kafka;

/// <summary>
/// The log's form of Kafka's operations. Each reader throws a <see cref="FormatException"/> for other bytes.
/// <code>
/// produce   := (topic partition producer epoch sequence base-timestamp count records)…    see <see cref="KafkaRecords"/>
/// A transactional batch has a marked epoch, and its seen-index after the sequence.
/// A compressed batch has this in place of its count: 0 count bytes has-keyless max-timestamp codec unpacked-bytes
/// operation := verb, and then the parameters of its record in their order. A list begins with its length, an optional part with a flag.
/// </code>
/// </summary>
internal static class KafkaCoding
{
    private enum Verb : byte
    {
        NewProducer = 0,
        Shape = 1,
        DeleteRecords = 2,
        Join = 3,
        Hear = 4,
        Remove = 5,
        DeleteGroup = 6,
        Commit = 7,
    }

    /// <summary>What stands before a batch's records, which are not copied for that.</summary>
    public static ReadOnlyMemory<byte> HeadOfBatch(
        string topic, int partition, BatchSequence sequence, long baseUnixMs, int count, int recordsLength)
    {
        var writer = new RecordWriter();
        writer.Text(topic);
        writer.Number(partition);
        sequence.Write(writer);
        writer.Numbers(baseUnixMs, count, recordsLength);
        return writer.Written;
    }

    /// <summary>The head of a compressed batch has the result of its scan, so that no node has to decompress it to apply it.</summary>
    public static ReadOnlyMemory<byte> HeadOfPackedBatch(
        string topic, int partition, BatchSequence sequence, RawBatch scanned, int codec, int packedLength)
    {
        var writer = new RecordWriter();
        writer.Text(topic);
        writer.Number(partition);
        sequence.Write(writer);
        writer.Numbers(((KafkaForm)scanned.Pieces[0].Form).BaseUnixMs, 0);
        writer.Numbers(scanned.Count, scanned.Bytes, scanned.HasKeyless ? 1 : 0, scanned.MaxUnixMs!.Value);
        writer.Numbers(codec, scanned.Pieces.Sum(piece => piece.Content.Length), packedLength);
        return writer.Written;
    }

    public static ProduceBatches DecodeProduce(ReadOnlyMemory<byte> bytes) => DecodeProduce(bytes, unpack: null);

    /// <param name="bytes">The operation.</param>
    /// <param name="unpack">Null if its kind has no compressed batches.</param>
    public static ProduceBatches DecodeProduce(ReadOnlyMemory<byte> bytes, Unpacker? unpack)
    {
        List<ProducedBatch> batches = [];
        for (var reader = new CompactReader(bytes); !reader.IsAtEnd;)
        {
            var (topic, partition) = (reader.Text(), (int)reader.Number());
            var sequence = BatchSequence.Read(ref reader);
            var (baseUnixMs, count) = (reader.Number(), (int)reader.Number());
            var events = count == 0 && unpack is not null
                ? ReadPacked(ref reader, baseUnixMs, unpack)
                : KafkaRecords.Read(reader.Bytes(), count, baseUnixMs);
            batches.Add(new(topic, partition, sequence, events));
        }

        return new(batches);
    }

    public static ReadOnlyMemory<byte> Encode(KafkaOperation operation)
    {
        var writer = new RecordWriter();
        switch (operation)
        {
            case NewProducer:
                Begin(Verb.NewProducer);
                break;
            case ShapeTopic shape:
                Begin(Verb.Shape, shape.Topic);
                writer.Flag(shape.IsNew);
                writer.OptionalNumber(shape.Partitions);
                writer.OptionalNumber(shape.MaxAgeMs);
                writer.OptionalNumber(shape.PartitionBytes);
                break;
            case DeleteRecords delete:
                Begin(Verb.DeleteRecords, delete.Topic);
                writer.Numbers(delete.Partition, delete.Offset);
                break;
            case JoinMember join:
                Begin(Verb.Join, join.Group, join.ProtocolType);
                Write(writer, join.Member);
                writer.Flag(join.MayBeNew);
                break;
            case HearMember hear:
                Begin(Verb.Hear, hear.Group);
                Write(writer, hear.Sender);
                writer.Flag(hear.Assignments is not null);
                writer.List(hear.Assignments ?? [], static (to, each) => WriteNamed(to, each.Member, each.Assignment));
                break;
            case RemoveMembers remove:
                Begin(Verb.Remove, remove.Group);
                writer.List(remove.Members, Write);
                break;
            case DeleteKafkaGroup delete:
                Begin(Verb.DeleteGroup, delete.Group);
                break;
            case CommitOffsets commit:
                Begin(Verb.Commit, commit.Group);
                Write(writer, commit.Sender);
                writer.Number(commit.SeenIndex);
                writer.List(commit.Commits, Write);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(operation), operation, "it has another kind");
        }

        return writer.Written;

        void Begin(Verb verb, params string[] texts)
        {
            writer.Octet((byte)verb);
            Array.ForEach(texts, writer.Text);
        }
    }

    public static KafkaOperation Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        KafkaOperation operation = (Verb)reader.Octet() switch
        {
            Verb.NewProducer => new NewProducer(),
            Verb.Shape => new ShapeTopic(
                reader.Text(), reader.Flag(), reader.OptionalNumber(), reader.OptionalNumber(), reader.OptionalNumber()),
            Verb.DeleteRecords => new DeleteRecords(reader.Text(), (int)reader.Number(), reader.Number()),
            Verb.Join => new JoinMember(reader.Text(), reader.Text(), ReadMember(ref reader), reader.Flag()),
            Verb.Hear => new HearMember(
                reader.Text(), ReadName(ref reader), (reader.Flag(), reader.List(ReadNamed)) is (true, var all) ? all : null),
            Verb.Remove => new RemoveMembers(reader.Text(), reader.List(ReadName)),
            Verb.DeleteGroup => new DeleteKafkaGroup(reader.Text()),
            Verb.Commit => new CommitOffsets(reader.Text(), ReadName(ref reader), reader.Number(), reader.List(ReadCommit)),
            var verb => throw new FormatException($"an operation for Kafka has no verb {verb}"),
        };
        return reader.IsAtEnd ? operation : throw new FormatException($"a {operation.GetType().Name} has an unknown part");
    }

    public static void Write(RecordWriter writer, KafkaMember member)
    {
        Write(writer, new MemberName(member.Id, member.Instance, 0));
        Array.ForEach([member.ClientId, member.Host], writer.Text);
        writer.Numbers(member.SessionMs, member.RebalanceMs);
        writer.List(member.Protocols, static (to, each) => WriteNamed(to, each.Name, each.Metadata));
    }

    public static KafkaMember ReadMember(ref CompactReader reader)
    {
        var (id, instance, _) = ReadName(ref reader);
        return new(
            id, instance, reader.Text(), reader.Text(), (int)reader.Number(), (int)reader.Number(),
            Array.ConvertAll(reader.List(ReadNamed), each => new MemberProtocol(each.Name, each.Bytes)));
    }

    private static RawBatch ReadPacked(ref CompactReader reader, long baseUnixMs, Unpacker unpack)
    {
        var records = new EventTally(reader.Number(), reader.Number());
        var hasKeyless = reader.Flag();
        var form = new KafkaForm(baseUnixMs, reader.Number(), 0, (int)reader.Number(), (int)reader.Number(), unpack);
        return new([new(reader.Bytes(), (int)records.Count, records.Bytes, form)]) { HasKeyless = hasKeyless };
    }

    public static void Write(RecordWriter writer, MemberName name)
    {
        Array.ForEach([name.Id, name.Instance ?? ""], writer.Text);
        writer.Number(name.Generation);
    }

    public static MemberName ReadName(ref CompactReader reader) =>
        new(reader.Text(), reader.Text() is { Length: > 0 } instance ? instance : null, (int)reader.Number());

    private static void Write(RecordWriter writer, PartitionCommit commit)
    {
        writer.Text(commit.Topic);
        writer.Numbers(commit.Partition, commit.Offset);
        writer.Text(commit.Metadata);
    }

    private static PartitionCommit ReadCommit(ref CompactReader reader) =>
        new(reader.Text(), (int)reader.Number(), reader.Number(), reader.Text());

    private static void WriteNamed(RecordWriter writer, string name, byte[] bytes)
    {
        writer.Text(name);
        writer.Bytes(bytes);
    }

    private static (string Name, byte[] Bytes) ReadNamed(ref CompactReader reader) => (reader.Text(), reader.Bytes().ToArray());
}
