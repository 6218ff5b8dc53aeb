using ActorCluster.Contracts;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Sagas;
using ActorCluster.Kv;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>Hashes by which members notice that their states have diverged.</summary>
/// <param name="Compacted">The keys' compacted revision.</param>
/// <param name="Keys">Of all kept versions up to the asked revision. Comparable between members with the same compacted revision.</param>
/// <param name="Applied">The last applied entry.</param>
/// <param name="Positions">Of the offsets of topics and groups, and the numbers of sagas. Comparable at the same entry.</param>
internal sealed record StateHash(long Compacted, uint Keys, long Applied, ulong Positions)
{
    /// <summary>Returns null if the revision is compacted.</summary>
    public static async Task<StateHash?> ReadAsync(Replica replica, long revision)
    {
        await replica.CatchUpAsync(Consistency.Linearizable, CancellationToken.None);
        var (applied, positions) = await replica.InspectAsync(state => (state.Entry.Index.Value, StableId.Of(
        [
            $"{state.Get<KvStore>().Revision}",
            .. Enum.GetValues<SagaStatus>().Select(status => $"{state.Get<SagaStore>().CountOf(status)}"),
            .. state.Get<EventStore>().AllTopics.Where(topic => topic.Exists).Select(topic =>
                $"{topic.Name} {topic.Log.Last} {string.Join(' ', topic.Groups.Values.Select(group => group.Position.Value))}"),
        ])));
        return await replica.ReadKeysAsync(keys => keys.Reader.Check(new Revision(revision)) is null
            ? new StateHash(keys.Reader.Compacted.Value, KeyHash.Of(keys.Reader, new(revision), default), applied, positions)
            : null);
    }

    /// <summary>At the leader: raises etcd's CORRUPT alarm for each member that differs from half of the members or more.</summary>
    public static async Task CompareAsync(Replica replica)
    {
        var calls = replica.PeerCalls;
        if (replica.View.Member.LeaderRules is null || calls.Others.Append(replica.Name).ToList() is not [_, _, ..] members)
        {
            return;
        }

        var revision = replica.View.Machine.Revision;
        var hashes = await Task.WhenAll(
            members.Select(async member => (await calls.AskAsync(member, UpkeepQuestions.Hash, new(revision))).Value));
        foreach (var (member, hash) in members.Zip(hashes))
        {
            if (hash is not null && hashes.OfType<StateHash>().ToList() is var all && 2 * all.Count(hash.Contradicts) >= all.Count)
            {
                replica.Scope.Log.Error("The state of {0} differs from that of other members at revision {1}.", member, revision);
                var alarm = new AlarmRequest
                {
                    Action = AlarmRequest.Types.AlarmAction.Activate,
                    Alarm = AlarmType.Corrupt,
                    MemberID = replica.MemberId(member),
                };
                (await replica.ExecuteAsync(CommandBytes.Of(new Machine.Wire.Operation { Alarm = alarm }), default)).EnsureSuccess();
            }
        }
    }

    private bool Contradicts(StateHash other) =>
        (Compacted == other.Compacted && Keys != other.Keys) || (Applied == other.Applied && Positions != other.Positions);
}
