using ActorCluster.TemplateShop.Growth;
using ActorCluster.TemplateShop.Stock;

namespace ActorCluster.TemplateShop;

internal static class OwnProgram
{
    private static Task Main(string[] arguments) => arguments is [GrowthLoad.Command, var workers, .. var jobs]
        ? GrowthLoad.RunAsync(int.Parse(workers), jobs)
        : ShopProgram.ServeAsync(arguments.Single(), StartAsync);

    private static async Task<IShopLoad> StartAsync(ShopSettings settings) => settings.TakesOrders
        ? new OrderLoad(await OwnShop.StartAsync(settings))
        : new StockLoad(await OwnStockroom<StockRecord>.StartAsync(settings.Endpoints));
}
