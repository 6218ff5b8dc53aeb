using System.Collections.Concurrent;
using ActorCluster.Core.Workflows;

namespace ActorCluster.Workflows;

/// <summary>
/// Runs activities that have the tag <see cref="Tag"/> through this node's circuit breakers. A breaker's call lasts from the sending of
/// an item to its result. <see cref="DeclaredCircuits"/> has the breakers that workers declare. Thread-safe.
/// </summary>
internal sealed class ActivityBreakers(ICallGuard guard, TimeProvider time)
{
    public const string Tag = "actorcluster.breaker";

    private const long MinPauseMs = 100;

    /// <summary>The time within which waiting activities notice that an operator has reset a breaker.</summary>
    private const long MaxPauseMs = 30_000;

    private readonly ConcurrentDictionary<WorkToken, Call> _calls = new();

    /// <summary>Begins an item's call. Returns null if the item may be sent, and otherwise the operation that takes it back.</summary>
    public async ValueTask<PostponeWork?> AdmitAsync(LeasedItem item)
    {
        if (item is not { Kind: WorkKind.Activity, New: [{ Tags: { } tags } action] } || !tags.TryGetValue(Tag, out var breaker))
        {
            return null;
        }

        var (result, abandoned) = (new TaskCompletionSource<bool>(), new CancellationTokenSource());
        var admitted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var counted = guard.CallUnlimitedAsync(breaker, Begin, abandoned.Token);
        await Task.WhenAny(admitted.Task, counted);
        if (counted.Exception?.InnerException is BreakerOpenException refusal)
        {
            return new(item.Token, DueUnixMs(action, refusal));
        }

        _calls[item.Token] = new(result, abandoned, counted);
        return null;

        Task<bool> Begin(CancellationToken cancellation)
        {
            admitted.SetResult();
            return result.Task.WaitAsync(cancellation);
        }
    }

    /// <summary>Returns once the breaker has counted the result, so that the next attempt meets the breaker's new state.</summary>
    public async Task CountAsync(CompleteWork response)
    {
        if (!_calls.TryRemove(response.Token, out var call))
        {
            return;
        }

        if (response.Events is [{ Failure: { } failure }])
        {
            call.Result.SetException(new ActivityFailedException(failure.Message));
        }
        else
        {
            call.Result.SetResult(true);
        }

        // The task only rethrows the failure.
        await call.Counted.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public bool HasCallsOf(long worker) => _calls.Keys.Any(token => token.Worker == worker);

    /// <summary>Ends a worker's calls whose leases have ended without a result at this node. They count neither way.</summary>
    public void KeepOnly(long worker, HashSet<long> leases)
    {
        foreach (var token in _calls.Keys.Where(token => token.Worker == worker && !leases.Contains(token.Lease)))
        {
            if (_calls.TryRemove(token, out var call))
            {
                call.Abandoned.Cancel();
            }
        }
    }

    /// <summary>Each refusal costs a log entry, so the pause grows with the time that the activity has waited.</summary>
    private long DueUnixMs(WorkflowEvent action, BreakerOpenException refusal)
    {
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        var pauseMs = Math.Max(refusal.RetryAt.ToUnixTimeMilliseconds() - now, (now - action.AtUnixMs) / 4);
        return now + Math.Clamp(pauseMs, MinPauseMs, MaxPauseMs);
    }

    private sealed record Call(TaskCompletionSource<bool> Result, CancellationTokenSource Abandoned, Task Counted);

    private sealed class ActivityFailedException(string message) : Exception(message);
}
