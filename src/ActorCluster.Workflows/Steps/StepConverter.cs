using ActorCluster.Client.Values.Serialization;
using ActorCluster.Workflows.Canceling;
using ActorCluster.Workflows.Compensation;
using ActorCluster.Workflows.Values;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Steps;

/// <summary>
/// The converter that the SDK calls. It unwraps each <see cref="Step"/> and <see cref="RawValue"/>, so the application's converter sees
/// neither. It is also our only code that runs for each attempt, event and entity call, so a cancel stops those here. The SDK has taken
/// the action's number by then, and histories count on that.
/// </summary>
internal sealed class StepConverter(DataConverter values) : DataConverter, IOwnConverter
{
    public ValueSerializer? Serializer => (values as IOwnConverter)?.Serializer;

    public override string? Serialize(object? value)
    {
        OpenWait.StopInterruptedRetry();
        var (step, own) = Unwrap(value);
        step?.BeginAttempt();

        // The cluster refuses the activities of a canceled scope by their tag.
        if (own?.GetType() != typeof(object[]))
        {
            ScopePart.Current?.ThrowIfCanceled();
        }

        return step is null ? values.Serialize(own) : step.Input.TextBy(values, own);
    }

    public override object? Deserialize(string? data, Type targetType) =>
        targetType == typeof(RawValue) ? new RawValue(data) : values.Deserialize(data, targetType);

    public override T? Deserialize<T>(string? data)
        where T : default => values.Deserialize<T>(data);

    private static (Step? Step, object? Value) Unwrap(object? value) => value switch
    {
        Step child => (child, child.Input.Value),
        object[] and [Step activity] => (activity, new[] { activity.Input.Value }), // The SDK wraps an activity's input in such an array.
        _ => (null, value),
    };
}
