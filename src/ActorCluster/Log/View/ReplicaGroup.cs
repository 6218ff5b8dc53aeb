using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Settings;

namespace ActorCluster.View;

/// <summary>The members of one space's log, and this node's place among them. Thread-safe.</summary>
internal sealed class ReplicaGroup(NodeView view, NodeSettings settings)
{
    private readonly ulong _idFromNames = StableId.Of([settings.ClusterName, .. settings.Members.Select(member => member.Name.Name)]);

    public NodeId Self => view.Name;

    /// <summary>The space's name; null for the default space.</summary>
    public string? Space => view.SpaceName;

    public bool IsDefault => Space is null;

    /// <summary>The members in the latest configuration of the log; empty until the log is read.</summary>
    public Configuration Members => view.Member.Configuration;

    public NodeId? Leader => view.Member.Leader;

    /// <summary>The ID from the journal. Until there is one, a stable hash of the cluster's name and its members' names.</summary>
    public ulong ClusterId => RecordedClusterId is not 0 and var recorded ? recorded : _idFromNames;

    /// <inheritdoc cref="NodeView.ClusterId"/>
    public ulong RecordedClusterId => view.ClusterId;

    /// <summary>
    /// The ID of the cluster that first had this data, before any restores. Null in a named space, and until an entry is applied.
    /// </summary>
    public ulong? Ancestry => IsDefault && view.Counts is { HasApplied: true } counts ? counts.Ancestry ?? ClusterId : null;

    /// <summary>A member's ID in etcd's API. If the configuration lacks the member, the ID of an initial member of that name.</summary>
    public ulong MemberId(NodeId member) => Members.Find(member)?.Id ?? MemberInfo.FounderId(member);
}
