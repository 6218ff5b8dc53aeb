// GrowingTests compiles this file with the template and guides/growing.md.
using ActorCluster.Client;
using ActorCluster.Testing;
using Xunit;

internal static class Scenarios
{
    /// <summary>Longer than any retry's pause so far, and than an open circuit's.</summary>
    private static readonly TimeSpan Recovery = TimeSpan.FromMinutes(2);

    public static async Task OldAndNewOrdersAsync(FaultMode faults)
    {
        await using var shop = new GrownShop(faults);
        await shop.StartAsync();
        await shop.PlaceEarlierAsync("1-paid");
        await shop.Clock.AdvanceAsync(Recovery);
        shop.Bank.SilentFor = ["2-paying", "3-canceled"];
        await shop.PlaceEarlierAsync("2-paying");
        await shop.PlaceEarlierAsync("3-canceled");
        await shop.Clock.SettleAsync();

        await shop.GrowAsync(tea: 10);
        await shop.PlaceAsync("4-late");
        Assert.Equal("canceled", await shop.CancelAsync("3-canceled"));
        shop.Bank.SilentFor = [];
        await shop.PlaceAsync("1-paid");
        await shop.PlaceAsync("orders-a.1");
        await shop.PlaceAsync("orders-a.2", total: 5000);
        await shop.PlaceAsync("orders-b.1");
        await shop.PlaceAsync("orders-b.2", item: "piano");
        await shop.Clock.AdvanceAsync(Recovery);

        Assert.Equal("paid", await shop.CancelAsync("orders-b.1"));
        Assert.Contains("declined", await shop.Http.GetStringAsync("/orders/orders-b.2/changes"));
        Assert.Equal(
            [
                "1-paid paid", "2-paying paid", "3-canceled canceled", "4-late paid",
                "orders-a.1 paid", "orders-a.2 declined", "orders-b.1 paid", "orders-b.2 declined",
            ],
            StatusesOf(await shop.CheckBooksAsync(tea: 10, withoutStock: ["1-paid", "2-paying"])));
    }

    public static async Task CancelsAtEachStepAsync(FaultMode faults)
    {
        await using var shop = new GrownShop(faults);
        await shop.StartAsync();
        await shop.PlaceEarlierAsync("old");
        await shop.Clock.AdvanceAsync(Recovery);
        await shop.GrowAsync(tea: 10);

        // The reservation arrives after the release.
        shop.Outages.BeforeReserving = "orders-a.1";
        await InterruptAsync("orders-a.1", shop.CancelAsync);
        await new Warehouse(shop.Cluster).ReserveAsync(shop.Outages.Delayed.First(), CancellationToken.None);

        // The tea is reserved, but the workflow does not know that.
        shop.Outages.AfterReserving = "orders-a.2";
        await InterruptAsync("orders-a.2", shop.CancelAsync);

        // The bank has the money.
        shop.Bank.SilentFor = ["orders-b.3"];
        await InterruptAsync("orders-b.3", id =>
        {
            Assert.Contains(id, shop.Bank.Charges.Keys);
            return shop.CancelAsync(id);
        });

        // The same, but the workflow is not told, and its charge succeeds.
        shop.Bank.SilentFor = ["orders-b.4"];
        await InterruptAsync("orders-b.4", async id =>
        {
            await shop.Cluster.InSpace("orders-b").Streams.Of<Order>().UpdateAsync(id, Order.Cancel);
            shop.Bank.SilentFor = [];
        });

        // An operator cancels the workflow of an order that is paid, but not shipped yet.
        shop.Outages.BeforeEnding = "orders-b.5";
        await InterruptAsync("orders-b.5", async id =>
        {
            await shop.Cluster.InSpace("orders-b").CommitAsync(new AtomicCommit().CancelWorkflow(Payment.IdFor(id), "a mistake"));
            await shop.Clock.SettleAsync();
            shop.Outages.BeforeEnding = null;
        });

        Assert.Equal(
            ["old paid", "orders-a.1 canceled", "orders-a.2 canceled", "orders-b.3 canceled", "orders-b.4 canceled", "orders-b.5 paid"],
            StatusesOf(await shop.CheckBooksAsync(tea: 10, withoutStock: "old")));

        async Task InterruptAsync(string id, Func<string, Task> interrupt)
        {
            await shop.PlaceAsync(id);
            await shop.Clock.AdvanceAsync(TimeSpan.FromSeconds(2));
            await interrupt(id);
            await shop.Clock.AdvanceAsync(Recovery);
        }
    }

    /// <summary>Every fourth order races its cancel, and the others race for too little tea.</summary>
    public static async Task RushAsync(FaultMode faults)
    {
        await using var shop = new GrownShop(faults);
        await shop.StartAsync();
        await shop.PlaceEarlierAsync("old");
        await shop.Clock.AdvanceAsync(Recovery);
        await shop.GrowAsync(tea: 60);

        var ids = await Task.WhenAll(Enumerable.Range(0, 120).Select(async number =>
        {
            using var response = await shop.Http.PostAsync("/order-ids", content: null);
            var id = await response.Content.ReadAsStringAsync();
            await shop.PlaceAsync(id);
            if (number % 4 == 0)
            {
                await shop.CancelAsync(id);
            }

            return id;
        }));
        await shop.Clock.AdvanceAsync(Recovery);

        var orders = await shop.CheckBooksAsync(tea: 60, withoutStock: "old");
        Assert.Equal([100, 21], (await shop.PagesAsync()).Select(page => page.Count));
        Assert.Equal(ids.Append("old").Order(StringComparer.Ordinal), orders.Select(order => order.Id));
        Assert.Equal(OrderSpaces.ForNewOrders, ids.Select(OrderSpaces.Of).Distinct().Order());
        Assert.InRange(orders.Count(order => order.Status == "paid"), 31, 61);
    }

    private static IEnumerable<string> StatusesOf(List<Order> orders) => orders.Select(order => $"{order.Id} {order.Status}");
}
