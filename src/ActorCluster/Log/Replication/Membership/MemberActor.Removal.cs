using ActorCluster.Core.Raft;
using ActorCluster.Replication.Roles;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Replication.Membership;

/// <content>Stops the node when its member is removed, refused or quarantined.</content>
internal sealed partial class MemberActor
{
    /// <summary>Shorter than the time for which a node's parent process waits for the node to stop.</summary>
    private static readonly TimeSpan AsksWhetherRemovedFor = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan StillMemberCheckDelay = TimeSpan.FromSeconds(5);

    private bool _isRemoved;
    private bool _isQuarantined;

    private void EndIfOut(RoleReport report)
    {
        if (report.Refused is { } refusal && !_isRemoved)
        {
            _isRemoved = true;
            _parts.Requests.Close(Failures.Refused(_self));

            // In an old copy or on a wrong volume, the applied mark is as old as the journal. A newer mark shows damage to this folder.
            if (refusal.Reason is RefusalReason.OlderCopy or RefusalReason.LostEntries && _parts.View.Member.Missing is { } missing)
            {
                var lost = $"The journal ({DataDirectory.JournalPlace(_parts.Settings)}) has lost its end, with entry {missing}";
                _parts.Fault.Report(DataErrorMessages.Damaged(_parts.Settings, lost), null, NodeFailureKind.Damaged);
            }
            else if (refusal.Reason == RefusalReason.OtherData && _parts.Settings.Repair.JoinsWhenEmpty)
            {
                // The cluster lists no data ID for a learner, so a learner that has lost its folder is only refused after it has joined.
                var what = $"{_self} began with an empty folder, but {refusal.By} knows it with other data";
                _parts.Fault.StopToJoin(what, NodeFailureKind.Refused);
            }
            else
            {
                _parts.Fault.Report(TextOf(refusal), null, NodeFailureKind.Refused);
            }
        }

        if (report.RemovedAt is { } index && !_isRemoved)
        {
            Removed($"by the configuration at entry {index}");
        }
    }

    private void Removed(string how)
    {
        _isRemoved = true;
        _parts.Requests.Removed(_self, _parts.View.Member.Configuration);
        _parts.Fault.Report(
            $"{_self} was removed from the cluster, {how}; "
            + $"its data in {_parts.Settings.DataDirectory} is of no use any more and can be deleted. "
            + (File.Exists(DataDirectory.SharedFile(_parts.Settings))
                ? "If it was away at its removal, shared data that only this node had are lost with it. "
                : "")
            + "If 'member repair' was interrupted, repeat it",
            null,
            NodeFailureKind.Removed);
    }

    private NodeSettings SettingsToAsk(Configuration members) =>
        _parts.Settings with { Join = ClusterJoin.ToBeAsked(_parts.Settings, members), HasJoined = true };

    private void EndIfMissingIn(KnownCluster? cluster)
    {
        if (!_isRemoved && cluster is not null && (cluster.ClusterId == _identity.ClusterId || cluster.ClusterId == 0)
            && cluster.Members.Find(_self)?.Id != _memberId)
        {
            Removed($"says the cluster of {cluster.Members}");
        }
    }

    private void CheckStillMemberLater(Configuration known) =>
        Timers.StartSingleTimer(
            nameof(MemberMessage.CheckStillMember), new MemberMessage.CheckStillMember(known), StillMemberCheckDelay);

    /// <summary>
    /// Asks the cluster whether this node is still a member. Until its log holds the entry that added it, a member cannot learn of its
    /// removal from the log.
    /// </summary>
    private void CheckStillMember(Configuration known)
    {
        if (_isRemoved || _reported.Configuration.Find(_self)?.Id == _memberId || _parts.Lookup is not { } lookup)
        {
            return;
        }

        lookup(SettingsToAsk(known)).PipeTo(
            Self,
            useConfigureAwait: true,
            success: cluster => new MemberMessage.StillMemberChecked(known, cluster),
            failure: cause => new MemberMessage.StillMemberChecked(known, null, cause));
    }

    private void Take(MemberMessage.StillMemberChecked answer)
    {
        if (answer.Cause is { } cause)
        {
            _log.Debug(cause, "The members cannot be asked whether {0} is still one of them", _self);
        }

        EndIfMissingIn(answer.Cluster);
        CheckStillMemberLater(answer.Known);
    }

    /// <summary>
    /// Remoting does not let a quarantined process talk to the other members again, and normally only a removed member is quarantined. This
    /// method asks a majority at their client addresses; the process stops whatever the answer.
    /// </summary>
    private void AskWhetherRemoved(Address by)
    {
        if (_isQuarantined)
        {
            return;
        }

        _isQuarantined = true;
        if (_parts.Lookup is not { } lookup)
        {
            EndQuarantined(new MemberMessage.QuarantineAnswered(by, null));
            return;
        }

        Timers.StartSingleTimer(nameof(MemberMessage.Quarantined), new MemberMessage.QuarantineAnswered(by, null), AsksWhetherRemovedFor);
        lookup(SettingsToAsk(_reported.Configuration)).PipeTo(
            Self,
            useConfigureAwait: true,
            success: cluster => new MemberMessage.QuarantineAnswered(by, cluster),
            failure: cause => new MemberMessage.QuarantineAnswered(by, null, cause));
    }

    private void EndQuarantined(MemberMessage.QuarantineAnswered answered)
    {
        Timers.Cancel(nameof(MemberMessage.Quarantined));
        EndIfMissingIn(answered.Cluster);
        if (_isRemoved)
        {
            return;
        }

        _parts.Fault.Report(
            $"{_self} was removed from the cluster, or so it seems: {answered.By} does not talk to this process any more; "
            + "started again it will be told",
            answered.Cause,
            NodeFailureKind.Quarantined);
    }

    private string TextOf(Refusal refusal)
    {
        var what = refusal.Reason switch
        {
            RefusalReason.OtherCluster =>
                $"are another cluster's: this one's id is {refusal.Known.ClusterId:x16}, theirs is {_identity.ClusterId:x16}",
            RefusalReason.OtherData =>
                $"are not those that {_self} voted with: those are {refusal.Known.DataId:n}, these {_identity.DataId:n}",
            RefusalReason.OlderCopy =>
                $"are an older copy: they were started again since, last as {refusal.Known.Boot}, and these are at {_identity.Boot}",
            RefusalReason.LostEntries => "are an older copy: they lack entries that were acknowledged with them",
            _ => throw new ArgumentOutOfRangeException(nameof(refusal), refusal.Reason, "a reason that nobody knows"),
        };
        return refusal.Reason == RefusalReason.OtherCluster
            ? DataErrorMessages.OfOtherCluster(_parts.Settings, $"{what} (says {refusal.By})")
            : DataErrorMessages.Text(_parts.Settings, $"{what} (says {refusal.By})");
    }
}
