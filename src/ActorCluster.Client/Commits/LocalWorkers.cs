using System.Collections.Concurrent;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;

namespace ActorCluster.Client.Commits;

/// <summary>The workflow workers that use one client. They run the first turn of a workflow that a commit starts. Thread-safe.</summary>
internal sealed class LocalWorkers
{
    private readonly ConcurrentDictionary<string, FirstTurnRunner> _bySpace = [];

    /// <returns>Null if the workflow must get an ordinary turn.</returns>
    public delegate Task<FirstTurn?> FirstTurnRunner(WorkflowStart start);

    public static LocalWorkers Of(ClusterCalls calls) => calls.State.Get<LocalWorkers>();

    /// <summary>Call it on a request that is otherwise complete.</summary>
    public static async ValueTask AddFirstTurnAsync(CommitRequest request, ClusterCalls calls)
    {
        if (request is { StartWorkflows: [var only], Start: [] }
            && Of(calls)._bySpace.TryGetValue(calls.Space ?? SpaceScope.Default, out var run))
        {
            request.FirstTurn = await run(only).ConfigureAwait(false);
        }
    }

    /// <param name="space">Null for the default space.</param>
    /// <param name="run">Replaces that of another worker in the space.</param>
    /// <returns>Removes it again.</returns>
    public Action Add(string? space, FirstTurnRunner run)
    {
        var entry = KeyValuePair.Create(space ?? SpaceScope.Default, run);
        _bySpace[entry.Key] = run;
        return () => _bySpace.TryRemove(entry);
    }
}
