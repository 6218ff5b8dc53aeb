using ActorCluster.Client;
using Microsoft.DurableTask;

namespace ActorCluster.Billing;

internal sealed class Reserve(IActorCluster cluster) : TaskActivity<string, bool>
{
    public override Task<bool> RunAsync(TaskActivityContext context, string item) =>
        Warehouse.SetAsync(cluster, context.InstanceId, item, isHeld: true);
}

internal sealed class Release(IActorCluster cluster) : TaskActivity<string, bool>
{
    public override Task<bool> RunAsync(TaskActivityContext context, string item) =>
        Warehouse.SetAsync(cluster, context.InstanceId, item, isHeld: false);
}

/// <summary>
/// Stands in for a warehouse, whose records are keys here. A repeated call changes nothing. A released reservation stays on record, so
/// that a late duplicate of its first call cannot take the item again.
/// </summary>
internal static class Warehouse
{
    public const string Stock = "billing/stock/";
    public const string Reservations = "billing/reservations/";

    /// <returns>Whether the subscription now holds the item.</returns>
    public static async Task<bool> SetAsync(IActorCluster cluster, string subscription, string item, bool isHeld)
    {
        Console.WriteLine($"{subscription}: {(isHeld ? "reserving" : "releasing")} {item}");
        var key = $"{Reservations}{subscription}/{item}";
        while (true)
        {
            // Every change of a reservation also writes the stock, so one condition covers both reads.
            var stock = await cluster.Keys.GetAsync(Stock + item) ?? throw new ArgumentException($"there is no item '{item}'");
            var wasHeld = (await cluster.Keys.GetAsync(key))?.ValueAs<bool>();
            if (wasHeld == false || wasHeld == isHeld || (isHeld && stock.ValueAs<int>() == 0))
            {
                return wasHeld == true;
            }

            var left = stock.ValueAs<int>() + (isHeld ? -1 : wasHeld == true ? 1 : 0);
            try
            {
                await cluster.CommitAsync(new AtomicCommit().IfUnchanged(stock).PutValue(stock.Key, left).PutValue(key, isHeld));
                return isHeld;
            }
            catch (ActorClusterException failure) when (failure.Code == ErrorCodes.Conflict)
            {
                // Another subscription was faster: read again.
            }
        }
    }
}
