using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Machine;

/// <summary>How an operation on events depends on the operations before it in its command.</summary>
internal struct EventCommandRules
{
    // Operations of one kind differ only by their topics, so one of each kind stands for all: of each topic, and of the whole command.
    private List<EventOperation>? _ofAnyTopic;
    private Dictionary<string, List<EventOperation>>? _byTopic;
    private DecidedTxn? _lastTxn;

    /// <summary>Takes a prepared operation that another one follows.</summary>
    public void Note(Operation prepared)
    {
        _lastTxn = prepared as DecidedTxn ?? _lastTxn;
        if (prepared is EventOperation operation && TopicOf(operation) is { } topic)
        {
            _byTopic ??= [];
            AddIfNewKind(_ofAnyTopic ??= [], operation);
            AddIfNewKind(_byTopic[topic] = _byTopic.GetValueOrDefault(topic) ?? [], operation);
        }
    }

    /// <summary>Decides whether a publish belongs to the branch that its transaction takes, and checks the operation.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="decided">What is to be applied.</param>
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

        if (_ofAnyTopic is null || decided is Publish { ExpectedLast: null })
        {
            return null;
        }

        foreach (var earlier in _ofAnyTopic.Concat(_byTopic!.GetValueOrDefault(TopicOf(decided) ?? "") ?? []))
        {
            if (MayOutdate(earlier, decided))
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
