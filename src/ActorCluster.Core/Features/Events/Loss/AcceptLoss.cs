using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Loss;

/// <summary>Turns lost offsets into a gap, which readers pass. Groups and read models count the events as missed.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="First">If retention has removed this offset, the topic begins after <paramref name="Last"/> instead.</param>
/// <param name="Last">The last lost offset.</param>
internal sealed record AcceptLoss(string Topic, long First, long Last) : RuleOperation
{
    public static AcceptLoss Decode(ReadOnlyMemory<byte> content) =>
        FieldCoding.Decode(content, static (ref from) => new AcceptLoss(from.Text(), from.Number(), from.Number()));

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new RecordWriter();
        writer.Text(Topic);
        writer.Numbers(First, Last);
        return writer.Written;
    }

    public override Rejection? Check(RuleContext context) =>
        First >= 1 && First <= Last && Last <= context.Get<EventStore>().TopicOf(Topic).Log.Last
            ? null
            : new(RejectionReason.Invalid, $"topic '{Topic}' has no offsets {First} to {Last}");

    public override OperationResult Apply(RuleContext context)
    {
        var topic = context.Get<EventStore>().TopicOf(Topic);
        if (Last < topic.Log.First)
        {
            return new TopicChanged();
        }

        foreach (var group in topic.Groups.Values)
        {
            group.MissOpen(First, Last);
        }

        if (First < topic.Log.First)
        {
            topic.Remove(Last);
        }
        else
        {
            topic.DropAsMissed(First, Last);
            topic.Compactor.Forget(First, Last);
        }

        topic.Reweigh();
        return new TopicChanged();
    }
}
