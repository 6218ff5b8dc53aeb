namespace ActorCluster.Core.Raft;

/// <summary>A membership change that is requested from the leader (§6).</summary>
internal abstract record ConfigurationChange
{
    private ConfigurationChange()
    {
    }

    /// <summary>Adds a member, which starts with an empty log and has no vote until it is promoted (thesis §4.2.1).</summary>
    public sealed record AddLearner(MemberInfo Member) : ConfigurationChange
    {
        public override string ToString() => $"add {Member.Name}";
    }

    /// <summary>Gives a vote to a learner that has caught up.</summary>
    /// <param name="Name">The learner.</param>
    /// <param name="DataId">The data ID with which the learner caught up; all zeros keeps the one in the configuration.</param>
    public sealed record Promote(NodeId Name, Guid DataId = default) : ConfigurationChange
    {
        public override string ToString() => $"promote {Name}";
    }

    /// <summary>Removes a voter, which may be the leader, or a learner. The member does not have to be running.</summary>
    public sealed record Remove(NodeId Name) : ConfigurationChange
    {
        /// <summary>
        /// The configuration for which the node prepared this removal; the node sets it. The leader refuses the removal if the members have
        /// changed since. Null skips that check.
        /// </summary>
        public Configuration? Among { get; init; }

        public override string ToString() => $"remove {Name}";
    }

    /// <summary>Changes a member's addresses.</summary>
    /// <param name="Name">The member.</param>
    /// <param name="Remoting">As in <see cref="MemberInfo"/>; empty keeps the current address.</param>
    /// <param name="Client">As in <see cref="MemberInfo"/>; empty keeps the current address.</param>
    /// <param name="Http">As in <see cref="MemberInfo"/>; empty keeps the current address.</param>
    public sealed record ChangeAddress(NodeId Name, string Remoting, string Client, string Http) : ConfigurationChange
    {
        /// <summary>The member itself says that it runs at these addresses. Another member whom the log places there has moved.</summary>
        public bool IsOwn { get; init; }

        public override string ToString() => $"change the addresses of {Name}";
    }
}

/// <summary>Why a membership change was refused.</summary>
internal enum ChangeRefusal
{
    /// <summary>Another change is still in progress.</summary>
    AnotherUnderWay,

    /// <summary>The leader has not yet committed an entry in its term, so it cannot rule out that another change is in progress.</summary>
    TermNotOpen,

    /// <summary>The leader is transferring leadership.</summary>
    HandingOver,

    /// <summary>No member has that name.</summary>
    NoSuchMember,

    /// <summary>
    /// A member already has that name, that ID or one of those addresses, or the cluster has <see cref="Configuration.MaxMembers"/>
    /// members.
    /// </summary>
    InUse,

    /// <summary>Only a learner can be promoted.</summary>
    NotALearner,

    /// <summary>The learner is unreachable, or its log is too far behind.</summary>
    NotCaughtUp,

    /// <summary>The change would remove the last voter.</summary>
    LastVoter,

    /// <summary>Too few of the resulting voters are reachable to form a quorum.</summary>
    QuorumAtRisk,

    /// <summary>The members are no longer those of <see cref="ConfigurationChange.Remove.Among"/>.</summary>
    MembersChanged,
}

/// <summary>The result of a membership change.</summary>
internal enum ChangeOutcome
{
    /// <summary>The change is committed and complete.</summary>
    Done,

    /// <summary>The leader did not start the change.</summary>
    Refused,

    /// <summary>This member is not the leader.</summary>
    NotLeader,

    /// <summary>
    /// This member started the change and then lost leadership. The next leader may complete the change, or it may be lost.
    /// </summary>
    Unknown,
}

/// <summary>The answer to <see cref="Input.ConfigurationProposed"/>.</summary>
/// <param name="RequestId">The proposal's request ID.</param>
/// <param name="Outcome">How the change ended.</param>
/// <param name="Refusal">The reason, if the change was refused.</param>
/// <param name="Text">The reason as a human-readable message, if the change was refused; otherwise empty.</param>
internal sealed record ChangeDecision(long RequestId, ChangeOutcome Outcome, ChangeRefusal? Refusal, string Text);
