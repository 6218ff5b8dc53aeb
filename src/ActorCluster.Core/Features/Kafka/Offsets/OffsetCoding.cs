using ActorCluster.Core.Formats;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Kafka.Offsets;

/// <summary>An operation that <see cref="OffsetCoding"/> writes.</summary>
internal interface IOffsetOperation : IHandCoded
{
    int IHandCoded.Kind => LogKind.KafkaOffsets;

    void IHandCoded.Write(RecordWriter writer) => OffsetCoding.Write(writer, (GroupOperation)this);
}

/// <summary>The log's form of <see cref="LogKind.KafkaOffsets"/>: the group, a verb, and the other parameters.</summary>
internal static class OffsetCoding
{
    private enum Verb : byte
    {
        Commit = 0,
        Delete = 1,
        Expire = 2,
    }

    public static void Write(RecordWriter writer, GroupOperation operation)
    {
        writer.Text(operation.Group);
        switch (operation)
        {
            case CommitWithEpochs commit:
                writer.Octet((byte)Verb.Commit);
                KafkaCoding.Write(writer, commit.Sender);
                writer.Number(commit.SeenIndex);
                writer.List(commit.Commits, WriteCommit);
                break;
            case DeleteOffsets delete:
                writer.Octet((byte)Verb.Delete);
                writer.List(delete.Partitions, WritePartition);
                break;
            case ExpireGroup expire:
                writer.Octet((byte)Verb.Expire);
                writer.Number(expire.RetentionMs);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(operation), operation, "it has another kind");
        }
    }

    /// <exception cref="FormatException">The bytes are no such operation.</exception>
    public static KafkaOperation Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        var group = reader.Text();
        KafkaOperation operation = (Verb)reader.Octet() switch
        {
            Verb.Commit => new CommitWithEpochs(group, KafkaCoding.ReadName(ref reader), reader.Number(), reader.List(ReadCommit)),
            Verb.Delete => new DeleteOffsets(group, reader.List(ReadPartition)),
            Verb.Expire => new ExpireGroup(group, reader.Number()),
            var verb => throw new FormatException($"an operation on offsets has no verb {verb}"),
        };
        return reader.IsAtEnd ? operation : throw new FormatException($"a {operation.GetType().Name} has an unknown part");
    }

    public static void WriteCommit(RecordWriter writer, PartitionCommit commit)
    {
        writer.Text(commit.Topic);
        writer.Numbers(commit.Partition, commit.Offset);
        writer.Text(commit.Metadata);
        writer.Number(commit.LeaderEpoch);
    }

    public static PartitionCommit ReadCommit(ref CompactReader reader) =>
        new(reader.Text(), (int)reader.Number(), reader.Number(), reader.Text(), (int)reader.Number());

    public static void WritePartition(RecordWriter writer, PartitionName name)
    {
        writer.Text(name.Topic);
        writer.Number(name.Partition);
    }

    public static PartitionName ReadPartition(ref CompactReader reader) => new(reader.Text(), (int)reader.Number());
}
