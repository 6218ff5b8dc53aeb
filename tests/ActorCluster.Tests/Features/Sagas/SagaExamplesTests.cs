using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Core.Tests.Architecture;
using Xunit;

namespace ActorCluster.Tests.Sagas;

/// <summary>The definitions on the page about sagas fit the schema and do what the page says.</summary>
[Collection(nameof(SagaHost))]
public class SagaExamplesTests(SagaHost host)
{
    [Fact]
    public async Task The_order_is_completed_or_undone()
    {
        var paid = await host.EndAsync(await StartAsync("order", "order-1", new { sku = "tea", count = 2, account = "payments" }));
        var refused = await host.EndAsync(await StartAsync("order", "order-2", new { sku = "tea", count = 1, account = "?" }));
        Assert.Equal((SagaStatus.Completed, SagaStatus.Compensated), (paid.Status, refused.Status));
        Assert.Equal(["reserved order-1", "reserved order-2", "released order-2"], await EventsAsync("stock"));
    }

    [Fact]
    public async Task A_large_refund_waits_for_approval_and_the_next_one_of_its_customer_for_its_end()
    {
        await host.WaitsAsync(await StartAsync("refund", "refund-1", new { customer = "ada", amount = 250 }), "signal");
        await host.WaitsAsync(await StartAsync("refund", "refund-2", new { customer = "ada", amount = 20 }), "limit");
        await host.Client.Sagas.SignalAsync("refund-1", "approved", new { by = "grace" });
        await host.EndAsync("refund-2");
        Assert.Equal(["refunded refund-1", "refunded refund-2"], await EventsAsync("payouts"));
    }

    [Fact]
    public async Task A_trip_whose_seat_is_taken_gives_its_room_back()
    {
        await host.WaitsAsync(await StartAsync("trip", "trip-1", new { room = 12, seat = "7A" }), "child");
        var second = await host.EndAsync(await StartAsync("trip", "trip-2", new { room = 14, seat = "7A" }));
        Assert.Equal("seat: a condition on the keys does not hold", second.Error);
        Assert.Equal(
            ("trip-1", null),
            ((await host.Node.Keys.GetAsync("seats/7A"))?.Value.ToString(), (await host.Node.Keys.GetAsync("rooms/14"))?.Value.ToString()));
        await host.WaitsAsync("trip-1:invoice", "event");
        await host.RunAsync("{'name':'pay','action':{'publish':{'topic':'invoices','type':'paid','key':'trip-1'}}}");
        Assert.Equal(SagaStatus.Completed, (await host.EndAsync("trip-1")).Status);
        Assert.Equal(["sent trip-1", "paid trip-1"], await EventsAsync("invoices"));
    }

    private Task<string> StartAsync(string name, string id, object input)
    {
        var page = File.ReadAllText(Path.Combine(Repository.Root, "src", "docs", "guides", "sagas.md"));
        var json = page.Split($"```json {name}.json")[1].Split("```")[0].Replace("127.0.0.1:8081", $"{host.Node.Settings.Self.Http}");
        using var document = JsonDocument.Parse(json);
        Assert.True(SagaSchemaTests.Schema.Evaluate(document.RootElement).IsValid);
        return host.Client.Sagas.StartAsync(json, input, id);
    }

    private async Task<IEnumerable<string>> EventsAsync(string topic)
    {
        var query = new Core.Events.EventsQuery(topic, Core.Events.Offset.First, 100, 100_000);
        var found = (Core.Events.EventsResult)(await host.Node.ReadAsync(query, Consistency.Linearizable, default)).Result!;
        return found.Events.Select(each => $"{each.Type} {each.Key}");
    }
}
