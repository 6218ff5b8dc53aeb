using ActorCluster.Core.Records;
using ActorCluster.Core.Workflows;

namespace ActorCluster.Core.Subscriptions;

/// <summary>The bytes of subscriptions in the store and the log. Each reader throws a <see cref="FormatException"/> for others.</summary>
internal static class SubscriptionCoding
{
    private enum Verb : byte
    {
        Put = 1,
        Delete = 2,
        Deliver = 3,
    }

    public static ReadOnlyMemory<byte> Encode(SubscriptionOperation operation)
    {
        var writer = new RecordWriter();
        switch (operation)
        {
            case PutSubscription put:
                writer.Octet((byte)Verb.Put);
                writer.Raw(Row(put.Subscription).Span);
                writer.Flag(put.IsFromFirst);
                break;
            case DeleteSubscription delete:
                writer.Octet((byte)Verb.Delete);
                Array.ForEach([delete.Topic, delete.Group], writer.Text);
                writer.Flag(delete.IsOrphan);
                break;
            case DeliverEvents deliver:
                writer.Octet((byte)Verb.Deliver);
                Array.ForEach([deliver.Topic, deliver.Group], writer.Text);
                writer.Number(deliver.Generation);
                writer.Text(deliver.Workflow);
                writer.List(deliver.Events, WriteEffect);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(operation), operation, "an operation that has no wire form");
        }

        return writer.Written;
    }

    public static SubscriptionOperation Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        SubscriptionOperation operation = (Verb)reader.Octet() switch
        {
            Verb.Put => new PutSubscription(Read(ref reader), reader.Flag()),
            Verb.Delete => new DeleteSubscription(reader.Text(), reader.Text(), reader.Flag()),
            Verb.Deliver => new DeliverEvents(reader.Text(), reader.Text(), reader.Number(), reader.Text(), reader.List(ReadEffect)),
            var other => throw new FormatException($"a change of a subscription has no verb {other}"),
        };
        return reader.IsAtEnd ? operation : throw new FormatException("a change of a subscription has an unknown part");
    }

    public static ReadOnlyMemory<byte> Row(Subscription row)
    {
        var writer = new RecordWriter();
        writer.Numbers((long)row.Action, row.IsKeyId ? 1 : 0);
        Array.ForEach([row.Topic, row.Group, row.Workflow, row.EventType, row.Version, row.SignalName, row.Owner], writer.Text);
        return writer.Written;
    }

    public static Subscription ReadRow(byte[] row) => FieldCoding.Decode(row, Read);

    private static Subscription Read(ref CompactReader reader)
    {
        var (action, isKeyId) = ((SubscriptionAction)reader.Octet(), reader.Flag());
        return !Enum.IsDefined(action)
            ? throw new FormatException($"a subscription has no action {action}")
            : new(reader.Text(), reader.Text(), action, reader.Text())
            {
                IsKeyId = isKeyId,
                EventType = reader.Text(),
                Version = reader.Text(),
                SignalName = reader.Text(),
                Owner = reader.Text(),
            };
    }

    private static void WriteEffect(RecordWriter writer, EventEffect delivered)
    {
        var (offset, effect, problem) = delivered;
        writer.Number(offset);
        writer.Bytes(effect is null ? [] : WorkflowCoding.Encode(effect).Span);
        writer.Text(problem);
    }

    private static EventEffect ReadEffect(ref CompactReader reader)
    {
        var (offset, effect) = (reader.Number(), reader.Bytes());
        return new(offset, effect.IsEmpty ? null : WorkflowCoding.Decode(effect), reader.Text());
    }
}
