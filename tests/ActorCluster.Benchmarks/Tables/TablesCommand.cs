extern alias InProcess;

using System.CommandLine;
using System.Diagnostics;
using ActorCluster.Benchmarks.Events;
using PostgresServer = InProcess::ActorCluster.Tests.Harness.PostgresServer;

namespace ActorCluster.Benchmarks.Tables;

/// <summary><c>tables</c>: new streams and their rows, beside Marten's inline rows; or the check and rebuild of a large table.</summary>
internal static class TablesCommand
{
    private const string Peer = "marten";
    private const string Pool = "Pooling=true;Maximum Pool Size=32;Max Auto Prepare=64;No Reset On Close=true";

    private static readonly Option<string[]> Only = new("--only")
    {
        Description = "embedded: with SQLite; append: the same without a load; server: a node process and PostgreSQL; marten: inline rows",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => ["embedded", "append", "server", Peer],
    };

    private static readonly Option<int> Rows = Number("--rows", "Checks and rebuilds so many rows instead, without Marten", 0);
    private static readonly Option<bool> NoCheck = new("--no-check") { Description = "With --rows, only rebuilds" };
    private static readonly Option<bool> NoRebuild = new("--no-rebuild") { Description = "With --rows, only checks" };
    private static readonly Option<int> Callers = Number("--callers", "Concurrent commands", 64);
    private static readonly Option<int> Rounds = Number("--rounds", "The systems take turns in each", 3);
    private static readonly Option<int> Seconds = Number("--seconds", "Of each turn; one caller gets half as long again", 2);
    private static readonly Option<int> WarmUp = Number("--warm-up", "Seconds for each system, until its code is optimized", 15);

    private static long _orders;

    public static Command Create()
    {
        Only.AcceptOnlyFromAmong("embedded", "append", "server", Peer);
        var command = new Command("tables", "Measures aggregates' tables, beside Marten's inline rows")
        {
            Only, Rows, NoCheck, NoRebuild, Callers, Rounds, Seconds, WarmUp,
        };
        command.SetAction(async (parsed, _) =>
        {
            var names = parsed.GetValue(Only)!.Where(name => name != Peer || parsed.GetValue(Rows) == 0).ToList();
            using var server = names.TrueForAll(IsEmbedded) ? null : new PostgresServer();
            await using var node = names.Contains("server") ? new OwnBroker(version: null, nodes: 1) : null;
            await (node?.StartAsync() ?? Task.CompletedTask);
            OrderedDictionary<string, IOrderTable> systems = [];
            try
            {
                foreach (var name in names)
                {
                    var postgres = IsEmbedded(name) ? null : $"{server!.NewDatabase()};{Pool}";
                    systems[name] = name == Peer
                        ? await MartenTable.StartAsync(postgres!)
                        : await OwnTable.StartAsync(name == "server" ? node!.Endpoints : null, postgres, appends: name == "append");
                }

                await (parsed.GetValue(Rows) > 0 ? RepairAsync(systems, parsed) : CompareAsync(systems, parsed));
            }
            finally
            {
                await Task.WhenAll(systems.Values.Select(system => system.DisposeAsync().AsTask()));
            }
        });
        return command;
    }

    private static bool IsEmbedded(string name) => name is "embedded" or "append";

    private static Option<int> Number(string name, string description, int standard) =>
        new(name) { Description = description, DefaultValueFactory = _ => standard };

    private static async Task RepairAsync(OrderedDictionary<string, IOrderTable> systems, ParseResult parsed)
    {
        foreach (var (name, system) in systems)
        {
            var table = new LargeTable(name, (OwnTable)system, parsed.GetValue(Rows));
            await table.RunAsync(checks: !parsed.GetValue(NoCheck), rebuilds: !parsed.GetValue(NoRebuild));
        }
    }

    private static async Task CompareAsync(OrderedDictionary<string, IOrderTable> systems, ParseResult parsed)
    {
        var callers = parsed.GetValue(Callers);
        foreach (var system in systems.Values)
        {
            await MeasureAsync(system, callers: 1, 0.4 * parsed.GetValue(WarmUp));
            await MeasureAsync(system, callers, 0.6 * parsed.GetValue(WarmUp));
        }

        List<(string Name, double Together, double Alone)> turns = [];
        for (var round = 1; round <= parsed.GetValue(Rounds); round++)
        {
            foreach (var (name, system) in systems)
            {
                var together = await MeasureAsync(system, callers, parsed.GetValue(Seconds));
                turns.Add((name, together, await MeasureAsync(system, callers: 1, parsed.GetValue(Seconds) / 2.0)));
            }
        }

        Print($"{callers} callers, until the table has all rows", turns.ToLookup(turn => turn.Name, turn => turn.Together));
        Print("One caller, who waits for each row", turns.ToLookup(turn => turn.Name, turn => turn.Alone));
    }

    /// <returns>New streams per second, including the time that their rows need.</returns>
    private static async Task<double> MeasureAsync(IOrderTable system, int callers, double seconds)
    {
        var rowsBefore = await system.CountAsync();
        var first = _orders;
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            while (clock.Elapsed.TotalSeconds < seconds)
            {
                await system.PlaceAsync($"order-{Interlocked.Increment(ref _orders):D9}", waitsForRow: callers == 1);
            }
        }));
        await system.CatchUpAsync();
        var rate = (_orders - first) / clock.Elapsed.TotalSeconds;
        ArgumentOutOfRangeException.ThrowIfNotEqual(await system.CountAsync() - rowsBefore, _orders - first);
        return rate;
    }

    private static void Print(string title, ILookup<string, double> rates)
    {
        Console.WriteLine($"{title}: new streams/s, median (range)");
        foreach (var system in rates)
        {
            var ratios = system.Key == Peer ? [] : system.Zip(rates[Peer], (own, peer) => own / peer).ToList();
            var ratio = ratios.Count > 0 ? $", {Median(ratios):F2} times {Peer}" : "";
            Console.WriteLine($"  {system.Key,-10} {Median(system),7:N0} ({system.Min():N0} to {system.Max():N0}){ratio}");
        }
    }

    private static double Median(IEnumerable<double> rates)
    {
        var sorted = rates.Order().ToList();
        return (sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2;
    }
}
