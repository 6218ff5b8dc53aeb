using System.Collections.Concurrent;

namespace ActorCluster.Wallet;

/// <summary>Stands for another company's payment API, which pays once for each idempotency key.</summary>
internal sealed class Bank
{
    public ConcurrentDictionary<string, uint> Payments { get; } = [];

    public Task<bool> PayAsync(string idempotencyKey, string iban, uint amount) =>
        Task.FromResult(!iban.StartsWith("XX", StringComparison.Ordinal) && Payments.GetOrAdd(idempotencyKey, amount) == amount);
}
