namespace ActorCluster.Core.Raft;

/// <content>Looks at as whom a message was sent before it is heard (<see cref="KnownPeers"/>).</content>
public abstract partial class Role
{
    /// <summary>This member's data are not what they should be: it must stop. Null where nothing is known of that.</summary>
    public Refusal? Refused => Member.Refused;

    /// <summary>As whom this member speaks; the default where its journal holds no start.</summary>
    public MemberIdentity Identity => Member.Identity;

    /// <summary>A peer is met at another start than before: what it said it had it has said at an earlier one.</summary>
    private protected virtual void Restarted(NodeId peer)
    {
    }

    /// <summary>Tells a member that it is not heard.</summary>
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

    /// <summary>Whether the member that is being heard has shown an identity under which its vote would count.</summary>
    private protected bool SpeakerCounts(NodeId from) =>
        Member.Speaker.IsKnown && Has(Member.Configuration, from) && !Member.Identities.IsUnwritten(Member.Speaker.MemberId);

    private Role Judge(Input.Received received)
    {
        var (from, message, identity) = received;
        switch (message)
        {
            case IdentityRefused refused:
                return HearRefusal(from, refused);
            case WhoAreYou:
                SayHello(from);
                return this;
        }

        if (from == Self || !identity.IsKnown || !Member.Identity.IsKnown)
        {
            return message is Hello ? this : Receive(from, message);
        }

        var (verdict, reason) = Member.Identities.All.Judge(from, identity, Member.Configuration);
        switch (verdict)
        {
            case IdentityVerdict.Refuse:
                Refuse(from, reason, identity);
                return this;
            case IdentityVerdict.Ask when message is Hello hello && Member.Identities.All.Follows(identity, hello.Nonces):
                Meet(from, identity);
                return this;
            case IdentityVerdict.Ask when message is Hello:
                Refuse(from, RefusalReason.OlderCopy, identity);
                return this;
            case IdentityVerdict.Ask:
                Outputs.Send(from, new WhoAreYou(Term));
                return this;
            case IdentityVerdict.Meet:
                Meet(from, identity);
                return Hear(received);
            case IdentityVerdict.Hear:
                return Hear(received);
            default:
                throw new ArgumentOutOfRangeException(nameof(received), verdict, "a verdict that nobody knows");
        }
    }

    private Role Hear(Input.Received received)
    {
        var (from, message, identity) = received;
        Member.Identities.Heard(from);

        Member.Speaker = identity;
        var next = this;
        if (MayCount(message) && IsOfAnother(from, identity))
        {
            // It was asked as another member of the same name. While a leader does that, it asks for no votes and would never be told.
            TellIfRemoved(from);
        }
        else if (message is not Hello && !(MayCount(message) && Member.Identities.IsUnwritten(identity.MemberId)))
        {
            // An answer counts only once it is on disk that its sender was met; the next one will say the same.
            next = Receive(from, message);
        }

        Member.Speaker = default;
        return next;
    }

    private void Meet(NodeId from, in MemberIdentity identity)
    {
        Outputs.Append(Member.Identities.Meet(from, identity));
        if (!IsOfAnother(from, identity))
        {
            Restarted(from);
        }

        // What was said to it before it was there is lost.
        SayHello(from);
    }

    private Role HearRefusal(NodeId from, IdentityRefused refused)
    {
        // Ignored: it is about an earlier start, or about another one of this name.
        if (refused.Refused != Member.Identity || !Member.Identity.IsKnown)
        {
            return this;
        }

        if (refused.Reason == RefusalReason.OtherCluster && !Member.Identities.IsStrangerTo(from, Member.Configuration))
        {
            return this;
        }

        Leave();
        Member.Refused = new Refusal(refused.Reason, from, refused.Known);
        return this;
    }

    /// <summary>Right after a start everybody is told of it, so that a copy of these data would be known for what it is.</summary>
    private void Greet()
    {
        Member.HasGreeted = true;
        foreach (var other in Member.Configuration.Members.Where(other => other.Name != Self))
        {
            SayHello(other.Name);
        }
    }

    private void SayHello(NodeId to) => Outputs.Send(to, new Hello(Term, Member.Identities.All.Nonces));

    private bool IsOfAnother(NodeId from, in MemberIdentity identity) => Member.Configuration.Find(from) is { } info && info.Id != identity.MemberId;

    /// <summary>Whether the member that is being heard stands in a configuration, by its id where that is known.</summary>
    private bool Has(Configuration configuration, NodeId from) => configuration.Find(from) is { } info && (!Member.Speaker.IsKnown || info.Id == Member.Speaker.MemberId);

    /// <summary>Whether it is an answer that may count for something here, and does not only tell of a higher term.</summary>
    private bool MayCount(RaftMessage message) =>
        message is PreVoteReply { Granted: true } || (message is PreVoteReply or VoteReply or AppendReply or SnapshotReply && message.Term <= Term);
}
