using System.Collections.Concurrent;

/// <summary>
/// Stands for another company's payment API, which charges once for each idempotency key. A real client passes the token to its HTTP call,
/// returns a declined card as a result, and throws only if the bank has failed.
/// </summary>
public class Bank
{
    private readonly HashSet<string> _refunded = [];

    /// <summary>The money that the bank keeps.</summary>
    public ConcurrentDictionary<string, uint> Charges { get; } = [];

    public virtual Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop)
    {
        lock (_refunded)
        {
            var isAccepted = total <= 1000 && !_refunded.Contains(idempotencyKey);
            if (isAccepted)
            {
                Charges[idempotencyKey] = total;
            }

            return Task.FromResult(isAccepted);
        }
    }

    /// <summary>Gives a charge back, and declines it if it arrives again. Returns whether there was one.</summary>
    public virtual Task<bool> RefundAsync(string idempotencyKey, CancellationToken stop)
    {
        lock (_refunded)
        {
            _refunded.Add(idempotencyKey);
            return Task.FromResult(Charges.TryRemove(idempotencyKey, out _));
        }
    }
}
