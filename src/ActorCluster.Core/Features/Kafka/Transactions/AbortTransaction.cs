using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka.Transactions;

/// <summary>An operator ends the transaction that holds up a topic. The effect is that of its timeout.</summary>
internal sealed record AbortTransaction(string Topic, string Id) : RuleOperation, IHandCoded
{
    public int Kind => LogKind.AbortTransaction;

    public static AbortTransaction Decode(ReadOnlyMemory<byte> bytes) =>
        ChangeCoding.Whole(bytes, static (ref from) => new AbortTransaction(from.Text(), from.Text()));

    public void Write(RecordWriter writer)
    {
        writer.Text(Topic);
        writer.Text(Id);
    }

    public override Rejection? Check(RuleContext context)
    {
        var table = context.Open<TransactionTable>();
        var isOpenHere = table.Find(Id) is { IsOpen: true } open && table.PartitionsOf(open.Producer.Id).Any(each => each.Topic == Topic);
        return isOpenHere ? null : new(RejectionReason.NotFound, $"'{Id}' has no open transaction in topic '{Topic}'");
    }

    public override OperationResult Apply(RuleContext context)
    {
        var table = context.Open<TransactionTable>();
        var open = table.Find(Id)!;
        table.Save(open, open.Fence(context, open.Producer));
        return new Outcome();
    }
}
