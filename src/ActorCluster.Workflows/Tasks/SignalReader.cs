using ActorCluster.Workflows.Values;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Tasks;

/// <summary>
/// Converts the external events of one replay. The SDK would end the instance at an event that it cannot convert, and run no compensation.
/// Here the wait is parked instead: a retry converts the event again, and a skip drops it. Timers are held back meanwhile, so that no
/// deadline wins against an event that came in time. This is orchestrator code.
/// </summary>
internal sealed class SignalReader(TaskOrchestrationContext context, DataConverter values, RecordedQuestions questions)
{
    private readonly List<TaskCompletionSource> _holds = [];
    private int _received;

    public Task<T> ReadAsync<T>(string name, CancellationToken cancellation) => WithHold(hold => ReceiveAsync<T>(name, hold, cancellation));

    /// <summary>Converts an event that a wait has taken as it is. It is not kept if an operator has dropped it.</summary>
    public Task<(bool IsKept, T Value)> ConvertAsync<T>(string name, string? text) => WithHold(hold => ConvertAsync<T>(name, text, hold));

    /// <summary>Completes when the timer has fired, and no wait is parked.</summary>
    public Task HoldAsync(Task timer)
    {
        var result = new TaskCompletionSource();
        _ = ForwardAsync();
        return result.Task;

        // An await of a canceled task would throw in each replay.
        async Task ForwardAsync()
        {
            await Task.WhenAny(timer);
            while (timer.IsCompletedSuccessfully && _holds is [var hold, ..])
            {
                await hold.Task;
            }

            result.SetFromTask(timer);
        }
    }

    private Task<T> WithHold<T>(Func<Hold, Task<T>> begin)
    {
        var result = new TaskCompletionSource<T>();
        var hold = new Hold(_holds);
        _ = ForwardAsync(begin(hold));
        return result.Task;

        // The code must get the event before any timer.
        async Task ForwardAsync(Task<T> read)
        {
            await Task.WhenAny(read);
            result.SetFromTask(hold.CanceledBy is { } token ? Task.FromCanceled<T>(token) : read);
            hold.Release();
        }
    }

    private async Task<T> ReceiveAsync<T>(string name, Hold hold, CancellationToken cancellation)
    {
        while (true)
        {
            var next = context.WaitForExternalEvent<RawValue?>(name, cancellation);
            if (!next.IsCompleted)
            {
                hold.Release();
            }

            await Task.WhenAny(next);
            if (next.IsCanceled && cancellation.IsCancellationRequested)
            {
                hold.CanceledBy = cancellation;
                return default!;
            }

            if (await ConvertAsync<T>(name, (await next)?.Text, hold) is (true, var value))
            {
                return value;
            }
        }
    }

    private async Task<(bool IsKept, T Value)> ConvertAsync<T>(string name, string? text, Hold hold)
    {
        var subject = $"signal {++_received}";
        for (var attempt = 0; ; attempt++)
        {
            var problem = TryConvert<T>(text, out var value);
            if (problem is null && attempt >= questions.CountOf(subject))
            {
                return (true, value);
            }

            hold.Take();
            var reason = $"the signal '{name}' is no {typeof(T).Name}: retry after a fix, or skip to drop the signal. {problem}";
            if (!await RecordedQuestions.AskToRetryAsync(context, subject, reason))
            {
                return (false, default!);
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

    /// <summary>One wait's hold on the timers.</summary>
    private sealed class Hold(List<TaskCompletionSource> all)
    {
        private TaskCompletionSource? _taken;

        /// <summary>Null unless the code has closed the wait. An exception for that would be thrown in each replay.</summary>
        public CancellationToken? CanceledBy { get; set; }

        public void Take()
        {
            if (_taken is null)
            {
                _taken = new();
                all.Add(_taken);
            }
        }

        public void Release()
        {
            if (_taken is { } taken)
            {
                _taken = null;
                all.Remove(taken);
                taken.SetResult();
            }
        }
    }
}
