extern alias InProcess;

using System.CommandLine;
using ActorCluster.Benchmarks.Commands;
using ActorCluster.Benchmarks.Orders;
using ActorCluster.TemplateShop;
using ActorCluster.TemplateShop.Stock;
using PostgresServer = InProcess::ActorCluster.Tests.Harness.PostgresServer;

namespace ActorCluster.Benchmarks.Comparing;

/// <summary>Applications beside Marten. Each has a process of its own, with the runtime's settings of an ASP.NET Core service.</summary>
internal static class ShopComparisons
{
    private const string PeerCommand = "serve-marten";

    private static readonly Load<IShopLoad>[] OrderLoads =
    [
        LoadOf(ShopWork.OrderBursts, Row.Rate("Paid orders/s, 64 callers")) with { Seconds = 3 },
        LoadOf(ShopWork.SingleOrders, Row.Rate("Paid orders/s, one caller")),
        LoadOf(
            ShopWork.SteadyOrders,
            new("An order at a steady 100/s, p50 in ms", turn => turn.Sample.MedianMs),
            new("The same, p99 in ms", turn => turn.Sample.P99Ms)) with { Seconds = 4, NeedsWarmUp = false },
        LoadOf(ShopWork.LightOrders, new Row("Processor ms of an order at 50/s", turn => turn.ProcessorMs)) with { NeedsWarmUp = false },
    ];

    private static readonly Load<IShopLoad>[] CommandLoads =
    [
        LoadOf(ShopWork.NewStreams, Row.Rate("New streams, 64 callers")),
        LoadOf(ShopWork.SingleStreams, Row.Rate("New streams, one caller who waits for each row")),
        LoadOf(ShopWork.SharedStream, Row.Rate(StockShape.Shared.Title)),
        LoadOf(ShopWork.LongStreams, Row.Rate(StockShape.Long.Title)) with { NeedsWarmUp = false },
    ];

    /// <summary>The peer's program for orders.</summary>
    public static string WolverineShop => (string)AppContext.GetData("ActorCluster.WolverineShop.Program")!;

    /// <summary>The peer's process for commands.</summary>
    public static Command CreatePeer()
    {
        var argument = new Argument<string>("settings");
        var command = new Command(PeerCommand) { argument };
        command.Hidden = true;
        command.SetAction((parsed, _) => ShopProgram.ServeAsync(parsed.GetValue(argument)!, async settings =>
            new StockLoad(await MartenStockroom<StockClass>.StartAsync(settings.Postgres!))));
        return command;
    }

    public static Task<string> OrdersAsync(Plan plan) => EmbeddedAsync(plan, "One durable copy", takesOrders: true);

    public static Task<string> CommandsAsync(Plan plan) => EmbeddedAsync(plan, "Commands/s with their rows", takesOrders: false);

    /// <summary>Three nodes beside Marten. All systems have a database in the same PostgreSQL quorum.</summary>
    public static async Task<string> ProductionAsync(Plan plan)
    {
        using var quorum = new PostgresQuorum();
        await quorum.StartAsync();
        await using var started = new Started();
        List<Contender<IShopLoad>> shops = [];
        foreach (var build in plan.Builds)
        {
            var nodes = await build.StartNodesAsync(started);
            var settings = new ShopSettings(TakesOrders: true, nodes.Endpoints, Pool.For(quorum.NewDatabase()));
            var shop = started.Add(await ShopProcess.StartAsync([build.Shop], settings));
            shops.Add(new(build.Name, shop, [shop.Id, .. nodes.ProcessIds]));
        }

        if (plan.HasPeers)
        {
            shops.Add(await StartPeerAsync(started, takesOrders: true, quorum.NewDatabase()));
        }

        var table = await CompareAsync(plan, "The production shape", shops, OrderLoads);
        quorum.RequireSynchronous();
        return table;
    }

    private static Load<IShopLoad> LoadOf(ShopWork work, params Row[] rows) =>
        new((shop, seconds) => shop.MeasureAsync(work, seconds), rows);

    private static async Task<string> EmbeddedAsync(Plan plan, string title, bool takesOrders)
    {
        using var postgres = new PostgresServer();
        await using var started = new Started();
        List<Contender<IShopLoad>> shops = [];
        foreach (var build in plan.Builds)
        {
            var shop = started.Add(await ShopProcess.StartAsync([build.Shop], new(takesOrders)));
            shops.Add(new(build.Name, shop, [shop.Id]));
        }

        if (plan.HasPeers)
        {
            shops.Add(await StartPeerAsync(started, takesOrders, postgres.NewDatabase()));
        }

        return await CompareAsync(plan, title, shops, takesOrders ? OrderLoads : CommandLoads);
    }

    /// <summary>The peer's code for commands is in this assembly, and runs with the runtime configuration of our shop.</summary>
    private static async Task<Contender<IShopLoad>> StartPeerAsync(Started started, bool takesOrders, string database)
    {
        var configuration = Path.ChangeExtension(Build.Current.Shop, "runtimeconfig.json");
        string[] program = takesOrders
            ? [WolverineShop]
            : ["exec", "--runtimeconfig", configuration, typeof(ShopComparisons).Assembly.Location, PeerCommand];
        var shop = started.Add(await ShopProcess.StartAsync(program, new(takesOrders, Postgres: Pool.For(database))));
        return new(takesOrders ? "Marten with Wolverine" : "Marten", shop, [shop.Id], IsPeer: true);
    }

    private static async Task<string> CompareAsync(Plan plan, string title, List<Contender<IShopLoad>> shops, Load<IShopLoad>[] loads)
    {
        var table = await new Comparison<IShopLoad>(plan, shops, loads).RunAsync(title);
        foreach (var shop in shops)
        {
            await Console.Error.WriteLineAsync($"{shop.Name}: the rows hold all {await shop.System.VerifyAsync():N0} orders or events");
        }

        return table;
    }
}
