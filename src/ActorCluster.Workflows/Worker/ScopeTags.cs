using System.Runtime.CompilerServices;
using ActorCluster.Workflows.Canceling;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>
/// Tags each activity with the <see cref="CompensationScope"/> whose code has called it, so that the cluster can order compensations
/// behind their steps. The SDK runs none of our code in such a call but the converter of its input. So the converter notes the tag for
/// the string that it returns, and <see cref="AddTo"/> finds that string in the response. Replays compare no tags.
/// </summary>
internal sealed class ScopeTags(DataConverter values) : DataConverter
{
    /// <summary>Compares keys by reference.</summary>
    private static readonly ConditionalWeakTable<string, Tuple<string, string>> ByInput = [];

    public static void AddTo(P.OrchestratorResponse response)
    {
        foreach (var action in response.Actions)
        {
            if (action.ScheduleTask is { Input: { } input } activity && ByInput.TryGetValue(input, out var tag))
            {
                activity.Tags[tag.Item1] = tag.Item2;
            }
        }
    }

    public override string? Serialize(object? value)
    {
        OpenWait.StopInterruptedRetry();
        var text = SerializeInScope(value);
        CommitChecks.Note(value, text);
        return text;
    }

    public override object? Deserialize(string? data, Type targetType) =>
        targetType == typeof(CancelOrchestrator.RawInput) ? new CancelOrchestrator.RawInput(data) : values.Deserialize(data, targetType);

    public override T? Deserialize<T>(string? data)
        where T : default => values.Deserialize<T>(data);

    private string? SerializeInScope(object? value)
    {
        if (ScopePart.Current is not { } part)
        {
            return values.Serialize(value);
        }

        // The SDK wraps an activity's input in such an array. Other values are for children, entities and events.
        if (value?.GetType() != typeof(object[]))
        {
            part.ThrowIfCanceled();
            return values.Serialize(value);
        }

        var input = new string(values.Serialize(value).AsSpan());
        ByInput.AddOrUpdate(input, new(part.Tag, part.Scope.Path));
        return input;
    }
}
