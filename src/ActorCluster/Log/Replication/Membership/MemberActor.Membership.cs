using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Machine;
using ActorCluster.Replication.Peers;
using ActorCluster.Replication.Requests;
using ActorCluster.Replication.Roles;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Replication.Membership;

/// <content>Follows the configuration in the log, and passes membership changes to the leader.</content>
internal sealed partial class MemberActor
{
    private readonly PendingMembershipChanges _changes;
    private readonly PendingTransfers _transfers;
    private ChangeRequest? _announcing;
    private ulong _memberId;
    private MemberIdentity _identity;
    private Configuration _firstConfiguration = Configuration.None;
    private RoleReport _reported = new(null, Term.Zero, Configuration.None, null, [], null, null);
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
            case ChangeRequest { Task.IsCompleted: true }:
                // The request timed out before this node had a cluster.
                break;
            case ChangeRequest request:
                Timers.Cancel(request);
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
            case FounderMessage { Message: BootstrapMessage.Greeting greeting } bootstrap when bootstrap.To == _self:
                if (!IsRemovalPending(greeting.Self.Name)
                    && ClusterBootstrap.AnswerTo(greeting, _self, _identity.ClusterId, _firstConfiguration, _reported.Configuration)
                        is { } bootstrapReply)
                {
                    Sender.Tell(new FounderMessage(greeting.Self.Name, bootstrapReply), ActorRefs.NoSender);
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
            case MemberMessage.CheckStillMember check:
                CheckStillMember(check.Known);
                break;
            case MemberMessage.StillMemberChecked answered:
                Take(answered);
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
    /// Whether a name is missing from the log's last configuration but may still be a voter in the committed one. If a node of that name
    /// got an answer now, it would hear of a cluster without it, ask the members, learn that it is a voter, and conclude that its data is
    /// lost. The node repeats its greeting, so it can be answered later.
    /// </summary>
    private bool IsRemovalPending(NodeId name) =>
        _reported.Configuration.Find(name) is null
        && (_parts.View.Eras is not [.., var latest] || latest.Voters.Any(voter => voter.Name == name));

    /// <summary>Loads this member's identity and the other members from the journal.</summary>
    private void Follow(PersistedState state)
    {
        _memberId = state.IdOf(_self);
        _identity = state.KnownPeers.IdentityOf(_memberId);
        _firstConfiguration = ClusterBootstrap.FirstOf(state.Log);
        _shown.ClusterId = state.KnownPeers.ClusterId;
        _shown.MemberId = _memberId;
        Follow(state.Known);
        Follow(state.Log.Configuration);
        if (state.MemberId is { } id && state.Log.LastConfigurationWith(_self, id) is null)
        {
            CheckStillMemberLater(state.Known);
        }
    }

    /// <summary>Follows the log's last configuration or, until there is one, the configuration known when this member was added.</summary>
    private void Follow(Configuration configuration)
    {
        _peers.Follow(configuration);
        if (configuration.Members.Count > 0)
        {
            JoinGossip([.. configuration.Members.Select(AddressOf).OfType<Address>()]);
        }
    }

    /// <summary>Joins gossip at once, at the addresses in the settings: members may have moved since the log was written.</summary>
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

    /// <summary>Handles the role's report of a new leader, term or configuration, or of a request's outcome.</summary>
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
            LogScope.Of(Context).Events.Publish(new LeadershipChanged(report.Leader, report.Term, IsLeading));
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

    /// <summary>The journal has failed: this member takes no part until it is read again.</summary>
    private void StandStill()
    {
        _changes.Lost(_self, _reported.Configuration);
        Take(_reported with { Leader = null, TransferringTo = null, Changes = [] });
    }

    /// <summary>Checks membership changes and leadership transfers once per tick, while any are pending.</summary>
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
        if (_announcing is { Task: { IsCompleted: true, Result.Outcome: ChangeOutcome.Unknown or ChangeOutcome.NotLeader } })
        {
            AnnounceAddresses();
        }

        if (_transfers.IsEmpty && _changes.IsEmpty)
        {
            _isSweeping = false;
            Timers.Cancel("sweep");
        }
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
            _announcing = new(new ConfigurationChange.ChangeAddress(_self, here.Remoting, here.Client, here.Http) { IsOwn = true });
            Change(_announcing);
        }
    }
}
