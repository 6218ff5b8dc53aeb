using System.Collections.Concurrent;
using System.Diagnostics;

namespace ActorCluster.MultiNode.Tests.Archive;

/// <summary>Each owner makes transfers and payouts, and repeats a request until it succeeds. No two requests have one amount.</summary>
internal sealed class WalletLoad : IAsyncDisposable
{
    public const long TopUp = 1_000_000_000;
    public const string PaidIban = "DE02";
    public const string DeclinedIban = "XX00";

    /// <summary>Keeps the workflows within one page of their list.</summary>
    private const int MaxPayouts = 1000;

    public static readonly string[] Owners = ["ann", "bob", "cem", "dia"];

    private readonly ConcurrentDictionary<int, long> _acknowledged = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly WalletSite _site;
    private readonly Task _running;
    private int _lastAmount;

    private WalletLoad(WalletSite site)
    {
        _site = site;
        _running = Task.WhenAll(Owners.Select(owner => Task.Run(() => RunAsync(owner))));
    }

    /// <summary>The <see cref="Stopwatch"/>'s timestamp of each acknowledgement, by amount.</summary>
    public IReadOnlyDictionary<int, long> Acknowledged => _acknowledged;

    public static async Task<WalletLoad> StartAsync(WalletSite site)
    {
        var url = site.AnyUrl;
        foreach (var owner in Owners)
        {
            (await site.Http.PostAsync($"{url}/accounts/{owner}/top-ups?id={owner}&amount={TopUp}", null)).EnsureSuccessStatusCode();
        }

        await Eventually.HoldsAsync("the top-ups are booked", async () =>
            (await site.Cluster.Topics.GetAsync("accounts"))?.LastOffset == Owners.Length);
        return new(site);
    }

    public Task WaitForMoreAsync(int count)
    {
        var goal = _acknowledged.Count + count;
        return Eventually.HoldsAsync($"{count} more requests succeed", () => _acknowledged.Count >= goal);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    private async Task RunAsync(string owner)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        for (var amount = Interlocked.Increment(ref _lastAmount); !_stop.IsCancellationRequested; await pace.WaitForNextTickAsync())
        {
            if (await TryPostAsync($"{owner}/{ActionOf(amount)}?id={amount}&amount={amount}"))
            {
                _acknowledged[amount] = Stopwatch.GetTimestamp();
                amount = Interlocked.Increment(ref _lastAmount);
            }
        }
    }

    private static string ActionOf(int amount) => amount % 9 == 0 && amount / 9 < MaxPayouts
        ? $"payouts/{(amount % 2 == 0 ? PaidIban : DeclinedIban)}"
        : $"transfers/{Owners[amount % Owners.Length]}";

    private async Task<bool> TryPostAsync(string path)
    {
        try
        {
            using var response = await _site.Http.PostAsync($"{_site.AnyUrl}/accounts/{path}", null, _stop.Token);
            return response.IsSuccessStatusCode;
        }
        catch (Exception cause) when (cause is HttpRequestException or System.Net.Sockets.SocketException or OperationCanceledException)
        {
            // The node was killed, or the load ends.
            return false;
        }
    }
}
