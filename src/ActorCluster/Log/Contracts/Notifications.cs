using ActorCluster.Core;
using ActorCluster.Core.Raft;

namespace ActorCluster.Machine;

/// <summary>
/// Published on the system's event stream, once for each applied batch: a topic has new events at this node, up to and including this
/// offset. It is also published, with the same offset again, when the topic's options or groups have changed.
/// </summary>
internal sealed record TopicAdvanced(string Topic, long LastOffset);

/// <summary>Published once for each applied batch: streams with these keys have new events. Null stands for any key.</summary>
internal sealed record StreamsAdvanced(IReadOnlyList<string?> Keys);

/// <summary>Published on the system's event stream, once for each applied batch: a saga was started or has changed.</summary>
internal sealed record SagaTouched(string Id)
{
    /// <summary>The term of the entry that last changed the saga; the default if that is unknown.</summary>
    internal Term Term { get; init; }

    /// <summary>Whether the saga has ended or is deleted after the batch.</summary>
    internal bool IsOver { get; init; }
}

/// <summary>Published on the system's event stream when the leader or the term that this node knows has changed.</summary>
/// <param name="Leader">The leader of <paramref name="Term"/>; null while none is known.</param>
/// <param name="Term">This node's term.</param>
/// <param name="IsSelf">This node leads.</param>
internal sealed record LeadershipChanged(NodeId? Leader, Term Term, bool IsSelf);
