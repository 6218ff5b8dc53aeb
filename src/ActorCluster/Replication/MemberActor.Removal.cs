using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Machine;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Replication;

/// <content>Ends the node when its member is removed, refused or quarantined.</content>
internal sealed partial class MemberActor
{
    /// <summary>Less than a node's parent process waits for it to stop.</summary>
    private static readonly TimeSpan AsksWhetherRemovedFor = TimeSpan.FromSeconds(5);

    private bool _isRemoved;
    private bool _isQuarantined;

    private void EndIfOut(RoleReport report)
    {
        if (report.Refused is { } refusal && !_isRemoved)
        {
            _isRemoved = true;
            _parts.Requests.Close(Failures.Refused(_self));
            _parts.Fault.Report(TextOf(refusal), null, NodeFailureKind.Refused);
        }

        if (report.RemovedAt is { } index && !_isRemoved)
        {
            Removed($"by the configuration at entry {index}");
        }
    }

    private void Removed(string how)
    {
        _isRemoved = true;
        _parts.Requests.Close(Failures.Removed(_self));
        _parts.Fault.Report(
            $"{_self} was removed from the cluster, {how}; "
            + $"its data in {_parts.Settings.DataDirectory} is of no use any more and can be deleted",
            null,
            NodeFailureKind.Removed);
    }

    /// <summary>
    /// Remoting does not let a quarantined process talk to the other members again, and normally only a removed one is quarantined. This
    /// asks a majority at their client addresses; the process ends in any case.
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
        var asked = _parts.Settings with { Join = ClusterJoin.ToBeAsked(_parts.Settings, _reported.Configuration) };
        lookup(asked).PipeTo(
            Self,
            success: cluster => new MemberMessage.QuarantineAnswered(by, cluster),
            failure: cause => new MemberMessage.QuarantineAnswered(by, null, cause));
    }

    private void EndQuarantined(MemberMessage.QuarantineAnswered answered)
    {
        Timers.Cancel(nameof(MemberMessage.Quarantined));
        if (_isRemoved)
        {
            return;
        }

        if (answered.Cluster is { } cluster && (cluster.ClusterId == _identity.ClusterId || cluster.ClusterId == 0)
            && cluster.Members.Find(_self)?.Id != _memberId)
        {
            Removed($"says the cluster of {cluster.Members}");
            return;
        }

        _parts.Fault.Report(
            $"{_self} was removed from the cluster, or so it seems: {answered.By} does not talk to this process any more; "
            + "started again it will be told",
            answered.Cause,
            NodeFailureKind.ShutOut);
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
