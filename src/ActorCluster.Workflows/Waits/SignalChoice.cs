using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Tasks;
using ActorCluster.Workflows.Values;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Waits;

/// <summary>
/// Takes exactly one of several signals. The SDK hands over one event at a time, and runs its continuations before the next. So the other
/// waits are canceled before a second event can reach them, and the SDK keeps that event for a later wait. This is orchestrator code.
/// </summary>
internal sealed class SignalChoice(TaskOrchestrationContext context, WorkflowSignal[] signals, DateTime deadline)
{
    private Task? _timer;

    public async Task<FirstSignal> RunAsync()
    {
        RunningTurn.Current?.AwaitedSignals.UnionWith(signals.Select(signal => signal.EventName));
        using var end = new CancellationTokenSource();
        try
        {
            while (await ReceiveAsync(end.Token) is var (signal, value))
            {
                if (context is not WatchedContext watched)
                {
                    return new(signal, value);
                }

                // An unreadable signal is the one that was taken, even while it is parked. If an operator drops it, the wait goes on.
                if (await signal.ConvertAsync(watched, (value as RawValue)?.Text) is { } converted)
                {
                    return converted;
                }
            }

            return new(signal: null, value: null);
        }
        finally
        {
            end.Cancel();
        }
    }

    /// <returns>Null if the time has passed.</returns>
    private async Task<(WorkflowSignal Signal, object? Value)?> ReceiveAsync(CancellationToken end)
    {
        using var others = new CancellationTokenSource();
        List<Task<object?>> waits = [];
        foreach (var signal in signals.TakeWhile(_ => waits is not [.., { IsCompleted: true }]))
        {
            waits.Add(context is WatchedContext ? ReceiveRawAsync(signal, others.Token) : signal.ReceiveAsync(context, others.Token));
        }

        if (!waits[^1].IsCompleted && deadline != Deadlines.None)
        {
            _timer ??= context.CreateTimer(deadline, end);
        }

        var first = await Task.WhenAny(_timer is null ? [.. waits] : (Task[])[.. waits, _timer]);
        others.Cancel();
        await first;
        return first == _timer ? null : (signals[waits.FindIndex(wait => wait == first)], await (Task<object?>)first);
    }

    private async Task<object?> ReceiveRawAsync(WorkflowSignal signal, CancellationToken cancellation) =>
        await context.WaitForExternalEvent<RawValue?>(signal.EventName, cancellation);
}
