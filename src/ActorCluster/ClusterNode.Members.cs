using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Page;
using ActorCluster.Replication;
using ActorCluster.Settings;
using Akka.Actor;

namespace ActorCluster;

/// <content>The cluster's members: their changes, their releases, and handing leadership to one of them.</content>
public sealed partial class ClusterNode
{
    /// <summary>The members, as the last configuration in this node's log has them; nobody, before its log is read.</summary>
    public Configuration Members => _view.Member.Configuration;

    /// <summary>A member's number on etcd's wire, as the configuration has it; a founder's where that does not name it.</summary>
    public ulong MemberId(NodeId member) => Members.Find(member)?.Id ?? MemberInfo.FounderId(member);

    /// <summary>
    /// Has this node, which must lead, hand its part to another member. That member is brought up to date first; meanwhile commands
    /// wait, and then go there.
    /// </summary>
    /// <param name="to">To whom; null: to the voter whose log is nearest to this one's.</param>
    /// <returns>How it ended; at the latest after twice the longest election time-out.</returns>
    public async Task<TransferAnswer> TransferLeadershipAsync(NodeId? to)
    {
        var request = new TransferRequest(to);
        _member.Tell(request, ActorRefs.NoSender);
        return await Task.WhenAny(request.Task, System.WhenTerminated) == request.Task
            ? await request.Task
            : new TransferAnswer(TransferOutcome.NotTaken, null, _view.Member.Term);
    }

    /// <summary>
    /// Changes the members. The leader does it, wherever that is; while none is known, or it cannot begin yet, the request waits.
    /// Ends at the latest after <see cref="RequestSettings.Timeout"/>; a removal first copies registers and shared data.
    /// </summary>
    /// <param name="change">What is to change; a new member's id must be fresh.</param>
    /// <param name="cancellationToken">Ends the wait, not the change.</param>
    /// <exception cref="ArgumentException">An address is not "host:port", or a name is none.</exception>
    public Task<MembershipAnswer> ChangeMembersAsync(ConfigurationChange change, CancellationToken cancellationToken)
    {
        MemberAddress.Check(change);
        if (MemberAddress.TakenAlias(change, Members) is { } taken)
        {
            return Task.FromResult(new MembershipAnswer(ChangeOutcome.Refused, ChangeRefusal.InUse, taken, Members));
        }

        return change is ConfigurationChange.Remove removal
            ? RemoveAsync(removal, cancellationToken)
            : ChangeAsync(change, cancellationToken);
    }

    /// <summary>
    /// Two members that go at once must not rely on each other. So the leader refuses a removal that was prepared among other members, and
    /// it is prepared again.
    /// </summary>
    private async Task<MembershipAnswer> RemoveAsync(ConfigurationChange.Remove change, CancellationToken cancellationToken)
    {
        ulong? id = null;
        for (var attempt = 1; ; attempt++)
        {
            id ??= Members.Find(change.Name)?.Id;
            var answer = await PrepareAndRemoveAsync(change with { Among = _view.CommittedMembers }, id, cancellationToken);
            if (answer.Refusal != ChangeRefusal.MembersChanged || attempt == Configuration.MaxMembers)
            {
                return answer;
            }

            try
            {
                await CatchUpAsync(Consistency.Linearizable, cancellationToken);
            }
            catch (ReadUnavailableException cause)
            {
                return answer with { Text = $"{answer.Text}; {cause.Message}" };
            }
        }
    }

    /// <summary>Before a member may go, others must have what it holds beside the log: shared data, tables and registers.</summary>
    private async Task<MembershipAnswer> PrepareAndRemoveAsync(
        ConfigurationChange.Remove change, ulong? id, CancellationToken cancellationToken)
    {
        if (Members.Find(change.Name) is not null && await _features.PrepareRemovalAsync(System, change.Name) is { } problem)
        {
            // This refusal is UNAVAILABLE on the wire, so 'member repair' asks another member.
            return new MembershipAnswer(ChangeOutcome.Refused, ChangeRefusal.AnotherUnderWay, $"nothing was changed: {problem}", Members);
        }

        if (!await Registers.MoveAsync())
        {
            const string Text = "no majority of the members has said that it has all registers: nothing was changed; "
                + "repeat it once a majority runs with this version and has had time to copy them";
            return new MembershipAnswer(ChangeOutcome.Refused, ChangeRefusal.QuorumAtRisk, Text, Members);
        }

        // Copying can take so long that a repair has given the name to a new member.
        return id is not null && Members.Find(change.Name) is { } member && member.Id != id
            ? new MembershipAnswer(ChangeOutcome.Refused, ChangeRefusal.NoSuchMember, $"{change.Name} was replaced meanwhile", Members)
            : await ChangeAsync(change, cancellationToken);
    }

    private Task<MembershipAnswer> ChangeAsync(ConfigurationChange change, CancellationToken cancellationToken)
    {
        var request = new ChangeRequest(change);
        _requests.Watch(request);
        _member.Tell(request, ActorRefs.NoSender);
        return cancellationToken.CanBeCanceled ? request.Task.WaitAsync(cancellationToken) : request.Task;
    }

    /// <summary>Hands leadership over where this node has it: the first step of a stop that no client notices.</summary>
    public async Task StepAsideAsync()
    {
        if (_view.Member.Leader == Name && _view.Member.Configuration.Voters.Count > 1)
        {
            await TransferLeadershipAsync(null);
        }
    }

    /// <inheritdoc cref="StateMachine.UpgradeGate.HasConsentAsync"/>
    internal Task<bool> HasConsentAsync(int logFormat) => _upgrades.HasConsentAsync(logFormat);

    private async Task<IEnumerable<NodeId>> OtherMembersAsync()
    {
        await CatchUpAsync(Consistency.Linearizable, CancellationToken.None);
        return Members.Members.Select(member => member.Name).Where(name => name != Name);
    }

    private async Task<int?> LogFormatOfAsync(NodeId member) =>
        (await ReportActor.AskAsync(this, member, BreakerMove.None, "", CancellationToken.None))?.LogFormat;
}
