using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

public class OrderService(IStreamsClient streams, IAggregateStore<Order> orders, OrderDb db, DbProjections<OrderDb> tables)
{
    /// <summary>A repeated request changes nothing. False if another order has this ID.</summary>
    public async Task<bool> PlaceAsync(string id, OrderPlaced placed)
    {
        try
        {
            // A new stream needs no load. To decide on an existing order's state, use orders.UpdateAsync.
            await streams.AppendAsync("orders", id, expectedVersion: 0, [placed]);
            return true;
        }
        catch (ActorClusterException exists) when (exists.Code == ErrorCodes.Conflict)
        {
            var stored = await orders.LoadAsync(id);
            return stored.State?.Item == placed.Item && stored.State.Total == placed.Total;
        }
    }

    public async Task<List<Order>> ListAsync(uint minTotal = 0, CancellationToken stop = default)
    {
        await tables.WaitAsync<Order>(AcceptedRows.ParkedAndOutdated, stop);   // earlier writes; rows being repaired may be old
        return await db.Orders.AsNoTracking().Where(order => order.Total >= minTotal).OrderBy(order => order.Id).ToListAsync(stop);
    }
}
