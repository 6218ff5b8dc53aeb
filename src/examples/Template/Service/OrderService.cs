using System.Runtime.CompilerServices;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Workflows;
using Microsoft.EntityFrameworkCore;

public class OrderService(IActorCluster cluster, IAggregateStore<Order> orders, OrderDb db, DbProjections<OrderDb> tables)
{
    /// <summary>Stores an order and starts its payment in one commit, once. False if another order has this ID.</summary>
    public Task<bool> PlaceAsync(string id, OrderPlaced placed) => cluster.CommitAsync(async commit =>
    {
        if (await commit.TryCreateAsync<Order>(id, placed))
        {
            commit.Workflow<Payment>().Start(new Bill(id, placed.Total), id: Payment.IdFor(id));
            return true;
        }

        var earlier = await commit.LoadAsync<Order>(id);
        return earlier?.Item == placed.Item && earlier.Total == placed.Total;
    });

    /// <summary>Cancels an order and its payment in one commit, and refuses if the payment came first. Null for no such order.</summary>
    public Task<Order?> CancelAsync(string id) => cluster.CommitAsync(async commit =>
    {
        var order = await commit.UpdateAsync<Order>(id, Order.Cancel);
        if (order?.Status == "canceled")
        {
            commit.CancelWorkflow(Payment.IdFor(id), "the order was canceled");
        }

        return order?.Status is "paid" or "declined" ? throw new OrderRefusedException($"order {id} is {order.Status}") : order;
    });

    /// <summary>The order now and after each change, until it is paid, declined or canceled.</summary>
    public async IAsyncEnumerable<Order> WatchAsync(string id, [EnumeratorCancellation] CancellationToken stop = default)
    {
        await foreach (var (_, _, _, order) in orders.WatchAsync(id, stop))
        {
            if (order is not null)
            {
                yield return order;
            }

            if (order?.Status != "placed")
            {
                yield break;
            }
        }
    }

    /// <summary>A page of at most 100 orders. The ID of its last one leads to the next page, until that is empty.</summary>
    public async Task<List<Order>> ListAsync(uint minTotal = 0, string after = "", CancellationToken stop = default)
    {
        await tables.WaitAsync<Order>(AcceptedRows.ParkedAndOutdated, stop);   // earlier writes; rows being repaired may be old
        return await db.Orders.AsNoTracking()
            .Where(order => order.Total >= minTotal && order.Id.CompareTo(after) > 0)
            .OrderBy(order => order.Id).Take(100).ToListAsync(stop);
    }
}
