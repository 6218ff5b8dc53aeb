using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;

namespace ActorCluster.Keys;

/// <summary>
/// Sends this node's renewals through the log, so a leader that was deposed confirms none. One entry is in flight at a time, and all
/// renewals that wait become the next one. Thread-safe.
/// </summary>
internal sealed class LeaseRenewals(IReplica replica, TimeProvider time)
{
    /// <summary>While several leases are renewed in the background, their entries are this far apart.</summary>
    public static readonly TimeSpan Gathering = TimeSpan.FromMilliseconds(50);

    /// <summary>After an entry with several renewals, even urgent ones gather so long. Each entry costs all members a flush.</summary>
    private static readonly TimeSpan BusyGathering = TimeSpan.FromMilliseconds(2);

    private const int MaxRenewalsAtOnce = 4096;
    private const int BusyRenewals = 3;

    private readonly Queue<Renewal> _waiting = [];
    private TaskCompletionSource _urgentArrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isRenewing;

    /// <param name="id">The lease.</param>
    /// <param name="isUrgent">Whether the caller's next step waits for the result. Such a renewal ends the gathering.</param>
    /// <returns>The seconds that the lease lasts from now; 0 if there is no such lease.</returns>
    public Task<long> RenewAsync(long id, bool isUrgent)
    {
        var ttl = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_waiting)
        {
            _waiting.Enqueue(new(id, ttl));
            if (isUrgent)
            {
                _urgentArrived.TrySetResult();
            }

            if (_isRenewing)
            {
                return ttl.Task;
            }

            _isRenewing = true;
        }

        RenewWaitingAsync().Observe("the renewal of leases");
        return ttl.Task;
    }

    private async Task RenewWaitingAsync()
    {
        while (TakeWaiting() is { Length: > 0 } batch)
        {
            var ids = new LeaseIds { Ids = { batch.Select(renewal => renewal.Id).Distinct() } };
            var command = CommandBytes.Of(time.GetUtcNow(), new Operation { Leases = new() { Renew = ids } });
            var answer = await replica.ExecuteAsync(command, CancellationToken.None);
            if (answer.Failure is { } failure)
            {
                Array.ForEach(batch, renewal => renewal.Ttl.SetException(new CommandFailedException(failure)));
                continue;
            }

            var renewed = answer.Results[0].Leases.Leases.ToDictionary(lease => lease.Id, lease => lease.TtlSeconds);
            Array.ForEach(batch, renewal => renewal.Ttl.SetResult(renewed.GetValueOrDefault(renewal.Id)));
            if (batch.Length is >= BusyRenewals and < MaxRenewalsAtOnce)
            {
                await Task.Delay(BusyGathering, time);
            }

            if (batch.Length is > 1 and < MaxRenewalsAtOnce)
            {
                await _urgentArrived.Task.WaitAsync(Gathering, time)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            }
        }
    }

    private Renewal[] TakeWaiting()
    {
        lock (_waiting)
        {
            // An urgent renewal may remain behind a full batch, but no gathering follows such a batch.
            _urgentArrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _isRenewing = _waiting.Count > 0;
            return [.. Enumerable.Range(0, Math.Min(_waiting.Count, MaxRenewalsAtOnce)).Select(_ => _waiting.Dequeue())];
        }
    }

    private readonly record struct Renewal(long Id, TaskCompletionSource<long> Ttl);
}
