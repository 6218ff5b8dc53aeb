using System.Collections.Concurrent;
using ActorCluster.Client.Wire;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>
/// The items that the host holds for instances which began without the new defaults. The SDK does not tell a converter whose value it
/// reads, so the <see cref="RenameGuard"/> looks for the value here before it refuses it. Thread-safe.
/// </summary>
internal sealed class EarlierWork
{
    private readonly ConcurrentDictionary<string, P.WorkItem> _byToken = [];

    public void Note(P.WorkItem item)
    {
        var hasNewDefaults = item.OrchestratorRequest?.Properties.ContainsKey(WorkerProtocol.Defaults)
            ?? item.ActivityRequest?.Tags.ContainsKey(WorkerProtocol.Defaults);
        if (hasNewDefaults == false)
        {
            _byToken[item.CompletionToken] = item;
        }
    }

    public void Remove(string token) => _byToken.TryRemove(token, out _);

    public bool HasValue(string json) => _byToken.Any(each => each.Value.OrchestratorRequest is { } turn
        ? turn.PastEvents.Concat(turn.NewEvents).Any(past => ValueOf(past) == json)
        : each.Value.ActivityRequest.Input?.Contains(json, StringComparison.Ordinal) == true);

    private static string? ValueOf(P.HistoryEvent past) => past.ExecutionStarted?.Input ?? past.TaskCompleted?.Result
        ?? past.SubOrchestrationInstanceCompleted?.Result ?? past.EventRaised?.Input ?? past.EntityOperationCompleted?.Output;
}
