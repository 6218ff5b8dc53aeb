namespace ActorCluster.Rejoin;

/// <summary>
/// A node with a damaged journal or an empty folder asks a member to admit it as a new member. The reply is the request, filled in. The
/// first request only gets a plan and changes nothing; the second one is safe to repeat.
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

    /// <summary>The node has an empty folder, and also wants to join if no member has its name.</summary>
    public bool MayAdd { get; init; }

    /// <summary>The plan replaces no member, and so has no <see cref="OldId"/>.</summary>
    public bool IsAddition { get; init; }

    /// <summary>False for a permanent learner.</summary>
    public bool IsToVote { get; init; }

    /// <summary>Why the member has not done it.</summary>
    public string? Problem { get; init; }
}
