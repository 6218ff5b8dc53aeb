using ActorCluster.Core.Raft.Log;
using ActorCluster.Core.Raft.Membership;
using static ActorCluster.Core.Raft.ConfigurationChange;

namespace ActorCluster.Core.Raft;

/// <content>
/// Membership changes (§6, thesis chapter 4). The latest configuration in the log takes effect as soon as it is appended, committed or not.
/// Changes run one at a time: a change starts only after the previous change and the first entry of this term are committed.
/// </content>
internal sealed partial class Leader
{
    /// <summary>A learner has not caught up if it lacks more than this many entries, or more than a tenth of the log.</summary>
    private const long MaxPromotionLagEntries = 1000;

    private long? _changeRequestId;

    private protected override Role Change(Input.ConfigurationProposed proposed)
    {
        var (next, refusal, text) = PlanChange(proposed.Change);
        if (next is null)
        {
            Outputs.Decide(new ChangeDecision(proposed.RequestId, ChangeOutcome.Refused, refusal, text));
            return this;
        }

        _changeRequestId = proposed.RequestId;
        AppendConfiguration(next);
        return this;
    }

    /// <summary>
    /// Promotes a learner that was added as a future voter, as soon as it has caught up. If the change cannot start now, a later reply from
    /// the learner triggers another attempt.
    /// </summary>
    private void PromoteIfDue(NodeId learner)
    {
        var configuration = Member.Configuration;
        if (configuration.Learners.Count > 0 && configuration.IsLearner(learner) && configuration.Find(learner)!.IsToVote
            && PlanChange(new Promote(learner)).Next is { } next)
        {
            AppendConfiguration(next);
        }
    }

    private (Configuration? Next, ChangeRefusal? Refusal, string Text) PlanChange(ConfigurationChange change)
    {
        if (_successor is not null)
        {
            return (null, ChangeRefusal.HandingOver, $"{Self} is about to hand its part to {_successor.Peer}");
        }

        if (Member.Commit < _termStart)
        {
            return (null, ChangeRefusal.TermNotOpen, $"{Self} has not committed anything in its term {Term} yet");
        }

        if (Member.Configuration.IsJoint || Log.ConfigurationIndex > Member.Commit)
        {
            return (null, ChangeRefusal.AnotherUnderWay, $"another change is under way: {Member.Configuration}");
        }

        if (change is Promote promote && Member.Configuration.IsLearner(promote.Name) && WhyNotCaughtUp(promote.Name) is { } why)
        {
            return (null, ChangeRefusal.NotCaughtUp, why);
        }

        var planned = MembershipRules.Next(Member.Configuration, WithDataId(change));
        if (planned.Next is { IsJoint: true } joint && !MembershipRules.EndOf(joint).IsQuorum(HasRepliedRecently))
        {
            var silent = joint.Voters.Where(voter => !HasRepliedRecently(voter));
            return (null, ChangeRefusal.QuorumAtRisk,
                $"of {string.Join(",", joint.Voters)} too few would be left to decide: {string.Join(", ", silent)} cannot be reached");
        }

        if (change is Promote && planned.Next is not null && !Member.Options.MayAddVoter(Member.Configuration))
        {
            return (null, ChangeRefusal.AnotherUnderWay, "a majority of the voters has not yet confirmed that it has all registers");
        }

        return planned;
    }

    private bool HasRepliedRecently(NodeId node) => node == Self || Find(node) is { HasBeenHeard: true } peer && !peer.IsSilent;

    private string? WhyNotCaughtUp(NodeId learner)
    {
        if (!HasRepliedRecently(learner))
        {
            return $"{learner} cannot be reached";
        }

        var match = Find(learner)!.Match;
        var last = Log.Last.Index;

        // The learner must have the configuration entry: it does not vote until its log lists it as a member (see Member.IsNewcomer).
        return match < Log.ConfigurationIndex || last - match > Math.Min(MaxPromotionLagEntries, last.Value / 10)
            ? $"{learner} has not caught up: it has {match} of {last} entries"
            : null;
    }

    private void AppendConfiguration(Configuration next)
    {
        var entry = new Entry(new EntryId(Term, Log.Last.Index.Next), EntryKind.Configuration, next.Encode());
        MemberInfo[] added = [.. next.Members.Where(member => member.Name != Self && Find(member.Name) is null)];
        if (added.Length > 0)
        {
            // Start a new round, so that late replies from an earlier member with the same name can be recognized by their older round.
            _reads.Renew();
            _peers = [.. _peers, .. added.Select(NewProgress)];
        }

        // Removed members stay in _peers until their removal is committed, so they receive this entry. Their replies count toward no quorum
        // of a configuration that omits them.
        Append([entry]);
        foreach (var peer in _peers)
        {
            if (added.Length > 0 && _reads.IsUnderWay)
            {
                SendEmpty(peer);
            }
        }
    }

    /// <summary>
    /// Continues the membership change in progress, if any. Once the joint configuration is committed, the leader appends the new
    /// configuration. Once the new one is committed, the change is complete. A leader that was elected during a change continues it from
    /// its log in the same way.
    /// </summary>
    private void AdvanceChange()
    {
        if (Log.ConfigurationIndex > Member.Commit || Member.Commit < _termStart)
        {
            return;
        }

        if (Member.Configuration.IsJoint)
        {
            if (_successor is null)
            {
                AppendConfiguration(MembershipRules.EndOf(Member.Configuration));
            }

            return;
        }

        if (_changeRequestId is { } requestId)
        {
            Outputs.Decide(new ChangeDecision(requestId, ChangeOutcome.Done, null, ""));
        }

        _changeRequestId = null;
        // A final request tells removed members that their removal is committed. A member that misses it is told when it asks for votes.
        if (Array.TrueForAll(_peers, IsMember))
        {
            return;
        }

        foreach (var peer in _peers.Where(peer => !IsMember(peer)))
        {
            SendEmpty(peer);
        }

        _peers = [.. _peers.Where(IsMember)];
    }

    private bool IsMember(Progress peer) => Member.Configuration.Find(peer.Peer) is not null;

    /// <summary>
    /// Steps down if this member is no longer a voter and that change is committed (§6). The leader first sends the commit index to all
    /// peers and asks the most up-to-date voter to take over. It no longer relies on its lease, so lease promises given until now do not
    /// block that election.
    /// </summary>
    private Role StepDownIfRemoved()
    {
        if (Log.ConfigurationIndex > Member.Commit || Member.Configuration.IsVoter(Self) || Member.Commit < _termStart)
        {
            return this;
        }

        foreach (var peer in _peers)
        {
            SendEmpty(peer);
        }

        if (MostUpToDateVoter() is { } next)
        {
            Outputs.Send(next.Peer, new TimeoutNow(Term, Member.Time.Clock.Stamp));
        }

        return Follow(null);
    }
}
