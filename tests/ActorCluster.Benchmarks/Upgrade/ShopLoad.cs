using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Tests.Harness;
using Xunit;

namespace ActorCluster.Benchmarks.Upgrade;

/// <summary>Places orders at the template's routes, and cancels every fifth while its payment runs.</summary>
/// <param name="bank">The folder with the books of <see cref="TemplateBuilds"/>' bank.</param>
internal sealed class ShopLoad(string bank)
{
    private const int Callers = 2;

    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(100);

    /// <summary>A killed node's consumers keep their events for half a minute, and an outage can open a circuit.</summary>
    private static readonly TimeSpan SettleTimeout = TimeSpan.FromMinutes(3);

    /// <summary>The acknowledged orders, and whether a cancel of each was acknowledged.</summary>
    private readonly ConcurrentDictionary<string, bool> _placed = [];
    private Task _callers = Task.CompletedTask;
    private volatile bool _isStopping;
    private int _lastNumber;

    public int Count => _placed.Count;

    public int InFlight => _placed.Keys.Count(order => !Has(order, "charged") && !Has(order, "refunded") && !_placed[order]);

    public void Start(params TemplateInstance[] instances)
    {
        _isStopping = false;
        _callers = Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => CallAsync(instances[caller % instances.Length])));
    }

    public Task StopAsync()
    {
        _isStopping = true;
        return _callers;
    }

    public Task WhenPlacedAsync(int more)
    {
        var count = Count + more;
        return Eventually.HoldsAsync($"{count} orders are placed", () => Count >= count);
    }

    /// <summary>Every acknowledged order must end once, in each table. The bank must keep only the money of the paid ones.</summary>
    public async Task JudgeAsync(string endpoints, params TemplateInstance[] instances)
    {
        await using var cluster = new ActorClusterClient(endpoints);
        foreach (var instance in instances)
        {
            var rows = await Eventually.GetAsync("all orders are settled", () => SettledAsync(instance), everyMs: 500, SettleTimeout);
            Assert.Empty(_placed.Keys.Except(rows.Keys));
            Assert.All(_placed.Where(order => order.Value), canceled => Assert.Equal("canceled", rows[canceled.Key]));
            var streams = await cluster.Topics.ReadAsync("orders").ToLookupAsync(each => each.Key, each => each.Type);
            Assert.Equal(rows.Count, streams.Count);
            Assert.All(rows, row => Assert.Equal(["OrderPlaced", row.Value == "paid" ? "OrderPaid" : "OrderCanceled"], streams[row.Key]));
        }
    }

    private async Task<Dictionary<string, string>?> SettledAsync(TemplateInstance instance)
    {
        var rows = await instance.ListAsync();
        return rows?.All(row => row.Value != "placed" && IsKept(row.Key) == (row.Value == "paid")) == true ? rows : null;
    }

    private bool IsKept(string order) => Has(order, "charged") && !Has(order, "refunded");

    private bool Has(string order, string entry) => File.Exists(Path.Combine(bank, $"{order}.{entry}"));

    private async Task CallAsync(TemplateInstance instance)
    {
        using var pace = new PeriodicTimer(Pace);
        while (!_isStopping && await pace.WaitForNextTickAsync())
        {
            var number = Interlocked.Increment(ref _lastNumber);
            var order = $"order{number:d6}";
            if (await instance.TryPlaceAsync(order))
            {
                _placed[order] = false;
                _placed[order] = number % 5 == 0 && await instance.TryCancelAsync(order);
            }
        }
    }
}
