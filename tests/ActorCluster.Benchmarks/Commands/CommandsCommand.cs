extern alias InProcess;

using System.CommandLine;
using ActorCluster.Benchmarks.Events;
using ActorCluster.Benchmarks.Orders;
using ActorCluster.Hosting;
using ActorCluster.TemplateShop;
using ActorCluster.TemplateShop.Stock;
using PostgresServer = InProcess::ActorCluster.Tests.Harness.PostgresServer;

namespace ActorCluster.Benchmarks.Commands;

/// <summary><c>commands</c>: updates of aggregates with their rows, on short, long and busy streams, beside Marten.</summary>
internal static class CommandsCommand
{
    private const string Peer = "marten";

    private static readonly StockShape[] Shapes =
    [
        new("Short streams, 8 callers", Callers: 8, Length: 10),
        new("Streams of 1,000 events, 8 callers", Callers: 8, Length: 1000),
        StockShape.Long,
        StockShape.Shared,
    ];

    private static readonly StockShape[] CartShapes = [new("Carts of 200 lines, 8 callers", Callers: 8, Length: CartLine.PerCart)];

    private static readonly Option<string[]> Only = new("--only")
    {
        Description = "record, class: on an embedded node; nodes: a record on three node processes; instances: three hosts there",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => ["record", "class", Peer],
    };

    private static readonly Option<string> Shape = new("--shape") { Description = "Only the loads whose title contains this" };
    private static readonly Option<bool> Carts = new("--carts") { Description = "States of 200 lines in place of one number" };
    private static readonly Option<int> Rounds = Number("--rounds", "The systems take turns in each", 3);
    private static readonly Option<int> Seconds = Number("--seconds", "Of each load in a turn", 2);
    private static readonly Option<int> WarmUp = Number("--warm-up", "Seconds for each system, until its code is optimized", 16);

    public static Command Create()
    {
        Only.AcceptOnlyFromAmong("record", "class", "nodes", "instances", Peer);
        var command = new Command("commands", "Measures commands on short, long and busy streams with their rows, beside Marten")
        {
            Only, Shape, Carts, Rounds, Seconds, WarmUp,
        };
        command.SetAction(async (parsed, _) =>
        {
            Stack<IAsyncDisposable> started = [];
            using var server = parsed.GetValue(Only)!.Contains(Peer) ? new PostgresServer() : null;
            try
            {
                OrderedDictionary<string, StockLoad> loads = [];
                foreach (var name in parsed.GetValue(Only)!)
                {
                    var room = await (parsed.GetValue(Carts)
                        ? StartAsync<CartRecord, CartClass>(name, server, started)
                        : StartAsync<StockRecord, StockClass>(name, server, started));
                    started.Push(room);
                    loads[name] = new(room);
                }

                await CompareAsync(loads, parsed);
            }
            finally
            {
                foreach (var each in started)
                {
                    await each.DisposeAsync();
                }
            }
        });
        return command;
    }

    private static Option<int> Number(string name, string description, int standard) =>
        new(name) { Description = description, DefaultValueFactory = _ => standard };

    private static async Task<IStockroom> StartAsync<TRecord, TClass>(string name, PostgresServer? server, Stack<IAsyncDisposable> started)
        where TRecord : class, IStock
        where TClass : class, IStock
    {
        if (name is "nodes" or "instances")
        {
            var nodes = new OwnBroker(version: null, 3);
            started.Push(nodes);
            await nodes.StartAsync();
            return await OwnStockroom<TRecord>.StartAsync(
                nodes.Endpoints, instances: name == "nodes" ? 1 : 3);
        }

        return await (name switch
        {
            "record" => OwnStockroom<TRecord>.StartAsync(),
            "class" => OwnStockroom<TClass>.StartAsync(),
            _ => MartenStockroom<TClass>.StartAsync(Pool.For(server!.NewDatabase())),
        });
    }

    private static async Task CompareAsync(OrderedDictionary<string, StockLoad> loads, ParseResult parsed)
    {
        var all = parsed.GetValue(Carts) ? CartShapes : Shapes;
        var shapes = Array.FindAll(all, shape => shape.Title.Contains(parsed.GetValue(Shape) ?? "", StringComparison.OrdinalIgnoreCase));
        foreach (var (load, shape) in from load in loads.Values from shape in shapes select (load, shape))
        {
            await load.MeasureAsync(shape with { Length = Math.Min(shape.Length, 1000) }, (double)parsed.GetValue(WarmUp) / shapes.Length);
        }

        foreach (var shape in shapes)
        {
            List<(string Name, Sample Rate)> turns = [];
            foreach (var (name, load) in Enumerable.Repeat(loads, parsed.GetValue(Rounds)).SelectMany(round => round))
            {
                turns.Add((name, await load.MeasureAsync(shape, parsed.GetValue(Seconds))));
            }

            Print(shape.Title, turns.ToLookup(turn => turn.Name, turn => turn.Rate));
        }

        foreach (var (name, load) in loads)
        {
            Console.WriteLine($"{name}: the rows hold all {await load.VerifyAsync():N0} events");
        }
    }

    /// <summary>A ratio is the median of the rounds' ratios.</summary>
    private static void Print(string title, ILookup<string, Sample> turns)
    {
        Console.WriteLine($"{title}: commands/s with their rows, median (range)");
        foreach (var system in turns)
        {
            var rates = system.Select(each => each.PerSecond).ToList();
            var ratios = rates.Zip(turns[Peer], (own, peer) => own / peer.PerSecond).ToList();
            var ratio = system.Key == Peer || ratios.Count == 0 ? "" : $", {Median(ratios):F2} times {Peer}";
            var slowest = $"slowest {system.Max(each => each.SlowestMs):N0} ms";
            Console.WriteLine($"  {system.Key,-14} {Median(rates),7:N0} ({rates.Min():N0} to {rates.Max():N0}), {slowest}{ratio}");
        }
    }

    private static double Median(List<double> numbers)
    {
        var sorted = numbers.Order().ToList();
        return (sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2;
    }
}
