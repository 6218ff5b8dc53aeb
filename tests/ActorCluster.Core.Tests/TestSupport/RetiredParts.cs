using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Forgetting;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Tests.TestSupport;

/// <summary>Encodes the parts of a commit that earlier releases have written as operations of their own. Nodes only read these.</summary>
internal static class RetiredParts
{
    public static ReadOnlyMemory<byte> Encode(RequireDelivery required) =>
        WriterOf([required.Topic, required.Group, required.Member], required.Generation, required.Offset, required.Delivery).Written;

    public static ReadOnlyMemory<byte> Encode(RequireStreamVersion required) => required.LastOffset is { } offset
        ? WriterOf([required.Topic, required.Key], required.Version, offset).Written
        : WriterOf([required.Topic, required.Key], required.Version).Written;

    public static ReadOnlyMemory<byte> Encode(CancelDelayed cancel) => WriterOf([cancel.Topic, cancel.Key, cancel.Type]).Written;

    public static ReadOnlyMemory<byte> Encode(ForgetStream forget)
    {
        var writer = WriterOf([forget.Topic, forget.Key]);
        writer.Texts(forget.WorkflowIds);
        return writer.Written;
    }

    private static RecordWriter WriterOf(string[] texts, params long[] numbers)
    {
        var writer = new RecordWriter();
        Array.ForEach(texts, writer.Text);
        Array.ForEach(numbers, writer.Number);
        return writer;
    }
}
