using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Tasks;
using ActorCluster.Workflows.Values;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Waits;

/// <summary>
/// Takes exactly one of several signals or states. The SDK hands over one event at a time, and runs its continuations before the next. So
/// the other waits are closed before a second event can reach them, and the SDK keeps that event for a later wait. This is orchestrator
/// code.
/// </summary>
/// <remarks>
/// With states, their waits have the deadline, and there is no timer. After an outage, a timer would fire before the look that finds a
/// state which came in time.
/// </remarks>
internal sealed class SignalChoice(TaskOrchestrationContext context, WorkflowSignal[] sides, DateTime deadline)
{
    private readonly List<INamedSignal> _signals = [.. sides.OfType<INamedSignal>()];

    /// <summary>Null until they begin. One that has timed out is removed.</summary>
    private List<(StateWait Wait, Task<FirstSignal?> Outcome)>? _states;
    private Task? _timer;

    public async Task<FirstSignal> RunAsync()
    {
        RunningTurn.Current?.AwaitedSignals.UnionWith(_signals.Select(signal => signal.Name));
        using var end = new CancellationTokenSource();
        try
        {
            // An unreadable signal is the one that was taken, even while it is parked. If an operator drops it, the wait goes on.
            FirstSignal? first = null;
            while (first is null)
            {
                first = await ReceiveAsync(end.Token);
            }

            return first;
        }
        finally
        {
            _states?.ForEach(state => state.Wait.IsClosed = true);
            end.Cancel();
        }
    }

    /// <returns>Null if an operator has dropped the signal.</returns>
    private async Task<FirstSignal?> ReceiveAsync(CancellationToken end)
    {
        using var others = new CancellationTokenSource();
        List<Task> waits = [];
        foreach (var signal in _signals.TakeWhile(_ => waits is not [.., { IsCompleted: true }]))
        {
            waits.Add(context is WatchedContext
                ? context.WaitForExternalEvent<RawValue?>(signal.Name, others.Token)
                : signal.ReceiveAsync(context, others.Token));
        }

        if (waits is not [.., { IsCompleted: true }])
        {
            BeginStatesOrTimer(end);
        }

        var first = await FirstOfAsync(waits);
        others.Cancel();
        await first;
        if (waits.IndexOf(first) is not (>= 0 and var place))
        {
            return (first == _timer ? null : await (Task<FirstSignal?>)first) ?? new(signal: null, value: null);
        }

        return context is WatchedContext watched
            ? await _signals[place].ConvertAsync(watched, (await (Task<RawValue?>)first)?.Text)
            : new((WorkflowSignal)_signals[place], await (Task<object?>)first);
    }

    private void BeginStatesOrTimer(CancellationToken end)
    {
        if (_signals.Count < sides.Length)
        {
            _states ??= [.. sides.OfType<StateSignal>().Select(state => state.Begin(context, deadline))];
        }
        else if (deadline != Deadlines.None)
        {
            _timer ??= context.CreateTimer(deadline, end);
        }
    }

    /// <summary>A state that has timed out is first only if it is the last of the states.</summary>
    private async Task<Task> FirstOfAsync(List<Task> signals)
    {
        while (true)
        {
            IEnumerable<Task> rivals = _timer is null ? _states?.Select(state => state.Outcome) ?? [] : [_timer];
            var first = await Task.WhenAny(signals.Concat(rivals));
            var place = _states?.FindIndex(state => state.Outcome == first) ?? -1;
            if (place < 0 || _states!.Count == 1 || !first.IsCompletedSuccessfully || await _states[place].Outcome is not null)
            {
                return first;
            }

            _states.RemoveAt(place);
        }
    }
}
