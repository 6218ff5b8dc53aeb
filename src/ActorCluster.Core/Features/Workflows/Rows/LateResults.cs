using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Workflows.Rows;

/// <summary>
/// The work that has succeeded although a cancel had failed it. An activity has its task's number as key, and no text. Work of a child
/// has a text that names it.
/// </summary>
internal static class LateResults
{
    private const int MaxCount = 100;
    private const int MaxTextLength = 500;

    public static IReadOnlyDictionary<string, string> Of(IStoreReader rows, Instance instance) =>
        rows.Payload(instance.Id, PayloadSlot.LateResults)?.Tags ?? new Dictionary<string, string>();

    public static string KeyOfTask(int taskId) => $"{taskId}";

    /// <summary>For a result that the code had not read when the cancel came.</summary>
    public static string KeyOfUnread(WorkflowEvent step) => $"unread {step.RequestId ?? $"{step.TaskId}"}";

    public static string KeyOfChild(Instance child) => $"child {child.Parent!.TaskId}";

    public static void Add(IStore store, Instance instance, string key, string text = "")
    {
        var all = Of(store, instance).ToDictionary();
        if (all.Count < MaxCount && all.TryAdd(key, string.Concat(text.EnumerateRunes().Take(MaxTextLength))))
        {
            store.SetPayload(instance.Id, PayloadSlot.LateResults, new(WorkflowEventKind.ActivityCompleted) { Tags = all });
        }
    }
}
