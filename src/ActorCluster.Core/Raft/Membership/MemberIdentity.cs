namespace ActorCluster.Core.Raft;

/// <summary>One start of a member on its data.</summary>
/// <param name="Count">The number of starts on this data, including this one. The first start is 1.</param>
/// <param name="Nonce">
/// A random number chosen at this start. It distinguishes the data from a copy that has been started equally often.
/// </param>
internal readonly record struct Boot(long Count, ulong Nonce)
{
    public override string ToString() => $"start {Count} ({Nonce:x16})";
}

/// <summary>
/// The identity of a member. Every message between members carries its sender's identity. The default value means unknown.
/// </summary>
/// <param name="ClusterId">The cluster that the member's data belongs to; 0 if the data does not record one.</param>
/// <param name="MemberId">The member's ID in the configuration.</param>
/// <param name="DataId">The data ID: chosen at random when the journal was empty, and never changed.</param>
/// <param name="Boot">The member's latest start.</param>
/// <param name="Before">The nonce of the previous start; 0 if the latest start is the first.</param>
internal readonly record struct MemberIdentity(ulong ClusterId, ulong MemberId, Guid DataId, Boot Boot, ulong Before = 0)
{
    /// <summary>Whether the identity is known, that is, whether it has a data ID.</summary>
    public bool IsKnown => DataId != Guid.Empty;

    public override string ToString() => $"member {MemberId:x16} of cluster {ClusterId:x16}, data {DataId:n}, {Boot}";
}

/// <summary>Why a member's messages are refused.</summary>
internal enum RefusalReason : byte
{
    /// <summary>The member's data belongs to another cluster.</summary>
    OtherCluster = 1,

    /// <summary>
    /// The data ID differs from the one known for this member ID: the original data was lost, or the data is another member's.
    /// </summary>
    OtherData = 2,

    /// <summary>The member's data is an older copy: it lacks a start that a peer has seen with this data ID.</summary>
    OlderCopy = 3,

    /// <summary>The member's data is an older copy: it lacks entries that the member acknowledged with this data ID.</summary>
    LostEntries = 4,
}

/// <summary>Tells why a member must stop: it runs on the wrong data.</summary>
/// <param name="Reason">What is wrong with the data.</param>
/// <param name="By">The member that found the problem; the refused member itself if its own log shows the problem.</param>
/// <param name="Known">The identity that the member was expected to have, as far as it is known.</param>
internal sealed record Refusal(RefusalReason Reason, NodeId By, MemberIdentity Known);
