using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Machine;

/// <summary>How an operation on events depends on the operations before it in its command.</summary>
internal static class EventCommandRules
{
    /// <summary>Decides whether a publish belongs to the branch that its transaction takes, and checks the operation.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="before">The prepared operations before it.</param>
    /// <param name="decided">What is to be applied.</param>
    public static Rejection? Decide(EventOperation operation, ReadOnlySpan<Operation> before, out EventOperation decided)
    {
        decided = operation;
        if (operation is Publish { When: not PublishWhen.Always } publish)
        {
            if (before.ToArray().OfType<DecidedTxn>().LastOrDefault() is not { } txn)
            {
                return new(RejectionReason.Invalid, $"the publish to topic '{publish.Topic}' needs a txn before it in the same command");
            }

            decided = txn.Succeeded == (publish.When == PublishWhen.TxnSucceeded) ? publish : new SkippedPublish(publish);
        }

        foreach (var earlier in decided is Publish { ExpectedLast: null } ? [] : before)
        {
            if (earlier is EventOperation other && MayOutdate(other, decided))
            {
                return new(RejectionReason.Invalid,
                    $"an operation on topic '{TopicOf(decided)}' depends on one before it in the same command: send two commands");
            }
        }

        return null;
    }

    /// <summary>Each operation is checked against the state before the command, so an earlier one must not change that verdict.</summary>
    private static bool MayOutdate(EventOperation earlier, EventOperation later) => (earlier, later) switch
    {
        (SkippedPublish, _) or (_, SkippedPublish or MaintainTopic or ConfigureTopic) => false,
        (Publish or FetchGroup or AcknowledgeGroup, FetchGroup or AcknowledgeGroup) => false,
        (Publish or SettleEvents, SettleEvents) => false,
        (AcknowledgeGroup or SettleEvents { Outcome: Settlement.Acknowledge }, Publish) => false,

        // These can publish dead letters to any topic.
        (FetchGroup or ReceiveEvents or MaintainTopic or SettleEvents { Outcome: not Settlement.Acknowledge }, _) => true,
        _ => TopicOf(earlier) == TopicOf(later),
    };

    private static string? TopicOf(EventOperation operation) => operation switch
    {
        Publish publish => publish.Topic,
        FetchGroup fetch => fetch.Topic,
        AcknowledgeGroup acknowledge => acknowledge.Topic,
        _ => (operation as TopicChange)?.Topic,
    };
}
