using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Commits.Stores;

namespace ActorCluster.Client;

/// <content>The forgetting of streams.</content>
public sealed partial class AtomicCommit
{
    /// <summary>
    /// Forgets a stream, as <see cref="IStreamsClient.ForgetAsync"/> does. In a handler, that can be the stream of its own event. The
    /// commit cannot also append to the stream. A workflow's commit cannot forget: call <c>ForgetAsync</c> in an activity.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key.</param>
    /// <param name="workflowIds">Further instances to purge; null for none.</param>
    public AtomicCommit Forget(string topic, string key, IEnumerable<string>? workflowIds = null)
    {
        var stream = StreamsClient.ToForget(topic, key, workflowIds);
        return Add((request, _) => request.Forget.Add(stream));
    }

    /// <summary>Forgets the stream of an aggregate.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="workflowIds">Further instances to purge; null for none.</param>
    /// <exception cref="InvalidOperationException">The class has no declared events.</exception>
    public AtomicCommit Forget<T>(object id, IEnumerable<string>? workflowIds = null)
        where T : class
    {
        var topic = AggregateType<T>.Instance.Topic ?? throw new InvalidOperationException(AggregateType<T>.NoTopic);
        AggregateGuard.CheckId<T>(id);
        return Forget(topic, id as string ?? StreamKey.Of(id), workflowIds);
    }
}
