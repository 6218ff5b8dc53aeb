using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Replication;
using ActorCluster.Settings;

namespace ActorCluster;

/// <content>Membership changes and leadership transfer.</content>
public sealed partial class ClusterNode
{
    private const int StaysAsideMs = 60_000;

    private long _asideUntilMs;

    /// <summary>Whether this node has just stepped aside. It is then about to stop, or cannot keep up, and should not lead.</summary>
    internal bool IsAside => Environment.TickCount64 < Volatile.Read(ref _asideUntilMs);

    /// <summary>The members in the latest configuration of this node's log; empty until the log is read.</summary>
    public Configuration Members => View.Member.Configuration;

    /// <summary>
    /// Returns a member's ID in etcd's API, taken from the configuration. If the configuration lacks the member, returns the ID that an
    /// initial member of that name has.
    /// </summary>
    public ulong MemberId(NodeId member) => Members.Find(member)?.Id ?? MemberInfo.FounderId(member);

    /// <summary>
    /// Transfers leadership from this node, which must be the leader, to another member. The target is brought up to date first. Commands
    /// wait during the transfer and then go to the new leader.
    /// </summary>
    /// <param name="to">The new leader; null selects the voter whose log is most up to date.</param>
    /// <returns>The outcome, at the latest after twice the longest election timeout.</returns>
    public Task<TransferAnswer> TransferLeadershipAsync(NodeId? to) => Log.TransferLeadershipAsync(to);

    /// <summary>
    /// Changes the cluster's membership. The leader makes the change, whichever node that is. The request waits while no leader is known or
    /// the leader cannot begin yet. It ends at the latest after <see cref="RequestSettings.Timeout"/>, even if the change is still in
    /// progress. A removal first copies registers and shared data, which takes additional time.
    /// </summary>
    /// <param name="change">The change to make. A new member's ID must not have been used before.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the change.</param>
    /// <exception cref="ArgumentException">An address is not "host:port", or a name is invalid.</exception>
    public Task<MembershipAnswer> ChangeMembersAsync(ConfigurationChange change, CancellationToken cancellationToken)
    {
        MemberAddress.Check(change);
        if (MemberAddress.TakenAlias(change, Members) is { } taken)
        {
            return Task.FromResult(new MembershipAnswer(ChangeOutcome.Refused, ChangeRefusal.InUse, taken, Members));
        }

        if (change is ConfigurationChange.Remove(var leaving) && Spaces?.ObjectionToRemoval(leaving) is { } objection)
        {
            return Task.FromResult(new MembershipAnswer(ChangeOutcome.Refused, ChangeRefusal.InUse, objection, Members));
        }

        return change is ConfigurationChange.Remove removal
            ? new MemberRemoval(this, _features).RemoveAsync(removal, cancellationToken)
            : Log.ChangeAsync(change, cancellationToken);
    }

    /// <summary>
    /// Transfers leadership if this node is the leader and there is another voter. This is the first step of a stop that clients do not
    /// notice.
    /// </summary>
    public async Task StepAsideAsync()
    {
        Volatile.Write(ref _asideUntilMs, Environment.TickCount64 + StaysAsideMs);
        var ofSpaces = Task.WhenAll(Spaces?.Awake.Select(replica => replica.StepAsideAsync()) ?? []);
        if (View.Member.Leader == Name && View.Member.Configuration.Voters.Count > 1)
        {
            await TransferLeadershipAsync(null);
        }

        await ofSpaces;
    }
}
