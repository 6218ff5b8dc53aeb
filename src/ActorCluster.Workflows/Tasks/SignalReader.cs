using System.Globalization;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Tasks;

/// <summary>
/// Converts the external events of one replay. The SDK would end the instance at an event that it cannot convert, and run no compensation.
/// Here the wait is parked instead: a retry converts the event again, and a skip drops it. This is orchestrator code.
/// </summary>
/// <remarks>Fixed code can convert the event, but must still replay the parked step. So that step's tag has the event's number.</remarks>
internal sealed class SignalReader(TaskOrchestrationContext context, DataConverter values, P.OrchestratorRequest turn)
{
    private const string Tag = "actorcluster.unreadable";

    private int _received;

    /// <summary>How often the history has parked the wait for each event.</summary>
    private Dictionary<string, int> Recorded => field ??= turn.PastEvents
        .Select(each => each.TaskScheduled?.Tags.GetValueOrDefault(Tag)).OfType<string>().CountBy(number => number).ToDictionary();

    public async Task<T> ReadAsync<T>(string name, CancellationToken cancellation)
    {
        while (true)
        {
            var text = (await context.WaitForExternalEvent<RawValue?>(name, cancellation))?.Text;
            var number = (++_received).ToString(CultureInfo.InvariantCulture);
            var options = new TaskOptions().WithTag(Tag, number);
            for (var attempt = 0; ; attempt++)
            {
                var problem = TryConvert<T>(text, out var value);
                if (problem is null && attempt >= Recorded.GetValueOrDefault(number))
                {
                    return value;
                }

                var reason = $"the signal '{name}' is no {typeof(T).Name}: retry after a fix, or skip to drop the signal. {problem}";
                if (!await OrchestratorState.AskToRetryAsync(context, reason, options))
                {
                    break;
                }
            }
        }
    }

    /// <returns>Null if it has succeeded.</returns>
    private string? TryConvert<T>(string? text, out T value)
    {
        value = default!;
        try
        {
            var converted = values.Deserialize(text, typeof(T));
            if (converted is null && default(T) is not null)
            {
                return "It has no value";
            }

            value = (T)converted!;
            return null;
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            return cause.Message; // The application's converters and constructors throw all kinds.
        }
    }
}
