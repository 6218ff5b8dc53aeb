using System.Runtime.CompilerServices;
using ActorCluster.Workflows.Canceling;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>
/// Tags each activity with the <see cref="CompensationScope"/> whose code has called it, so that the cluster can order compensations
/// behind their steps. The SDK runs none of our code in such a call but the converter of its input. So the converter notes the tag for
/// the string that it returns, and <see cref="AddTo"/> finds that string in the response. Replays compare no tags.
/// A compensation's child gets the tag too, so that a cancel spares it.
/// </summary>
internal sealed class ScopeTags(DataConverter values) : DataConverter
{
    /// <summary>Stands for a compensation's null until <see cref="AddTo"/>, because a child without an input needs its tag too.</summary>
    private const string NoInput = "actorcluster-no-input-7f3c9a1e";

    /// <summary>Compares keys by reference.</summary>
    private static readonly ConditionalWeakTable<string, Tuple<string, string>> ByInput = [];

    /// <summary>
    /// A converter around this one could replace its strings, and the tags would be lost. So this runs as the options' validation, which
    /// alone follows every <c>PostConfigure</c> of the application. Always returns true.
    /// </summary>
    public static bool WrapConverter(DurableTaskWorkerOptions options)
    {
        options.DataConverter = options.DataConverter as ScopeTags ?? new ScopeTags(options.DataConverter);
        return true;
    }

    public static void AddTo(P.OrchestratorResponse response)
    {
        foreach (var action in response.Actions)
        {
            if (action.ScheduleTask is { Input: { } input } activity && ByInput.TryGetValue(input, out var tag))
            {
                activity.Tags[tag.Item1] = tag.Item2;
            }
            else if (action.CreateSubOrchestration is { Input: { } ofChild } child && ByInput.TryGetValue(ofChild, out tag))
            {
                child.Tags[tag.Item1] = tag.Item2;
            }

            RestoreNull(action);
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

    private static void RestoreNull(P.OrchestratorAction action)
    {
        switch (action)
        {
            case { CreateSubOrchestration: { Input: NoInput } child }:
                child.Input = null;
                break;
            case { SendEvent: { Data: NoInput } sent }:
                sent.Data = null;
                break;
            case { SendEvent: { Instance.InstanceId: ['@', ..], Data: { } message } toEntity }:
                toEntity.Data = message.Replace($"\"{NoInput}\"", "null", StringComparison.Ordinal);
                break;
            case { SendEntityMessage.EntityOperationCalled: { Input: NoInput } call }:
                call.Input = null;
                break;
            case { SendEntityMessage.EntityOperationSignaled: { Input: NoInput } signal }:
                signal.Input = null;
                break;
            case { CompleteOrchestration: { Result: NoInput } continued }:
                continued.Result = null;
                break;
        }
    }

    private string? SerializeInScope(object? value)
    {
        if (ScopePart.Current is not { } part)
        {
            return values.Serialize(value);
        }

        // The SDK wraps an activity's input in such an array. Other values are for children, entities and events.
        if (value?.GetType() != typeof(object[]) && !part.IsCompensation)
        {
            part.ThrowIfCanceled();
            return values.Serialize(value);
        }

        var input = new string((values.Serialize(value) ?? NoInput).AsSpan());
        if (input != "") // All empty strings are one object.
        {
            ByInput.AddOrUpdate(input, new(part.Tag, part.Scope.Path));
        }

        return input;
    }
}
