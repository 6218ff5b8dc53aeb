using ActorCluster.Core;
using ActorCluster.Core.Raft;

namespace ActorCluster.Machine;

/// <summary>
/// On the system's event stream, once for each applied batch: a topic has new events at this node, up to and with this offset.
/// It also comes, with the same offset again, when the topic's options or groups have changed.
/// </summary>
public sealed record TopicAdvanced(string Topic, long LastOffset);

/// <summary>On the system's event stream, once for each applied batch: a saga was started or has moved.</summary>
public sealed record SagaTouched(string Id)
{
    /// <summary>The term of the entry that moved it last; the default where that is not known.</summary>
    internal Term Term { get; init; }

    /// <summary>After the batch it has ended or is deleted.</summary>
    internal bool IsOver { get; init; }
}

/// <summary>On the system's event stream: this node knows of another leader, or of none.</summary>
/// <param name="Leader">The leader of <paramref name="Term"/>; null while none is known.</param>
/// <param name="Term">This node's term.</param>
/// <param name="IsSelf">This node leads.</param>
public sealed record LeadershipChanged(NodeId? Leader, Term Term, bool IsSelf);
