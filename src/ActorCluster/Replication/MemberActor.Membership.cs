using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Machine;
using ActorCluster.Replication;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Replication;

/// <content>
/// Follows the configuration in the log, takes requests to change it to the leader, and ends the node when it is removed.
/// </content>
internal sealed partial class MemberActor
{
    /// <summary>Less than a node's parent process waits for it to stop.</summary>
    private static readonly TimeSpan AsksWhetherRemovedFor = TimeSpan.FromSeconds(5);

    private readonly PendingMembershipChanges _changes;
    private readonly PendingTransfers _transfers;
    private ChangeRequest? _announcing;
    private ulong _memberId;
    private MemberIdentity _identity;
    private Configuration _founded = Configuration.None;
    private RoleReport _reported = new(null, Term.Zero, Configuration.None, null, [], null, null);
    private bool _isRemoved;
    private bool _isQuarantined;
    private bool _isInGossip;
    private bool _isSweeping;

    private bool IsLeading => _reported.Leader == _self;

    private void ServeMembers(object message)
    {
        switch (message)
        {
            case TransferRequest transfer:
                KeepSweeping();
                if (_transfers.Take(transfer, _reported, _clock.HighResMonotonicClock) is { } input)
                {
                    _role.Tell(input);
                }

                break;
            case ChangeRequest request:
                Change(request);
                break;
            case ConfigurationRequest forwarded when IsLeading:
                KeepSweeping();
                _role.Tell(_changes.Take(forwarded, _clock.HighResMonotonicClock));
                break;
            case ConfigurationRequest forwarded:
                var answer = new MembershipAnswer(ChangeOutcome.NotLeader, null, "", _reported.Configuration);
                _peers.RefOf(forwarded.From)?.Tell(new ConfigurationReply(_self, forwarded.Id, answer), ActorRefs.NoSender);
                break;
            case ConfigurationReply reply:
                _changes.Answered(reply);
                break;
            case FounderMessage { Message: BootstrapMessage.Greeting greeting } founder when founder.To == _self:
                if (!IsRemovalPending(greeting.Self.Name)
                    && ClusterBootstrap.AnswerTo(greeting, _self, _identity.ClusterId, _founded, _reported.Configuration) is { } founded)
                {
                    Sender.Tell(new FounderMessage(greeting.Self.Name, founded), ActorRefs.NoSender);
                }

                break;
            case FounderMessage:
                // A late answer, or a message for another member that had this address.
                break;
            case MemberMessage.PeerFound found:
                _peers.Found(found.Peer, found.Address);
                break;
            case MemberMessage.PeerLost lost:
                _role.Tell(new Input.PeerLost(lost.Peer));
                _changes.Lost(lost.Peer, _reported.Configuration);
                break;
            case MemberMessage.Quarantined quarantined:
                AskWhetherRemoved(quarantined.By);
                break;
            case MemberMessage.QuarantineAnswered answered:
                EndQuarantined(answered);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Change(ChangeRequest request)
    {
        KeepSweeping();
        _changes.Take(request, _clock.HighResMonotonicClock);
        HandOnChanges();
    }

    private void HandOnChanges()
    {
        if (_reported.Leader is not { } leader)
        {
            return;
        }

        if (leader == _self)
        {
            foreach (var proposed in _changes.Propose())
            {
                _role.Tell(proposed);
            }
        }
        else if (_peers.RefOf(leader) is { } target)
        {
            foreach (var request in _changes.Forward(leader))
            {
                target.Tell(request, ActorRefs.NoSender);
            }
        }
    }

    /// <summary>
    /// Whether the last configuration in the log lacks a name that may still be a voter's by what is committed. A node of that name would
    /// hear of a cluster without it, ask the others, and hear that it votes there: it would take its data for lost. It greets again, so
    /// that it can be answered later.
    /// </summary>
    private bool IsRemovalPending(NodeId name) =>
        _reported.Configuration.Find(name) is null
        && (_parts.View.Eras is not [.., var latest] || latest.Voters.Any(voter => voter.Name == name));

    /// <summary>Takes over this member's identity and the other members from the journal.</summary>
    private void Follow(PersistedState state)
    {
        _memberId = state.IdOf(_self);
        _identity = state.KnownPeers.IdentityOf(_memberId);
        _founded = ClusterBootstrap.FirstOf(state.Log);
        _parts.View.ClusterId = state.KnownPeers.ClusterId;
        _parts.View.MemberId = _memberId;
        Follow(state.Known);
        Follow(state.Log.Configuration);
    }

    /// <summary>The last configuration in the log, or, before there is one, what was known when this member was added.</summary>
    private void Follow(Configuration configuration)
    {
        _peers.Follow(configuration);
        if (configuration.Members.Count > 0)
        {
            JoinGossip([.. configuration.Members.Select(AddressOf).OfType<Address>()]);
        }
    }

    /// <summary>Members that the settings name are looked for at once, and there: they may have moved since the log was written.</summary>
    private void JoinGossipOfSettings()
    {
        var members = _parts.Settings.Members;
        if (members.Count > 1)
        {
            JoinGossip([.. members.Select(member => MemberAddress.Of(_parts.Settings, member.Remoting))]);
        }
    }

    private void JoinGossip(IReadOnlyList<Address> addresses)
    {
        if (!_isInGossip)
        {
            _isInGossip = true;
            _watcher?.Tell(new PeerWatcher.Seeds(addresses));
        }
    }

    private Address? AddressOf(MemberInfo member) =>
        HostPort.TryParse(member.Name == _self ? _parts.Settings.Self.Info.Remoting : member.Remoting, out var remoting)
            ? MemberAddress.Of(_parts.Settings, remoting) : null;

    /// <summary>The role has news: another leader, term or configuration, or the end of something that was asked of it.</summary>
    private void Take(RoleReport report)
    {
        var before = _reported;
        _reported = report;
        if (before.Configuration != report.Configuration)
        {
            _log.Info("The members are {0}", report.Configuration);
            Follow(report.Configuration);
        }

        if (before.Leader != report.Leader || before.Term != report.Term)
        {
            Context.System.EventStream.Publish(new LeadershipChanged(report.Leader, report.Term, IsLeading));
            HandOnChanges();
        }

        TellWatcher(before);
        AnnounceAddresses();
        _transfers.Reported(before, report);
        foreach (var decision in report.Changes)
        {
            if (_changes.Decided(decision, report.Configuration) is var (to, reply))
            {
                _peers.RefOf(to)?.Tell(reply, ActorRefs.NoSender);
            }
        }

        EndIfOut(report);
    }

    /// <summary>Only the leader's watcher removes dead nodes from gossip.</summary>
    private void TellWatcher(RoleReport before)
    {
        var members = IsLeading ? _reported.Configuration : null;
        if (members != (before.Leader == _self ? before.Configuration : null))
        {
            _watcher?.Tell(new PeerWatcher.Members(members is null ? null : [.. members.Members.Select(member => member.Name)]));
        }
    }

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

    /// <summary>The journal has failed: this member takes no part until it is read again.</summary>
    private void StandStill()
    {
        _changes.Lost(_self, _reported.Configuration);
        Take(_reported with { Leader = null, TransferringTo = null, Changes = [] });
    }

    /// <summary>Looks at requests to change the members once in a tick, as long as there are any.</summary>
    private void KeepSweeping()
    {
        if (!_isSweeping)
        {
            _isSweeping = true;
            Timers.StartPeriodicTimer("sweep", MemberMessage.Sweep.Instance, _parts.Settings.Raft.Tick);
        }
    }

    private void Sweep(TimeSpan now)
    {
        _transfers.Sweep(_reported, now);
        _changes.Sweep(now, _reported.Configuration);
        HandOnChanges();
        if (_transfers.IsEmpty && _changes.IsEmpty)
        {
            _isSweeping = false;
            Timers.Cancel("sweep");
        }
    }

    private void Removed(string how)
    {
        _isRemoved = true;
        _parts.Requests.Close(Failures.Removed(_self));
        _parts.Fault.Report(
            $"{_self} was removed from the cluster, {how}; its data in {_parts.Settings.DataDirectory} is of no use any more and can be deleted", null, NodeFailureKind.Removed);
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

        _parts.Fault.Report($"{_self} was removed from the cluster, or so it seems: {answered.By} does not talk to this process any more; started again it will be told", answered.Cause, NodeFailureKind.ShutOut);
    }

    private string TextOf(Refusal refusal)
    {
        var what = refusal.Reason switch
        {
            RefusalReason.OtherCluster => $"are another cluster's: this one's id is {refusal.Known.ClusterId:x16}, theirs is {_identity.ClusterId:x16}",
            RefusalReason.OtherData => $"are not those that {_self} voted with: those are {refusal.Known.DataId:n}, these {_identity.DataId:n}",
            RefusalReason.OlderCopy => $"are an older copy: they were started again since, last as {refusal.Known.Boot}, and these are at {_identity.Boot}",
            RefusalReason.LostEntries => "are an older copy: they lack entries that were acknowledged with them",
            _ => throw new ArgumentOutOfRangeException(nameof(refusal), refusal.Reason, "a reason that nobody knows"),
        };
        return refusal.Reason == RefusalReason.OtherCluster
            ? DataErrorMessages.OfOtherCluster(_parts.Settings, $"{what} (says {refusal.By})")
            : DataErrorMessages.Text(_parts.Settings, $"{what} (says {refusal.By})");
    }

    /// <summary>Corrects this member's addresses in the log if they differ from its settings.</summary>
    private void AnnounceAddresses()
    {
        if (_announcing is { Task.IsCompleted: false } || _reported.Leader is null || _reported.Configuration.Find(_self) is not { } known
            || known.Id != _memberId)
        {
            return;
        }

        if (_announcing?.Task.Result is { Outcome: ChangeOutcome.Refused } refused)
        {
            _log.Warning("The addresses of {0} in the log stay as they are: {1}", _self, refused.Text);
        }

        var here = _parts.Settings.Self.Info;
        if ((known.Remoting, known.Client, known.Http) != (here.Remoting, here.Client, here.Http))
        {
            _announcing = new ChangeRequest(new ConfigurationChange.ChangeAddress(_self, here.Remoting, here.Client, here.Http));
            Change(_announcing);
        }
    }
}
