namespace ActorCluster.Client.Administration;

/// <summary>A member of the cluster.</summary>
/// <param name="Id">A member that is removed and added again gets a new one.</param>
/// <param name="Name">Empty if an etcd client has added it and its node has not started yet.</param>
/// <param name="Remoting">Where the other members reach it, host:port.</param>
/// <param name="Client">Its client address, host:port; empty while that is not known.</param>
/// <param name="IsLearner">It receives the log, and has no vote.</param>
/// <param name="IsToVote">A learner gets its vote as soon as it has caught up.</param>
public sealed record ClusterMember(ulong Id, string Name, string Remoting, string Client, bool IsLearner = false, bool IsToVote = false);

/// <summary>Addresses of a member, each host:port.</summary>
/// <param name="Remoting">For the other members.</param>
/// <param name="Client">For clients.</param>
/// <param name="Http">For the HTTP API and the dashboard.</param>
public sealed record MemberEndpoints(string? Remoting = null, string? Client = null, string? Http = null);

/// <summary>The role that a member reports, or why it reports none.</summary>
public enum MemberStanding
{
    /// <summary>Its client address is not known yet.</summary>
    NotStarted,

    /// <summary>It has not answered.</summary>
    Unreachable,

    /// <summary>It receives the log, and has no vote.</summary>
    Learner,

    /// <summary>It is a voter that knows no leader.</summary>
    Candidate,

    /// <summary>It is a voter that follows a leader.</summary>
    Follower,

    /// <summary>It leads.</summary>
    Leader,
}

/// <summary>Where a member stands. The figures are 0 if there is an <see cref="Error"/>.</summary>
/// <param name="Name">The member.</param>
/// <param name="Client">Its client URL; empty while that is not known.</param>
/// <param name="Role">Its role.</param>
public sealed record ClusterMemberStatus(string Name, string Client, MemberStanding Role)
{
    /// <summary>Its Raft term.</summary>
    public long Term { get; init; }

    /// <summary>The leader that it knows; empty for none.</summary>
    public string Leader { get; init; } = "";

    /// <summary>The last log index that it knows to be committed.</summary>
    public long Commit { get; init; }

    /// <summary>The last log index that its state contains.</summary>
    public long Applied { get; init; }

    /// <summary>The revision of its keys.</summary>
    public long Revision { get; init; }

    /// <summary>The last index that its log no longer holds.</summary>
    public long Base { get; init; }

    /// <summary>The last log index in its newest snapshot.</summary>
    public long Snapshot { get; init; }

    /// <summary>Why it has not answered; null if it has.</summary>
    public string? Error { get; init; }

    /// <summary>Problems that need an operator's attention.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Its release; empty for releases that do not report it.</summary>
    public string Release { get; init; } = "";
}
