namespace ActorCluster.Client.Consumers;

/// <summary>The <c>runNext</c> of one middleware. It runs at most once, and not after the middleware has returned. Thread-safe.</summary>
internal sealed class NextInPipeline(Func<Task> run, Action reportLateCall)
{
    private readonly TaskCompletionSource<Task> _running = new();
    private readonly Lock _gate = new();
    private bool _isCalled;
    private bool _isClosed;

    public Task Run()
    {
        lock (_gate)
        {
            if (_isCalled)
            {
                throw new InvalidOperationException("a handler's middleware has run it twice, which would fill its commit twice");
            }

            if (_isClosed)
            {
                // No code awaits such a call, so the exception alone would not be seen.
                reportLateCall();
                throw new InvalidOperationException("a handler's middleware has called runNext after it returned");
            }

            _isCalled = true;
        }

        var running = run();
        _running.SetResult(running);
        return running;
    }

    /// <summary>Refuses later calls, and awaits the earlier one, if any. That call may still be blocking another thread.</summary>
    public Task CloseAsync()
    {
        lock (_gate)
        {
            _isClosed = true;
            return _isCalled ? _running.Task.Unwrap() : Task.CompletedTask;
        }
    }
}
