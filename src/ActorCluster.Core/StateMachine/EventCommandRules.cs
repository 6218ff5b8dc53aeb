using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;

namespace ActorCluster.Core.StateMachine;

/// <summary>Checks how an event operation depends on the earlier operations in its command.</summary>
internal struct EventCommandRules
{
    // Operations of one kind differ only by topic here, so it is enough to keep one of each kind per topic and one of each kind for the
    // whole command.
    private List<EventOperation>? _acrossTopics;
    private Dictionary<string, List<EventOperation>>? _byTopic;
    private DecidedTxn? _lastTxn;

    /// <summary>Records a prepared operation, for checking the operations that follow it.</summary>
    public void Note(Operation prepared)
    {
        _lastTxn = prepared as DecidedTxn ?? _lastTxn;
        if (prepared is EventOperation operation && TopicOf(operation) is { } topic)
        {
            _byTopic ??= [];
            AddIfNewKind(_acrossTopics ??= [], operation);
            AddIfNewKind(_byTopic[topic] = _byTopic.GetValueOrDefault(topic) ?? [], operation);
        }
    }

    /// <summary>Decides whether a publish belongs to the branch that its transaction takes, and checks the operation.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="decided">The operation to apply.</param>
    public readonly Rejection? Decide(EventOperation operation, out EventOperation decided)
    {
        decided = operation;
        if (operation is Publish { When: not PublishWhen.Always } publish)
        {
            if (_lastTxn is not { } txn)
            {
                return new(RejectionReason.Invalid, $"the publish to topic '{publish.Topic}' needs a txn before it in the same command");
            }

            decided = txn.Succeeded == (publish.When == PublishWhen.TxnSucceeded) ? publish : new SkippedPublish(publish);
        }

        if (_acrossTopics is null || decided is Publish { ExpectedLast: null })
        {
            return null;
        }

        foreach (var earlier in _acrossTopics.Concat(_byTopic!.GetValueOrDefault(TopicOf(decided) ?? "") ?? []))
        {
            if (MayInvalidate(earlier, decided))
            {
                return new(RejectionReason.Invalid,
                    $"an operation on topic '{TopicOf(decided)}' depends on one before it in the same command: send two commands");
            }
        }

        return null;
    }

    private static void AddIfNewKind(List<EventOperation> known, EventOperation operation)
    {
        if (!known.Exists(each => KindOf(each) == KindOf(operation)))
        {
            known.Add(operation);
        }

        static (Type, Settlement?) KindOf(EventOperation each) => (each.GetType(), (each as SettleEvents)?.Outcome);
    }

    /// <summary>
    /// Whether the earlier operation could change the result of checking the later one. That is not allowed, because each operation is
    /// checked against the state before the command.
    /// </summary>
    private static bool MayInvalidate(EventOperation earlier, EventOperation later) => (earlier, later) switch
    {
        (SkippedPublish, _) or (_, SkippedPublish or MaintainTopic or ConfigureTopic) => false,
        (Publish or FetchGroup or AcknowledgeGroup, FetchGroup or AcknowledgeGroup) => false,
        (Publish or SettleEvents, SettleEvents) => false,
        (AcknowledgeGroup or SettleEvents { Outcome: Settlement.Acknowledge }, Publish) => false,
        (Publish or SettleEvents { Outcome: Settlement.Acknowledge }, ReceiveEvents { Ticket: not 0 }) => false,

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
