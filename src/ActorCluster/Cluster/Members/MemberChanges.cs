using ActorCluster.Core.Raft;
using ActorCluster.Settings;

namespace ActorCluster.Members;

/// <summary>Checks and makes the changes of a log's members.</summary>
internal sealed class MemberChanges(ReplicaGroup group, MemberControl control, MemberRemoval removals, NodeView view)
{
    /// <summary>A removal first copies what the member holds outside the log.</summary>
    /// <exception cref="ArgumentException">An address is not "host:port", or a name is invalid.</exception>
    public Task<MembershipAnswer> ChangeAsync(ConfigurationChange change, CancellationToken cancellation)
    {
        MemberAddress.Check(change);
        if (MemberAddress.TakenAlias(change, group.Members) is { } objection)
        {
            return Task.FromResult(new MembershipAnswer(ChangeOutcome.Refused, ChangeRefusal.InUse, objection, group.Members));
        }

        if (change is ConfigurationChange.AddLearner && view is { IsAlone: true, Damage.Problem: { } damage })
        {
            var advice = $"a new member could not copy the data, because {damage}: see 'actorcluster status'";
            return Task.FromResult(new MembershipAnswer(ChangeOutcome.Refused, ChangeRefusal.InUse, advice, group.Members));
        }

        return change is ConfigurationChange.Remove removal
            ? removals.RemoveAsync(removal, cancellation)
            : control.ChangeAsync(change, cancellation);
    }
}
