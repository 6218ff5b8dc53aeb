using System.Runtime.CompilerServices;
using ActorCluster.Client;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using Microsoft.DurableTask.Client;

namespace ActorCluster.Workflows.Replay;

/// <summary>Exports histories for <see cref="WorkflowReplay"/>, as <c>actorcluster workflow export</c> does.</summary>
public static class HistoryExports
{
    /// <summary>Exports the history of one instance.</summary>
    /// <exception cref="ActorClusterException">The code is <see cref="ErrorCodes.NotFound"/> if there is no such instance.</exception>
    public static async Task<ExportedHistory> ExportWorkflowHistoryAsync(
        this IActorCluster cluster, string instanceId, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(instanceId);
        return ExportedHistory.Parse(await HistoryExport.ReadAsync(CallsOf(cluster), instanceId, cancellation).ConfigureAwait(false));
    }

    /// <summary>Exports histories one at a time, the newest instance first. This needs the permission to read all workflows.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="name">Only the instances of this workflow; null for all.</param>
    /// <param name="status">Only the instances with this status; null for all.</param>
    /// <param name="cancellation">Ends the export.</param>
    /// <exception cref="ActorClusterException">A request has failed.</exception>
    public static IAsyncEnumerable<ExportedHistory> ExportWorkflowHistoriesAsync(
        this IActorCluster cluster,
        string? name = null,
        OrchestrationRuntimeStatus? status = null,
        CancellationToken cancellation = default) => new ScopedSequence<ExportedHistory>(ListAsync(cluster, name, status, cancellation));

    private static async IAsyncEnumerable<ExportedHistory> ListAsync(
        IActorCluster cluster, string? name, OrchestrationRuntimeStatus? status, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var query = $"name={Uri.EscapeDataString(name ?? "")}&status={status?.ToString().ToLowerInvariant()}";
        await foreach (var line in HistoryExport.ListAsync(CallsOf(cluster), query, cancellation).ConfigureAwait(false))
        {
            yield return ExportedHistory.Parse(line);
        }
    }

    private static ClusterCalls CallsOf(IActorCluster cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        return (cluster as ActorClusterClient)?.Calls ?? throw new ArgumentException("a mock has no histories to export", nameof(cluster));
    }
}
