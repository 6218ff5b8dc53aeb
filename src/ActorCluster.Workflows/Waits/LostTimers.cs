using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Waits;

/// <summary>
/// Lets the code cancel timers without an exception. The SDK throws one inside for each canceled timer, so each replay would throw for
/// every timed wait that a signal has won. Here only the code's task is canceled. The SDK's timer stays until it fires, or the code ends.
/// This is orchestrator code.
/// </summary>
internal sealed class LostTimers
{
    private readonly LinkedList<CancellationTokenSource> _lost = [];
    private bool _isClosed;

    /// <param name="sdk">The SDK's context.</param>
    /// <param name="fireAt">The time.</param>
    /// <param name="longest">The SDK splits a longer timer, and would go on with a lost one. So it gets one part at a time.</param>
    /// <param name="cancellation">The code's token.</param>
    public Task Create(TaskOrchestrationContext sdk, DateTime fireAt, TimeSpan longest, CancellationToken cancellation)
    {
        if (!cancellation.CanBeCanceled || cancellation.IsCancellationRequested || longest <= TimeSpan.Zero)
        {
            return sdk.CreateTimer(fireAt, cancellation);
        }

        var result = new TaskCompletionSource();
        var own = new LinkedListNode<CancellationTokenSource>(new());
        var registration = cancellation.Register(() =>
        {
            _lost.AddLast(own);
            CancelIfClosed();
            result.TrySetCanceled();
        });
        _ = RunAsync(fireAt.ToUniversalTime());
        return result.Task;

        async Task RunAsync(DateTime end)
        {
            Task part;
            bool isLast;
            do
            {
                isLast = end - sdk.CurrentUtcDateTime <= longest;
                part = sdk.CreateTimer(isLast ? end : sdk.CurrentUtcDateTime + longest, own.Value.Token);
                await Task.WhenAny(part);
            }
            while (!isLast && part.IsCompletedSuccessfully && !cancellation.IsCancellationRequested);

            if (cancellation.IsCancellationRequested)
            {
                own.List?.Remove(own);
                return;
            }

            registration.Dispose();
            result.SetFromTask(part);
        }
    }

    /// <summary>The code has ended. The SDK ends no instance that has an open timer.</summary>
    public void Close()
    {
        _isClosed = true;
        CancelIfClosed();
    }

    private void CancelIfClosed()
    {
        while (_isClosed && _lost.First is { } first)
        {
            _lost.RemoveFirst();
            first.Value.Cancel();
        }
    }
}
