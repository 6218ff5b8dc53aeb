using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Topics;

/// <summary>Removes the delayed events of a key that are not appended yet. It is no error if there are none.</summary>
/// <param name="Topic">The topic, which need not exist.</param>
/// <param name="Key">The key.</param>
/// <param name="Type">Only events of this type; empty for all.</param>
internal sealed record CancelDelayed(string Topic, string Key, string Type) : RuleOperation, ICommitWrite
{
    public static CancelDelayed Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        var decoded = new CancelDelayed(reader.Text(), reader.Text(), reader.Text());
        return reader.IsAtEnd ? decoded : throw new FormatException("a cancellation of delayed events has an unknown part");
    }

    public void Describe(RecordWriter effects)
    {
        effects.Octet(7);
        effects.Number((long)StableId.Of([Topic, Key, Type]));
    }

    public override Rejection? Check(RuleContext context) => Names.Check("topic", Topic)
        ?? (Key.Length == 0 ? new(RejectionReason.Invalid, "the key is empty: only delayed events with a key can be canceled") : null);

    public override OperationResult Apply(RuleContext context)
    {
        var events = context.Get<EventStore>();
        var topic = events.TopicOf(Topic);
        var count = topic.Delayed.Cancel(Key, Type);
        if (count > 0)
        {
            events.Touch(topic);
        }

        return new StreamChanged(count);
    }
}
