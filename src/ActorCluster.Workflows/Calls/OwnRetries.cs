using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Calls;

/// <summary>Applies the SDK's retry options to one call whose attempts our own code makes.</summary>
internal sealed class OwnRetries
{
    /// <summary>The cluster marks these failures as not retriable, but the SDK's public details lack that flag.</summary>
    private static readonly string[] PermanentTypes = ["Canceled", "LimitExceeded", "InvalidAction", "OperatorFailed", "Skipped"];

    private static readonly RetryPolicy Unfiltered = new(1, TimeSpan.FromSeconds(1));

    private readonly TaskOrchestrationContext _context;
    private readonly TaskRetryOptions? _options;
    private readonly DateTime _began;

    /// <exception cref="ArgumentException">The policy has a filter, which only the SDK can call.</exception>
    public OwnRetries(TaskOrchestrationContext context, TaskRetryOptions? options)
    {
        if (options?.Policy is { } policy && policy.Handle != Unfiltered.Handle)
        {
            throw new ArgumentException(
                "a call with a fallback cannot apply a retry policy's HandleFailure: use TaskOptions.FromRetryHandler", nameof(options));
        }

        _context = context;
        _options = options;
        _began = context.CurrentUtcDateTime;
    }

    /// <summary>Waits for the next attempt. Returns false if there is none.</summary>
    /// <param name="attempt">The attempt that has failed, from 1.</param>
    /// <param name="failure">Its failure.</param>
    public async Task<bool> WaitAsync(int attempt, TaskFailureDetails failure)
    {
        if (_options is null || PermanentTypes.Contains(failure.ErrorType))
        {
            return false;
        }

        var elapsed = _context.CurrentUtcDateTime - _began;
        if (_options.Policy is not { } policy)
        {
            return await _options.Handler!(new(_context, attempt, failure, elapsed, CancellationToken.None));
        }

        if (attempt >= policy.MaxNumberOfAttempts || (policy.RetryTimeout != Timeout.InfiniteTimeSpan && elapsed >= policy.RetryTimeout))
        {
            return false;
        }

        var longest = policy.MaxRetryInterval == Timeout.InfiniteTimeSpan ? TimeSpan.FromDays(365) : policy.MaxRetryInterval;
        var pauseMs = policy.FirstRetryInterval.TotalMilliseconds * Math.Pow(policy.BackoffCoefficient, attempt - 1);
        await _context.CreateTimer(TimeSpan.FromMilliseconds(Math.Min(pauseMs, longest.TotalMilliseconds)), CancellationToken.None);
        return true;
    }
}
