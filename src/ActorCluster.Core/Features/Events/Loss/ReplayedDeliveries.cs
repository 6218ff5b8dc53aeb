using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Topics;

namespace ActorCluster.Core.Events.Loss;

/// <summary>
/// Keeps the acknowledgements that a restarted node replays over lost events, and the writes that were committed with them.
/// <code>
/// entry                  before the damage    replayed
/// receive                hands out 7          stops at the lost 7
/// acknowledge 7, put k   applied              would be a conflict, so 7 is handed to the member first
/// </code>
/// </summary>
internal static class ReplayedDeliveries
{
    public static void Restore(EventStore events, IReadOnlyList<Operation> operations, long nowUnixMs)
    {
        foreach (var operation in operations)
        {
            switch (operation)
            {
                case RequireDelivery required when Affected(events, required.Topic, required.Group) is var (topic, group):
                    HandOut(topic, group, required.Acknowledgement with { Deliveries = [required.Delivery] }, nowUnixMs);
                    break;
                case SettleEvents settle when Affected(events, settle.Topic, settle.Group) is var (topic, group):
                    HandOut(topic, group, settle, nowUnixMs);
                    break;
                case AcknowledgeGroup acknowledge when Affected(events, acknowledge.Topic, acknowledge.Group) is var (topic, group):
                    if (acknowledge.Offset.Value <= topic.Log.Stable && group.Check(acknowledge) is not null)
                    {
                        group.Exclusive = new(acknowledge.Member, acknowledge.Offset, nowUnixMs);
                    }

                    break;
            }
        }
    }

    private static (Topic Topic, ConsumerGroup Group)? Affected(EventStore events, string topicName, string groupName) =>
        events.Find(topicName) is { } topic && topic.Groups.GetValueOrDefault(groupName) is { HasMetLoss: true } group
            ? (topic, group)
            : null;

    private static void HandOut(Topic topic, ConsumerGroup group, SettleEvents settle, long nowUnixMs)
    {
        var backlog = group.Backlog;
        if (backlog.Members.Find(settle.Member) is not { } member || member.Generation != settle.Generation)
        {
            return;
        }

        // With several members, "up to" does not say which events this one had. They are delivered again.
        var upTo = backlog.Members.All.Count == 1 && settle.UpTo <= topic.Log.Stable ? settle.UpTo : 0;
        var scanned = backlog.Scanned;
        group.OpenThrough(settle.Offsets.Append(upTo).Max());
        foreach (var (index, offset) in settle.Offsets.Index())
        {
            Hold(offset, settle.Deliveries?.ElementAtOrDefault(index));
        }

        for (var offset = scanned + 1; offset <= upTo; offset++)
        {
            Hold(offset, delivery: null);
        }

        void Hold(long offset, int? delivery)
        {
            if (backlog.Find(offset) is not { IsBlocking: false } open)
            {
                return;
            }

            // The replay hands events out later than the first run did, and so perhaps to another member.
            var isOutdated = delivery < open.Deliveries;
            var isMisplaced = open.Holder != member && settle.Outcome == Settlement.Acknowledge && !isOutdated;
            if (open.Holder is null || isMisplaced)
            {
                open.Deliveries = delivery ?? open.Deliveries + 1;
                backlog.Set(open, member, nowUnixMs + group.Options.RedeliverAfterMs);
            }
        }
    }
}
