using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events.Groups;

/// <summary>
/// The receive at the end of a handler's commit. It asks for one event, which takes the place of the acknowledged one. The member's ticket
/// makes it safe to repeat, so a lost response costs that event no attempt.
/// <code>
/// acknowledge 1, receive with ticket 7   → 2, in delivery 1; the response is lost
/// receive with ticket 7                  → 2, in delivery 1, with its whole time
/// </code>
/// </summary>
internal static class ReceiveNext
{
    /// <summary>Keeps a commit short. A member that gets nothing continues with an ordinary receive.</summary>
    public const int MaxScanned = 256;

    public static ReceiveEvents Of(string topic, string group, string member, long ticket, long fallbackRedeliverAfterMs) =>
        new(topic, group, member, MaxEvents: 1)
        {
            Ticket = ticket,
            FallbackRedeliverAfterMs = fallbackRedeliverAfterMs,
            OnePerKey = true,
            IsScanShort = true,
            StandsIn = true,
            CreateAt = null,
        };

    public static ReadOnlyMemory<byte> Encode(ReceiveEvents receive)
    {
        var writer = new RecordWriter();
        Array.ForEach([receive.Topic, receive.Group, receive.Member], writer.Text);
        writer.Numbers(receive.Ticket, receive.FallbackRedeliverAfterMs);
        return writer.Written;
    }

    public static ReceiveEvents Decode(ReadOnlyMemory<byte> bytes) =>
        ChangeCoding.Whole(bytes, (ref from) => Of(from.Text(), from.Text(), from.Text(), from.Number(), from.Number()));
}
