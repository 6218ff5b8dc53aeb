using ActorCluster.Core;
using ActorCluster.Core.Keys.Reading;

namespace ActorCluster.Contracts;

internal static class KeyReads
{
    /// <summary>Runs a function on a snapshot of this node's keys, on a reader's thread. The snapshot ends when it returns.</summary>
    public static async Task<T> ReadKeysAsync<T>(this IReplica replica, Func<FrozenKeys, T> read, CancellationToken cancellation = default)
    {
        var answer = await replica.ReadAsync(new FrozenKeysQuery(keys => new Computed<T>(read(keys))), Consistency.Local, cancellation);
        return ((Computed<T>)answer.Result!).Value;
    }

    private sealed record Computed<T>(T Value) : QueryResult;
}
