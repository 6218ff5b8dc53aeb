using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Sagas;
using ActorCluster.Events;
using ActorCluster.Kv;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas;

namespace ActorCluster.Machine;

/// <summary>
/// Converts the state machine's results to wire answers. The gRPC or HTTP layer fills in the headers of etcd's responses.
/// </summary>
public static class AnswerTranslation
{
    /// <param name="id">The entry that held the command.</param>
    /// <param name="revision">The store's revision after it.</param>
    /// <param name="result">The command's result.</param>
    public static Answer ToWire(EntryId id, Revision revision, ApplyResult result)
    {
        var answer = new Answer { Term = id.Term.Value, Index = id.Index.Value, Revision = revision.Value };
        if (result.Rejection is { } rejection)
        {
            answer.Failure = Failures.Of(rejection);
            return answer;
        }

        for (var i = 0; i < result.Results.Count; i++)
        {
            answer.Results.Add(ToWire(result.Results[i]));
        }

        return answer;
    }

    private static Wire.OperationResult ToWire(Core.OperationResult result) => result switch
    {
        PutResult put => new() { Put = KvTranslation.ToWire(put) },
        DeleteRangeResult deleted => new() { DeleteRange = KvTranslation.ToWire(deleted) },
        TxnResult txn => new() { Txn = KvTranslation.ToWire(txn) },
        LeaseResult leases => new() { Leases = LeaseTranslation.ToWire(leases.Leases) },
        AlarmResult alarm => new() { AlarmWasRaised = alarm.WasRaised },
        Core.Auth.AuthChanged changed => new() { AuthRevision = changed.Revision },
        Core.ActorStores.ActorsChanged changed => new() { Actors = ActorStores.ActorTranslation.ToWire(changed) },
        FormatAgreed => new(),
        CompactResult => new() { Compact = new Kv.Wire.CompactionResponse() },
        Core.Events.Published published => new() { Published = EventsTranslation.ToWire(published) },
        TopicChanged changed => new() { TopicChanged = TopicChangeTranslation.ToWire(changed) },
        Received received => new() { Received = TopicChangeTranslation.ToWire(received) },
        Core.Events.Fetched fetched => new() { Fetched = EventsTranslation.ToWire(fetched) },
        Core.Events.Acknowledged acknowledged => new() { Acknowledged = EventsTranslation.ToWire(acknowledged) },
        Core.Sagas.SagaStarted started => new() { SagaStarted = SagasTranslation.ToWire(started) },
        Core.Sagas.SagaAdvanced advanced => new() { SagaAdvanced = SagasTranslation.ToWire(advanced) },
        _ => throw new ArgumentOutOfRangeException(nameof(result), result, "a result that has no wire form"),
    };
}
