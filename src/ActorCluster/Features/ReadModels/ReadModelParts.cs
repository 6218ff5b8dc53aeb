using System.Text.Json.Nodes;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Core;
using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Sagas;
using ActorCluster.Peers;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Stores;

namespace ActorCluster.ReadModels;

/// <summary>What the read models of a node work with.</summary>
internal sealed record ReadModelParts(IReplica Replica, IModelStore Store, ProjectionProgress Progress)
{
    /// <summary>Calls back once when keys may have changed; its result calls that off.</summary>
    public required Func<KeyRange, Revision, Action, Action> WatchKeys { get; init; }

    public required Func<SagaState, JsonObject> JsonOfSaga { get; init; }

    public ValueSerializer Values { get; init; } = ValueSerializer.Default;

    /// <summary>0 before the node has read its journal.</summary>
    public required Func<ulong> ClusterId { get; init; }

    public required IPeerCalls Peers { get; init; }

    /// <summary>The cluster as records and controls name it.</summary>
    public long Owner => Store.IsShared ? unchecked((long)ClusterId()) : 0;

    /// <summary>Waits until this node's state has a level.</summary>
    public Task<ReadAnswer> CatchUpAsync(ReadDemand level, CancellationToken cancellation = default) =>
        Replica.ReadAsync(new RecentChangesQuery(), level, cancellation);

    /// <summary>Reads this node's own state.</summary>
    public async Task<(T Result, ReadAnswer Answer)> ReadAsync<T>(Query query)
        where T : QueryResult
    {
        var answer = await Replica.ReadAsync(query, Consistency.Local, CancellationToken.None);
        return answer.Rejection is { } rejection ? throw new ReadUnavailableException(rejection.Message) : ((T)answer.Result!, answer);
    }
}
