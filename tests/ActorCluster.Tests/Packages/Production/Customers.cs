extern alias Template;

using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Json;
using Xunit;
using Order = Template::Order;

namespace ActorCluster.Tests.Packages.Production;

/// <summary>Places, cancels and lists orders without any retry, and remembers each response.</summary>
internal sealed class Customers(HttpClient http)
{
    private const int Callers = 3;

    private readonly ConcurrentDictionary<string, Order> _expected = [];
    private int _orders;

    public int Count => _expected.Count;

    /// <summary>The bank declines every seventh order. Every fifth is canceled at once, which races its payment.</summary>
    public async Task OrderAsync(string url)
    {
        var number = Interlocked.Increment(ref _orders);
        var id = $"{number}";
        var order = number % 7 == 0 ? new Order(id, "piano", 5000, "declined") : new(id, "tea", ((uint)number % 9) + 1, "paid");
        using var placed = await http.PostAsJsonAsync($"{url}/orders/{order.Id}", new { order.Item, order.Total });
        Assert.True(placed.IsSuccessStatusCode, $"order {order.Id}: {placed.StatusCode} {await placed.Content.ReadAsStringAsync()}");
        if (number % 5 == 0)
        {
            using var canceled = await http.DeleteAsync($"{url}/orders/{order.Id}");
            Assert.Contains(canceled.StatusCode, new[] { HttpStatusCode.OK, HttpStatusCode.Conflict });
            order = canceled.IsSuccessStatusCode ? order with { Status = "canceled" } : order;
        }

        _expected[order.Id] = order;
    }

    /// <summary>Keeps ordering until the work has ended. Each caller also finds its own writes in a list.</summary>
    public async Task OrderDuringAsync(string url, Func<Task> work)
    {
        var working = work();
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => CallAsync()).Append(working));

        async Task CallAsync()
        {
            while (!working.IsCompleted)
            {
                await OrderAsync(url);
                Assert.NotEmpty(await ListPageAsync(url, after: ""));
            }
        }
    }

    /// <summary>The list has exactly the accepted orders, and the bank has exactly the money of the paid ones.</summary>
    public async Task AssertBooksAsync(string url, Template::Bank bank)
    {
        List<Order> listed = [];
        var paid = _expected.Values.Where(order => order.Status == "paid").ToDictionary(order => order.Id, order => order.Total);
        await Eventually.HoldsAsync("each payment and refund has ended", async () =>
        {
            listed.Clear();
            while (await ListPageAsync(url, after: listed.LastOrDefault()?.Id ?? "") is [_, ..] page)
            {
                listed.AddRange(page);
            }

            return listed.Count >= Count && listed.TrueForAll(order => order.Status != "placed") && bank.Charges.Count <= paid.Count;
        });
        Assert.Equal(_expected.Values.OrderBy(order => order.Id), listed.OrderBy(order => order.Id));
        Assert.Equal(paid.OrderBy(charge => charge.Key), bank.Charges.OrderBy(charge => charge.Key));
    }

    private async Task<List<Order>> ListPageAsync(string url, string after)
    {
        using var response = await http.GetAsync($"{url}/orders?after={after}");
        Assert.True(response.IsSuccessStatusCode, $"list: {response.StatusCode} {await response.Content.ReadAsStringAsync()}");
        return (await response.Content.ReadFromJsonAsync<List<Order>>())!;
    }
}
