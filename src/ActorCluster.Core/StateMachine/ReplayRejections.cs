using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.StateMachine;

/// <summary>Judges the rejections of a replay over lost events. The log does not record a command's first outcome.</summary>
internal static class ReplayRejections
{
    /// <summary>
    /// Whether the last command has a write, and the loss may have caused its rejection. Everyday conflicts that need no lost event do not
    /// count, such as those of keys, workflows and other topics.
    /// </summary>
    public static bool MayLoseWrite(Command command, RuleContext context)
    {
        if (command.Operations.All(OnlyDelivers))
        {
            return false;
        }

        var events = context.Get<EventStore>();
        var affected = AffectedTopics(events);
        return command.Operations.Any(operation => operation switch
        {
            Publish publish => affected.Contains(publish.Topic) && Check(publish) is { Reason: RejectionReason.NotReady },
            TopicChange change => affected.Contains(change.Topic) && Check(change) is not null,
            FetchGroup fetch => affected.Contains(fetch.Topic) && Check(fetch) is not null,
            AcknowledgeGroup acknowledge => affected.Contains(acknowledge.Topic) && Check(acknowledge) is not null,
            RequireDelivery delivery => affected.Contains(delivery.Topic) && delivery.Check(context) is not null,
            StreamOperation stream => affected.Contains(stream.Topic) && stream.Check(context) is not null,
            RequireStreamVersion version => affected.Contains(version.Topic) && events.TopicOf(version.Topic).Keys.IsBehind,

            // A waiting saga reads the records of a Kafka transaction from their file when it commits.
            AdvanceSaga => affected.Any(topic => events.TopicOf(topic).HasKafkaRecords),
            _ => false,
        });

        Rejection? Check(EventOperation operation) => events.Check(operation, context.NowUnixMs);
    }

    /// <summary>Such a rejection is usually that of a late acknowledgement. At worst, the group gets events again.</summary>
    private static bool OnlyDelivers(Operation operation) =>
        operation is SettleEvents or AcknowledgeGroup or RequireDelivery or ReceiveEvents or FetchGroup or LeaveGroup or RequireKeys;

    /// <summary>The damaged topics, those that redrive lost dead letters, and those that may lack dead letters of either kind.</summary>
    private static HashSet<string> AffectedTopics(EventStore events)
    {
        var stopped = events.AllTopics.Where(topic => topic.Groups.Values.Any(group => group.HasMetLoss)).Select(topic => topic.Name);
        Queue<string> pending = new(events.Archive.Losses.DamagedTopics.Concat(stopped));
        HashSet<string> affected = [];
        while (pending.TryDequeue(out var topic))
        {
            if (!affected.Add(topic))
            {
                continue;
            }

            foreach (var group in events.TopicOf(topic).Groups.Values)
            {
                pending.Enqueue(group.DeadLetterTopic);
            }
        }

        return affected;
    }
}
