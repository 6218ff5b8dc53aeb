using ActorCluster.Core.ActorStores;
using ActorCluster.Core.Events;
using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Machine;

/// <content>What can be asked.</content>
internal sealed partial class ReplicatedState
{
    /// <summary>
    /// Answers a read-only transaction, or refuses it if its keys would take more memory than <paramref name="maxAnswerBytes"/>.
    /// </summary>
    /// <returns>The answer, or why there is none.</returns>
    public (QueryResult? Result, Rejection? Rejection) Ask(TxnQuery query, long maxAnswerBytes) =>
        DeferredResult.Resolve(BeginQuery(query, maxAnswerBytes));

    /// <summary>Answers a query about the current state.</summary>
    /// <returns>The answer, or why there is none.</returns>
    public (QueryResult? Result, Rejection? Rejection) Ask(Query query) => DeferredResult.Resolve(BeginQuery(query, long.MaxValue));

    /// <summary>As <see cref="Ask(Query)"/>, but the caller must run or dispose a <see cref="DeferredResult"/>.</summary>
    /// <param name="query">The query.</param>
    /// <param name="maxKeyBytes">The memory that keys in the result may take.</param>
    internal (QueryResult? Result, Rejection? Rejection) BeginQuery(Query query, long maxKeyBytes)
    {
        EventArchive.QueryingThread = Environment.CurrentManagedThreadId;
        try
        {
            return Route(query, maxKeyBytes);
        }
        finally
        {
            EventArchive.QueryingThread = 0;
        }
    }

    private (QueryResult? Result, Rejection? Rejection) Route(Query query, long maxKeyBytes)
    {
        switch (query)
        {
            case RuleQuery rule:
                return rule.Ask(Context);
            case RangeQuery or TxnQuery or KvQuery:
                return KeyQueries.Begin(_kv, query, maxKeyBytes);
            case ActorQuery actors:
                return (_actors.Begin(actors), null);
            case StateCopy copy:
                return (copy.Begin(this), null);
            case EventsQuery topicEvents:
                return _events.Begin(topicEvents);
            case EventQuery events:
                return _events.Begin(events);
            case TopicsQuery topics:
                return (_events.Ask(topics), null);
            case GroupQuery group:
                return (_events.Ask(group), null);
            case SagaQuery saga:
                return _sagas.Ask(saga);
            case SagaFeedQuery feed:
                return (_sagas.Ask(feed, Applied.Index), null);
            case SagasQuery sagas:
                return (_sagas.Begin(sagas), null);
            default:
                throw new ArgumentOutOfRangeException(nameof(query), query, "no part of the state answers it");
        }
    }

    internal Changes TopicChangesSince(ReplicatedState earlier) => new([.. _events.AdvancedSince(earlier._events)], []);
}
