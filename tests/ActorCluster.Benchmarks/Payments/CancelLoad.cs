using System.Collections.Concurrent;
using ActorCluster.Client;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Benchmarks.Payments;

/// <summary>
/// Places the template's orders, and cancels each a moment later through any host. Each must end as its cancel was told: paid with the
/// money at the bank, or canceled with nothing there.
/// </summary>
internal sealed class CancelLoad
{
    private const int Callers = 2;
    private const int LongestDelayMs = 600;
    private const uint Total = 5;

    private static readonly TimeSpan PaymentTimeout = TimeSpan.FromMinutes(3);

    private readonly IReadOnlyList<IServiceProvider> _hosts;
    private readonly Bank _bank;
    private readonly IReadOnlyDictionary<string, bool> _refunds;
    private readonly ConcurrentDictionary<string, string?> _toldStatus = [];
    private readonly Task _calling;
    private volatile bool _isStopping;

    public CancelLoad(IReadOnlyList<IServiceProvider> hosts, Bank bank, IReadOnlyDictionary<string, bool> refunds, int seed)
    {
        _hosts = hosts;
        _bank = bank;
        _refunds = refunds;
        _calling = Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => Task.Run(() => CallAsync((seed * Callers) + caller))));
    }

    public int Count => _toldStatus.Count;

    /// <returns>The first broken promise; null for none.</returns>
    public async Task<string?> StopAndJudgeAsync()
    {
        _isStopping = true;
        await _calling;
        foreach (var (id, told) in _toldStatus)
        {
            if (await JudgeAsync(id, told) is { } broken)
            {
                return $"order {id} {broken}";
            }
        }

        return null;
    }

    public override string ToString() =>
        $"{_toldStatus.Count(each => each.Value == "paid")} paid, {_toldStatus.Count(each => each.Value == "canceled")} canceled, "
        + $"{_toldStatus.Keys.Count(_refunds.ContainsKey)} of them refunded";

    private async Task CallAsync(int seed)
    {
        var random = new Random(seed);
        for (var number = 0; !_isStopping; number++)
        {
            var id = $"{seed}-{number}";
            await RequestAsync(random, orders => orders.PlaceAsync(id, new("tea", Total)));
            await Task.Delay(random.Next(LongestDelayMs));
            _toldStatus[id] = await CancelAsync(random, id);
        }
    }

    /// <returns>The order's status, which is the last word of a refusal.</returns>
    private async Task<string?> CancelAsync(Random random, string id)
    {
        try
        {
            return (await RequestAsync(random, orders => orders.CancelAsync(id)))?.Status;
        }
        catch (OrderRefusedException refusal)
        {
            return refusal.Message.Split(' ')[^1];
        }
    }

    /// <summary>Both requests are safe to repeat.</summary>
    private async Task<T> RequestAsync<T>(Random random, Func<OrderService, Task<T>> request)
    {
        while (true)
        {
            await using var scope = _hosts[random.Next(_hosts.Count)].CreateAsyncScope();
            try
            {
                return await request(scope.ServiceProvider.GetRequiredService<OrderService>());
            }
            catch (ActorClusterException fault) when (fault is OutcomeUnknownException or { Code: ErrorCodes.NoSpace })
            {
                await Task.Delay(random.Next(LongestDelayMs));
            }
        }
    }

    private async Task<string?> JudgeAsync(string id, string? told)
    {
        var workflows = _hosts[0].GetRequiredService<DurableTaskClient>();
        if (await workflows.GetInstanceAsync(Payment.IdFor(id)) is { IsCompleted: false })
        {
            using var timeout = new CancellationTokenSource(PaymentTimeout);
            Task ending = workflows.WaitForInstanceCompletionAsync(Payment.IdFor(id), timeout.Token);
            if (await Task.WhenAny(ending) is { IsCompletedSuccessfully: false })
            {
                return $"has a payment that has not ended within {PaymentTimeout}: {ending.Exception?.InnerException?.Message}";
            }
        }

        var (_, _, version, order) = await _hosts[0].GetRequiredService<IAggregateStore<Order>>().LoadAsync(id);
        var kept = _bank.Charges.GetValueOrDefault(id);
        var isRight = version == 2 && order?.Status == told && (told, kept) is ("paid", Total) or ("canceled", 0);
        return isRight ? null : $"is {order?.Status} at version {version}; its cancel was told '{told}', and the bank keeps {kept}";
    }
}
