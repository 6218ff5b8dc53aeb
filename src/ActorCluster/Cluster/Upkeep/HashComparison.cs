using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Peers;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>Compares the <see cref="StateHash"/> of all members.</summary>
internal sealed class HashComparison(IReplica log, ReplicaGroup group, NodeView view, IPeerCalls peers, ILoggingAdapter logger)
{
    /// <summary>At the leader: raises etcd's CORRUPT alarm for each member that differs from half of the members or more.</summary>
    public async Task CompareAsync()
    {
        if (view.Member.LeaderRules is null || peers.Others.Append(group.Self).ToList() is not [_, _, ..] members)
        {
            return;
        }

        var revision = view.Machine.Revision;
        var hashes = await Task.WhenAll(
            members.Select(async member => (await peers.AskAsync(member, UpkeepQuestions.Hash, new(revision))).Value));
        foreach (var (member, hash) in members.Zip(hashes))
        {
            if (hash is not null && hashes.OfType<StateHash>().ToList() is var all && 2 * all.Count(hash.Contradicts) >= all.Count)
            {
                logger.Error("The state of {0} differs from that of other members at revision {1}.", member, revision);
                var alarm = new AlarmRequest
                {
                    Action = AlarmRequest.Types.AlarmAction.Activate,
                    Alarm = AlarmType.Corrupt,
                    MemberID = group.MemberId(member),
                };
                (await log.ExecuteAsync(CommandBytes.Of(new Machine.Wire.Operation { Alarm = alarm }), default)).EnsureSuccess();
            }
        }
    }
}
