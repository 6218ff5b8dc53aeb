using System.Collections.Concurrent;

/// <summary>Stands for another company's payment API, which charges once for each idempotency key.</summary>
public class Bank
{
    public ConcurrentDictionary<string, uint> Charges { get; } = [];

    public virtual Task<bool> ChargeAsync(string idempotencyKey, uint total)
    {
        var isAccepted = total <= 1000;
        if (isAccepted)
        {
            Charges[idempotencyKey] = total;
        }

        return Task.FromResult(isAccepted);
    }
}
