namespace ActorCluster.Rejoin;

/// <summary>
/// A node with a damaged journal asks a member to replace it with a new member of the same name. The reply is the request, filled in. The
/// first request has no <see cref="OldId"/> and changes nothing; the second one is safe to repeat.
/// </summary>
/// <param name="Name">The node's name.</param>
/// <param name="NewId">The new member's ID, which the node draws.</param>
/// <param name="Remoting">Its address in remoting.</param>
/// <param name="Client">Its client address.</param>
/// <param name="Http">Its HTTP address.</param>
internal sealed record RejoinRequest(string Name, ulong NewId, string Remoting, string Client, string Http)
{
    public ulong Cluster { get; init; }

    public ulong OldId { get; init; }

    /// <summary>False for a permanent learner.</summary>
    public bool IsToVote { get; init; }

    /// <summary>Why the member has not done it.</summary>
    public string? Problem { get; init; }
}
