using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Machine;
using Akka.Event;

namespace ActorCluster.StateMachine;

/// <summary>Collects the topics and sagas that have changed, and publishes them on the event stream once for each batch.</summary>
internal sealed class BatchNotifier(EventStream stream)
{
    private readonly Dictionary<string, long> _topics = [];
    private readonly Dictionary<string, Term> _sagas = [];
    private readonly List<string?> _streamKeys = [];

    /// <param name="changes">The topics and sagas that have changed.</param>
    /// <param name="term">The term of the entry that changed them; the default if that is unknown.</param>
    public void Note(Changes changes, Term term)
    {
        foreach (var topic in changes.Topics)
        {
            _topics[topic.Topic] = topic.Last.Value;
        }

        _streamKeys.AddRange(changes.StreamKeys);
        foreach (var saga in changes.Sagas)
        {
            _sagas[saga] = term;
        }
    }

    public void Publish(ReplicatedState state)
    {
        foreach (var notice in state.Context.TakeNotices())
        {
            stream.Publish(notice);
        }

        foreach (var (topic, last) in _topics)
        {
            stream.Publish(new TopicAdvanced(topic, last));
        }

        if (_streamKeys.Count > 0)
        {
            stream.Publish(new StreamsAdvanced([.. _streamKeys]));
            _streamKeys.Clear();
        }

        foreach (var (saga, term) in _sagas)
        {
            stream.Publish(new SagaTouched(saga) { Term = term, IsOver = !state.IsSagaUnderWay(saga) });
        }

        _topics.Clear();
        _sagas.Clear();
    }
}
