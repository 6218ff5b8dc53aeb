namespace ActorCluster.Core.Raft;

/// <content>Checks the sender's identity before a message is handled (<see cref="KnownPeers"/>).</content>
internal abstract partial class Role
{
    /// <summary>Why this member's data were refused; the member must then stop. Null if no refusal is known.</summary>
    public Refusal? Refused => Member.Refused;

    /// <summary>The identity that this member sends with its messages; the default if its journal holds no start.</summary>
    public MemberIdentity Identity => Member.Identity;

    /// <summary>Called when a peer is seen with a new start. Its acknowledgements so far belong to an earlier start.</summary>
    private protected virtual void Restarted(NodeId peer)
    {
    }

    /// <summary>Tells a member that its identity is refused.</summary>
    private protected void Refuse(NodeId from, RefusalReason reason, in MemberIdentity refused)
    {
        var known = Member.Identities.All.Known(refused.MemberId);
        if (Member.Configuration.Find(from) is { } info && info.Id == refused.MemberId && info.DataId != Guid.Empty)
        {
            known = known with { DataId = info.DataId };
        }

        var expected = known with { ClusterId = Member.Identity.ClusterId, MemberId = refused.MemberId };
        Outputs.Send(from, new IdentityRefused(Term, reason, refused, expected));
    }

    /// <summary>Whether the sender of the current message has an identity under which its vote would count.</summary>
    private protected bool SenderCounts(NodeId from) =>
        Member.SenderIdentity.IsKnown && ContainsSender(Member.Configuration, from)
        && !Member.Identities.IsUnwritten(Member.SenderIdentity.MemberId);

    private Role CheckIdentityAndReceive(Input.Received received)
    {
        var (from, message, identity) = received;
        switch (message)
        {
            case IdentityRefused refused:
                return ReceiveRefusal(from, refused);
            case WhoAreYou:
                SayHello(from);
                return this;
        }

        if (from == Self || !identity.IsKnown || !Member.Identity.IsKnown)
        {
            return message is Hello ? this : Receive(from, message);
        }

        var (verdict, reason) = Member.Identities.All.Verify(from, identity, Member.Configuration);
        switch (verdict)
        {
            case IdentityVerdict.Refuse:
                Refuse(from, reason, identity);
                return this;
            case IdentityVerdict.RequestStarts when message is Hello hello && Member.Identities.All.Follows(identity, hello.Nonces):
                Meet(from, identity);
                return this;
            case IdentityVerdict.RequestStarts when message is Hello:
                Refuse(from, RefusalReason.OlderCopy, identity);
                return this;
            case IdentityVerdict.RequestStarts:
                Outputs.Send(from, new WhoAreYou(Term));
                return this;
            case IdentityVerdict.RecordStart:
                Meet(from, identity);
                return Handle(received);
            case IdentityVerdict.Accept:
                return Handle(received);
            default:
                throw new ArgumentOutOfRangeException(nameof(received), verdict, "a verdict that nobody knows");
        }
    }

    private Role Handle(Input.Received received)
    {
        var (from, message, identity) = received;
        Member.Identities.Heard(from);

        Member.SenderIdentity = identity;
        var next = this;
        if (IsCountableReply(message) && HasDifferentMemberId(from, identity))
        {
            // The request was meant for a different member with the same name. While a leader keeps sending it such requests, the sender
            // starts no election, so it would not learn of its removal in any other way.
            TellIfRemoved(from);
        }
        else if (message is not Hello && !(IsCountableReply(message) && Member.Identities.IsUnwritten(identity.MemberId)))
        {
            // A reply counts only once its sender's start is on disk. Dropping it is harmless: the next reply will say the same.
            next = Receive(from, message);
        }

        Member.SenderIdentity = default;
        return next;
    }

    private void Meet(NodeId from, in MemberIdentity identity)
    {
        Outputs.Append(Member.Identities.RecordStart(from, identity));
        if (!HasDifferentMemberId(from, identity))
        {
            Restarted(from);
        }

        // Messages sent before the peer started are lost, so greet it again.
        SayHello(from);
    }

    private Role ReceiveRefusal(NodeId from, IdentityRefused refused)
    {
        // Ignored: the refusal is about an earlier start, or about a different member with this name.
        if (refused.Refused != Member.Identity || !Member.Identity.IsKnown)
        {
            return this;
        }

        if (refused.Reason == RefusalReason.OtherCluster && !Member.Identities.RecordClusterMismatch(from, Member.Configuration))
        {
            return this;
        }

        Leave();
        Member.Refused = new Refusal(refused.Reason, from, refused.Known);
        return this;
    }

    /// <summary>
    /// Announces a start to all other members right away, so that they can later detect an older copy of this member's data.
    /// </summary>
    private void Greet()
    {
        Member.HasGreeted = true;
        foreach (var other in Member.Configuration.Members.Where(other => other.Name != Self))
        {
            SayHello(other.Name);
        }
    }

    private void SayHello(NodeId to) => Outputs.Send(to, new Hello(Term, Member.Identities.All.Nonces));

    private bool HasDifferentMemberId(NodeId from, in MemberIdentity identity) =>
        Member.Configuration.Find(from) is { } info && info.Id != identity.MemberId;

    /// <summary>
    /// Whether the sender of the current message is in a configuration. The member ID must match too, if the sender gave one.
    /// </summary>
    private bool ContainsSender(Configuration configuration, NodeId from) =>
        configuration.Find(from) is { } info && (!Member.SenderIdentity.IsKnown || info.Id == Member.SenderIdentity.MemberId);

    /// <summary>Whether the message is a reply that may count here, rather than one that only reports a higher term.</summary>
    private bool IsCountableReply(RaftMessage message) =>
        message is PreVoteReply { Granted: true }
        || (message is PreVoteReply or VoteReply or AppendReply or SnapshotReply && message.Term <= Term);
}
