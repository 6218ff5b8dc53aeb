using System.Collections.Concurrent;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Values;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>
/// The host's turns and activities, with the defaults that their instances began with. The SDK does not tell a converter whose value it
/// reads, so the <see cref="RenameGuard"/> looks for the value here before it refuses it. Thread-safe.
/// </summary>
internal sealed class ItemDefaults(IServiceProvider services)
{
    private readonly bool _hostChecks = NewDefaults.Of(services).ChecksRenames;
    private readonly ConcurrentDictionary<string, (P.WorkItem Item, bool IsChecked)> _byToken = [];

    /// <summary>False while no value needs the check, as in a host that has never had the new defaults.</summary>
    public bool MayCheck => _hostChecks || !_byToken.IsEmpty;

    public void Note(P.WorkItem item)
    {
        var hasNewDefaults = item.OrchestratorRequest?.Properties.ContainsKey(WorkerProtocol.Defaults)
            ?? item.ActivityRequest?.Tags.ContainsKey(WorkerProtocol.Defaults);
        if (hasNewDefaults is { } isChecked && (isChecked || _hostChecks))
        {
            _byToken[item.CompletionToken] = (item, isChecked);
        }
    }

    public bool HasNewDefaults(string token) => _byToken.TryGetValue(token, out var held) && held.IsChecked;

    public void Remove(string token) => _byToken.TryRemove(token, out _);

    /// <summary>
    /// The SDK passes the very string of a turn's event, but a copy of an activity's input. So an input is checked if any running activity
    /// with that input is. Any other value, such as an entity's state, has the host's defaults.
    /// </summary>
    public bool IsChecked(string json)
    {
        var held = _byToken.Values;
        var owners = held.Where(each => each.Item.OrchestratorRequest is { } turn && HasString(turn, json)).ToList();
        if (owners.Count == 0)
        {
            owners = [.. held.Where(each => each.Item.ActivityRequest is { } activity && HasInput(activity, json))];
        }

        return owners.Count == 0 ? _hostChecks : owners.Exists(each => each.IsChecked);
    }

    private static bool HasString(P.OrchestratorRequest turn, string json) =>
        turn.PastEvents.Concat(turn.NewEvents).Any(each => ReferenceEquals(ValueOf(each), json));

    /// <summary>The input is in brackets, and may follow lines such as that of the <see cref="ActivityCause"/>.</summary>
    private static bool HasInput(P.ActivityRequest activity, string json) =>
        activity.Input == $"[{json}]" || activity.Input?.EndsWith($"\n{json}]", StringComparison.Ordinal) == true;

    private static string? ValueOf(P.HistoryEvent past) => past.ExecutionStarted?.Input ?? past.TaskCompleted?.Result
        ?? past.SubOrchestrationInstanceCompleted?.Result ?? past.EventRaised?.Input ?? past.EntityOperationCompleted?.Output;
}
