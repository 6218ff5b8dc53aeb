using ActorCluster.Core.Kv;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;

namespace ActorCluster.Keys;

/// <summary>Grants, renews and revokes leases for this node's clients. Safe for use by many threads at once.</summary>
/// <exception cref="CommandFailedException">From every task: the command was refused, or its outcome is unknown.</exception>
internal sealed class KeyLeases(IReplica replica, LeaseDeadlines deadlines, TimeProvider time)
{
    private readonly LeaseRenewals _renewals = new(replica, time);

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

    /// <inheritdoc cref="LeaseRenewals.RenewAsync"/>
    public Task<long> RenewAsync(long id, bool isUrgent = false) => _renewals.RenewAsync(id, isUrgent);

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

    private Task<Answer> ExecuteAsync(ChangeLeases change, CancellationToken cancellationToken) =>
        replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), new Operation { Leases = change }), cancellationToken);
}
