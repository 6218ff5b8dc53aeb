using System.Runtime.CompilerServices;
using ActorCluster.Workflows.Canceling;
using ActorCluster.Workflows.Commits;
using ActorCluster.Workflows.Compensation;
using ActorCluster.Workflows.Values;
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

    /// <summary>Compares keys by reference. An activity outside a scope has null, so that an unknown input shows a lost tag.</summary>
    private static readonly ConditionalWeakTable<string, Tuple<string, string>?> ByInput = [];

    /// <summary>
    /// A converter around this one could replace its strings, and the tags would be lost. So this runs as the options' validation, which
    /// alone follows every <c>PostConfigure</c> of the application. Always returns true.
    /// </summary>
    public static bool WrapConverter(DurableTaskWorkerOptions options)
    {
        options.DataConverter = options.DataConverter as ScopeTags ?? new ScopeTags(options.DataConverter);
        return true;
    }

    /// <exception cref="NotSupportedException">The SDK has copied the converter's string.</exception>
    public static void AddTo(P.OrchestratorResponse response)
    {
        foreach (var action in response.Actions)
        {
            if (action.ScheduleTask is { } activity && TagOf(activity) is { } tag)
            {
                activity.Tags[tag.Item1] = tag.Item2;
            }
            else if (action.CreateSubOrchestration is { Input: { } input } child && ByInput.TryGetValue(input, out tag) && tag is not null)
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
        TurnDecisions.Note(value, text, values);
        return text;
    }

    public override object? Deserialize(string? data, Type targetType) =>
        targetType == typeof(RawValue)
            ? new RawValue(data)
            : values.Deserialize(ActivityCause.TakeFrom(EarlierActivities.TakeFrom(data)), targetType);

    public override T? Deserialize<T>(string? data)
        where T : default => values.Deserialize<T>(data);

    private static Tuple<string, string>? TagOf(P.ScheduleTaskAction activity)
    {
        if (string.IsNullOrEmpty(activity.Input))
        {
            return null;
        }

        return ByInput.TryGetValue(activity.Input, out var tag) ? tag : throw UnsupportedSdk.Copied($"the input of '{activity.Name}'");
    }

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
        // The SDK wraps an activity's input in such an array. Other values are for children, entities and events.
        var isOfActivity = value?.GetType() == typeof(object[]);
        if (ScopePart.Current is not { } part)
        {
            var text = values.Serialize(value);
            if (isOfActivity && text is not null)
            {
                ByInput.TryAdd(text, null);
            }

            return text;
        }

        if (!isOfActivity && !part.IsCompensation)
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
