using ActorCluster.Core.Kv;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;

namespace ActorCluster.Keys;

/// <summary>
/// Grants, renews and revokes leases for this node's clients. Renewals go through the log, so a leader that was deposed confirms none.
/// All that wait become one entry. Safe for use by many threads at once.
/// </summary>
/// <exception cref="CommandFailedException">From every task: the command was refused, or its outcome is unknown.</exception>
internal sealed class KeyLeases(IReplica replica, LeaseDeadlines deadlines, TimeProvider time)
{
    private const int MaxRenewalsAtOnce = 4096;

    /// <summary>While several clients renew, entries are this far apart. A single client does not wait.</summary>
    private static readonly TimeSpan Gathering = TimeSpan.FromMilliseconds(50);

    private readonly Queue<(long Id, TaskCompletionSource<long> Ttl)> _waiting = [];
    private bool _isRenewing;

    /// <param name="id">0: a random one.</param>
    /// <param name="ttlSeconds">How long it lasts.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    public async Task<(LeaseRecord Lease, Answer Answer)> GrantAsync(long id, long ttlSeconds, CancellationToken cancellationToken)
    {
        var wanted = new LeaseRecord { Id = id != 0 ? id : Random.Shared.NextInt64(1, long.MaxValue), TtlSeconds = ttlSeconds };
        var answer = (await ExecuteAsync(new ChangeLeases { Grant = wanted }, cancellationToken)).EnsureSuccess();
        return (answer.Results[0].Leases.Leases[0], answer);
    }

    public async Task<Answer> RevokeAsync(long id, CancellationToken cancellationToken) =>
        (await ExecuteAsync(new ChangeLeases { Revoke = id }, cancellationToken)).EnsureSuccess();

    /// <returns>The seconds that the lease lasts from now; 0 if there is no such lease.</returns>
    public Task<long> RenewAsync(long id)
    {
        var ttl = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_waiting)
        {
            _waiting.Enqueue((id, ttl));
            if (_isRenewing)
            {
                return ttl.Task;
            }

            _isRenewing = true;
        }

        RenewWaitingAsync().Observe("the renewal of leases");
        return ttl.Task;
    }

    /// <summary>The time that a lease has left, as this node counts it.</summary>
    public TimeSpan Remaining(long id)
    {
        lock (deadlines)
        {
            return deadlines.Remaining(id, time.GetElapsedTime(0));
        }
    }

    /// <summary>The leases that this node has applied, by their deadlines.</summary>
    public IReadOnlyList<long> Ids()
    {
        lock (deadlines)
        {
            return [.. deadlines.Due(TimeSpan.MaxValue).Select(lease => lease.Id)];
        }
    }

    /// <summary>Takes time that a test has skipped off all leases but the given ones.</summary>
    public void Age(TimeSpan skipped, HashSet<long> except)
    {
        lock (deadlines)
        {
            var now = time.GetElapsedTime(0);
            foreach (var lease in deadlines.Due(TimeSpan.MaxValue).Where(lease => !except.Contains(lease.Id)).ToList())
            {
                var renewedAt = now + deadlines.Remaining(lease.Id, now) - TimeSpan.FromSeconds(lease.TtlSeconds);
                deadlines.Applied(new LeaseResult([lease], HaveEnded: false), renewedAt - skipped);
            }
        }
    }

    private async Task RenewWaitingAsync()
    {
        while (TakeWaiting() is { Length: > 0 } batch)
        {
            var ids = new LeaseIds { Ids = { batch.Select(renewal => renewal.Id).Distinct() } };
            var answer = await ExecuteAsync(new ChangeLeases { Renew = ids }, CancellationToken.None);
            if (answer.Failure is { } failure)
            {
                Array.ForEach(batch, renewal => renewal.Ttl.SetException(new CommandFailedException(failure)));
                continue;
            }

            var renewed = answer.Results[0].Leases.Leases.ToDictionary(lease => lease.Id, lease => lease.TtlSeconds);
            Array.ForEach(batch, renewal => renewal.Ttl.SetResult(renewed.GetValueOrDefault(renewal.Id)));
            if (batch.Length is > 1 and < MaxRenewalsAtOnce)
            {
                await Task.Delay(Gathering, time);
            }
        }
    }

    private (long Id, TaskCompletionSource<long> Ttl)[] TakeWaiting()
    {
        lock (_waiting)
        {
            _isRenewing = _waiting.Count > 0;
            return [.. Enumerable.Range(0, Math.Min(_waiting.Count, MaxRenewalsAtOnce)).Select(_ => _waiting.Dequeue())];
        }
    }

    private Task<Answer> ExecuteAsync(ChangeLeases change, CancellationToken cancellationToken) =>
        replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), new Operation { Leases = change }), cancellationToken);
}
