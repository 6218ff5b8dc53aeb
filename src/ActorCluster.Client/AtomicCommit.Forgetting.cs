using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <content>The forgetting of streams.</content>
public sealed partial class AtomicCommit
{
    /// <summary>Only the client that sends the commit knows its defaults.</summary>
    private Action<ClusterCalls>? _checksOfIds;

    /// <summary>Whether the handler has erased the stream of its own event, which therefore cannot be acknowledged any more.</summary>
    internal bool IsEventErased { get; set; }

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
        _checksOfIds += calls => AggregateGuard.CheckId<T>(calls, id);
        return Forget(topic, id as string ?? StreamKey.Of(id), workflowIds);
    }
}
