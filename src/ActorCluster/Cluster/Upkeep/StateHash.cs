using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Sagas;
using ActorCluster.Keys;

namespace ActorCluster.Upkeep;

/// <summary>Hashes by which members notice that their states have diverged.</summary>
/// <param name="Compacted">The keys' compacted revision.</param>
/// <param name="Keys">Of all kept versions up to the asked revision. Comparable between members with the same compacted revision.</param>
/// <param name="Applied">The last applied entry.</param>
/// <param name="Positions">Of the offsets of topics and groups, and the numbers of sagas. Comparable at the same entry.</param>
internal sealed record StateHash(long Compacted, uint Keys, long Applied, ulong Positions)
{
    /// <summary>Returns null if the revision is compacted.</summary>
    public static async Task<StateHash?> ReadAsync(IReplica log, long revision)
    {
        await log.CatchUpAsync(Consistency.Linearizable, CancellationToken.None);
        var (applied, positions) = await log.InspectAsync(state => (state.Entry.Index.Value, StableId.Of(
        [
            $"{state.Get<KvStore>().Revision}",
            .. Enum.GetValues<SagaStatus>().Select(status => $"{state.Get<SagaStore>().CountOf(status)}"),
            .. state.Get<EventStore>().AllTopics.Where(topic => topic.Exists).Select(topic =>
                $"{topic.Name} {topic.Log.Last} {string.Join(' ', topic.Groups.Values.Select(group => group.Position.Value))}"),
        ])));
        return await log.ReadKeysAsync(keys => keys.Reader.Check(new Revision(revision)) is null
            ? new StateHash(keys.Reader.Compacted.Value, KeyHash.Of(keys.Reader, new(revision), default), applied, positions)
            : null);
    }

    public bool Contradicts(StateHash other) =>
        (Compacted == other.Compacted && Keys != other.Keys) || (Applied == other.Applied && Positions != other.Positions);
}
