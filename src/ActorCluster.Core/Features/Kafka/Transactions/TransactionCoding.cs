using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Kafka.Transactions;

/// <summary>The log's form of the operations on transactions: the ID, a verb, and the other parameters in their order.</summary>
internal static class TransactionCoding
{
    private enum Verb : byte
    {
        Init = 0,
        Expire = 1,
        Extend = 2,
        Stage = 3,
        End = 4,
    }

    public static void Write(RecordWriter writer, TransactionOperation operation)
    {
        writer.Text(operation.Id);
        switch (operation)
        {
            case InitTransactions init:
                writer.Octet((byte)Verb.Init);
                writer.Numbers(init.TimeoutMs, init.Current.Id, init.Current.Epoch);
                break;
            case ExpireTransaction:
                writer.Octet((byte)Verb.Expire);
                break;
            case ExtendTransaction extend:
                Begin(writer, Verb.Extend, extend.Sender);
                writer.List(extend.Partitions, OffsetCoding.WritePartition);
                writer.Texts(extend.Groups);
                break;
            case StageOffsets stage:
                Begin(writer, Verb.Stage, stage.Sender);
                writer.Text(stage.Group);
                KafkaCoding.Write(writer, stage.Member);
                writer.List(stage.Commits, OffsetCoding.WriteCommit);
                break;
            case EndTransaction end:
                Begin(writer, Verb.End, end.Sender);
                writer.Flag(end.Commits);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(operation), operation, "it has no verb");
        }
    }

    /// <exception cref="FormatException">The bytes are no such operation.</exception>
    public static KafkaOperation Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        var id = reader.Text();
        KafkaOperation operation = (Verb)reader.Octet() switch
        {
            Verb.Init => new InitTransactions(id, reader.Number(), new(reader.Number(), (int)reader.Number())),
            Verb.Expire => new ExpireTransaction(id),
            Verb.Extend => new ExtendTransaction(ReadSender(id, ref reader), reader.List(OffsetCoding.ReadPartition), reader.Texts()),
            Verb.Stage => new StageOffsets(
                ReadSender(id, ref reader), reader.Text(), KafkaCoding.ReadName(ref reader), reader.List(OffsetCoding.ReadCommit)),
            Verb.End => new EndTransaction(ReadSender(id, ref reader), reader.Flag()),
            var verb => throw new FormatException($"an operation on transactions has no verb {verb}"),
        };
        return reader.IsAtEnd ? operation : throw new FormatException($"a {operation.GetType().Name} has an unknown part");
    }

    private static void Begin(RecordWriter writer, Verb verb, TransactionSender sender)
    {
        writer.Octet((byte)verb);
        writer.Numbers(sender.Producer.Id, sender.Producer.Epoch, sender.SeenIndex);
    }

    private static TransactionSender ReadSender(string id, ref CompactReader reader) =>
        new(id, new(reader.Number(), (int)reader.Number()), reader.Number());
}
