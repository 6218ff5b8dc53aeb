namespace ActorCluster.Core.Raft;

/// <summary>One member as the configuration in the log describes it. Immutable.</summary>
/// <param name="Name">The name by which all Raft rules identify the member.</param>
/// <param name="Id">
/// Distinguishes members that had the same name at different times, and is the member's ID in the etcd protocol. Never 0. An initial
/// member's ID is derived from its name; a member that is added later gets a new one.
/// </param>
/// <param name="Remoting">The address at which other members reach it, as "host:port"; empty if the log does not record it.</param>
/// <param name="Client">The address of its etcd v3 interface, as "host:port"; empty if the log does not record it.</param>
/// <param name="Http">The address of its HTTP interface, as "host:port"; empty if the log does not record it.</param>
/// <param name="DataId">The ID of the data that it votes with; all zeros if the log does not record it.</param>
/// <param name="IsToVote">Whether the member is a learner that the leader promotes automatically once it has caught up.</param>
internal sealed record MemberInfo(
    NodeId Name, ulong Id, string Remoting = "", string Client = "", string Http = "", Guid DataId = default, bool IsToVote = false)
{
    /// <summary>Describes an initial member of a cluster when only its name is known.</summary>
    public static MemberInfo Founder(NodeId name) => new(name, FounderId(name));

    /// <summary>The ID of an initial member. It is derived from the name, so every node computes the same ID.</summary>
    public static ulong FounderId(NodeId name) => StableId.Of([name.Name]);
}
