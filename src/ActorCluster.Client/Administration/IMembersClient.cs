namespace ActorCluster.Client.Administration;

/// <summary>
/// The members of the cluster and its leader. With authentication on, changes need the role root. A member is named by its name, or by its
/// hexadecimal ID while it has none. Each call can throw <see cref="ActorClusterException"/>.
/// </summary>
public interface IMembersClient
{
    /// <summary>The members, as a majority knows them.</summary>
    Task<IReadOnlyList<ClusterMember>> ListAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Asks every member where it stands, the others at their client addresses. It needs no majority. A member that is silent for three
    /// seconds is reported as <see cref="MemberStanding.Unreachable"/>.
    /// </summary>
    Task<IReadOnlyList<ClusterMemberStatus>> GetStatusAsync(CancellationToken cancellationToken = default);

    /// <summary>Adds a member as a learner. Its node is then started with an empty folder and <c>actorcluster.join</c>.</summary>
    /// <param name="name">Letters, digits, '-' and '_'.</param>
    /// <param name="addresses">At least <see cref="MemberEndpoints.Remoting"/>.</param>
    /// <param name="staysLearner">It votes only after <see cref="PromoteAsync"/>; otherwise as soon as it has caught up.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The members after the change.</returns>
    Task<IReadOnlyList<ClusterMember>> AddAsync(
        string name, MemberEndpoints addresses, bool staysLearner = false, CancellationToken cancellationToken = default);

    /// <summary>Gives a vote to a learner that has caught up.</summary>
    /// <returns>The members after the change.</returns>
    Task<IReadOnlyList<ClusterMember>> PromoteAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Changes those addresses of a member that are not null.</summary>
    /// <returns>The members after the change.</returns>
    Task<IReadOnlyList<ClusterMember>> UpdateAsync(string name, MemberEndpoints addresses, CancellationToken cancellationToken = default);

    /// <summary>Removes a member, whether it runs or not. Its node stops for good.</summary>
    /// <returns>The members after the change.</returns>
    Task<IReadOnlyList<ClusterMember>> RemoveAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Hands leadership to a voter. Over the network, this calls the leader's client address.</summary>
    /// <returns>The term that the voter leads.</returns>
    Task<long> MoveLeaderAsync(string name, CancellationToken cancellationToken = default);
}
