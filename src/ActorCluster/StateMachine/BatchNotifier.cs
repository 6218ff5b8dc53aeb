using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Machine;
using Akka.Event;

namespace ActorCluster.StateMachine;

/// <summary>Gathers which topics and sagas have moved, and says it on the event stream once for each batch.</summary>
internal sealed class BatchNotifier(EventStream stream)
{
    private readonly Dictionary<string, long> _topics = [];
    private readonly Dictionary<string, Term> _sagas = [];

    /// <param name="changes">What has moved.</param>
    /// <param name="term">The term of the entry that did it; the default where that is not known.</param>
    public void Note(Changes changes, Term term)
    {
        foreach (var topic in changes.Topics)
        {
            _topics[topic.Topic] = topic.Last.Value;
        }

        foreach (var saga in changes.Sagas)
        {
            _sagas[saga] = term;
        }
    }

    public void Publish(ReplicatedState state)
    {
        if (_topics.Count == 0 && _sagas.Count == 0)
        {
            return;
        }

        foreach (var (topic, last) in _topics)
        {
            stream.Publish(new TopicAdvanced(topic, last));
        }

        foreach (var (saga, term) in _sagas)
        {
            stream.Publish(new SagaTouched(saga) { Term = term, IsOver = !state.IsSagaUnderWay(saga) });
        }

        _topics.Clear();
        _sagas.Clear();
    }
}
