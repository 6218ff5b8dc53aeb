extern alias InProcess;

using System.CommandLine;
using ActorCluster.Benchmarks.Events;
using ActorCluster.TemplateShop;
using JasperFx.Events.Projections;
using PostgresServer = InProcess::ActorCluster.Tests.Harness.PostgresServer;

namespace ActorCluster.Benchmarks.Orders;

/// <summary><c>orders</c>: the project template, from a command through its workflow to a row, beside Marten with Wolverine.</summary>
internal static class OrdersCommand
{
    private const string Peer = "marten";
    private const string QuorumPeer = "marten-quorum";
    private const string Baseline = "baseline";

    private static readonly Option<string[]> Only = new("--only")
    {
        Description = "embedded: with SQLite; server: node processes and PostgreSQL; marten: an inline projection; "
            + "marten-quorum: the same with two synchronous standbys",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => ["embedded", Peer],
    };

    private static readonly Option<string> Npgsql = new("--npgsql")
    {
        Description = "Is added to each connection string",
        DefaultValueFactory = _ => "Maximum Pool Size=32;Max Auto Prepare=64;No Reset On Close=true",
    };

    private static readonly Option<DirectoryInfo> BaselinePackages = new("--baseline")
    {
        Description = "A folder with the packages of another release, whose template then takes turns too, with an embedded node",
    };

    private static readonly Option<int?> Handlers = new("--handlers")
    {
        Description = "Concurrent handlers that start payments; by default each template's own setting, and 64 for Marten",
    };

    private static readonly Option<int?> Charges = new("--charges")
    {
        Description = "Concurrent calls of the bank; by default the worker's own limit, and 64 for Marten",
    };

    private static readonly Option<int> BankMs = Number("--bank-ms", "Milliseconds that the bank takes for a charge", 0);
    private static readonly Option<int> Callers = Number("--callers", "Concurrent commands", 64);
    private static readonly Option<int> Burst = Number("--burst", "Orders that the callers place before they wait for the rows", 2000);
    private static readonly Option<int> Nodes = Number("--nodes", "Node processes of 'server'", 1);
    private static readonly Option<int> Rounds = Number("--rounds", "The systems take turns in each", 3);
    private static readonly Option<int> Seconds = Number("--seconds", "Of each turn; one caller gets a third more", 3);
    private static readonly Option<int> WarmUp = Number("--warm-up", "Seconds for each system, until its code is optimized", 30);

    public static Command Create()
    {
        Only.AcceptOnlyFromAmong("embedded", "server", Peer, QuorumPeer, "marten-async");
        var command = new Command("orders", "Measures orders from a command to a queryable row, beside Marten with Wolverine")
        {
            Only, BaselinePackages, Handlers, Charges, BankMs, Callers, Burst, Nodes, Rounds, Seconds, WarmUp, Npgsql,
        };
        command.SetAction(async (parsed, _) =>
        {
            if (parsed.GetValue(BankMs) > 0 && parsed.GetValue(BaselinePackages) is not null)
            {
                throw new ArgumentException("a baseline has no slow bank");
            }

            using var server = new PostgresServer();
            using var quorum = parsed.GetValue(Only)!.Contains(QuorumPeer) ? new PostgresQuorum() : null;
            await using var nodes = parsed.GetValue(Only)!.Contains("server") ? new OwnBroker(version: null, parsed.GetValue(Nodes)) : null;
            await (nodes?.StartAsync() ?? Task.CompletedTask);
            OrderedDictionary<string, IOrderLoad> shops = [];
            try
            {
                foreach (var name in parsed.GetValue(Only)!.Union(parsed.GetValue(BaselinePackages) is null ? [] : [Baseline]))
                {
                    shops[name] = await StartAsync(name, parsed, server, quorum, nodes?.Endpoints);
                }

                await CompareAsync(shops, parsed, quorum);
            }
            finally
            {
                await Task.WhenAll(shops.Values.Select(shop => shop.DisposeAsync().AsTask()));
            }
        });
        return command;
    }

    private static Option<int> Number(string name, string description, int standard) =>
        new(name) { Description = description, DefaultValueFactory = _ => standard };

    private static async Task<IOrderLoad> StartAsync(
        string name, ParseResult parsed, PostgresServer server, PostgresQuorum? quorum, string? endpoints)
    {
        var settings = new ShopSettings(parsed.GetValue(Handlers), parsed.GetValue(Burst))
        {
            BankLatency = TimeSpan.FromMilliseconds(parsed.GetValue(BankMs)),
            Charges = parsed.GetValue(Charges),
        };
        return await (name switch
        {
            "embedded" => ShopProcess.StartAsync(name, ShopBuilds.Current, settings),
            "server" => ShopProcess.StartAsync(name, ShopBuilds.Current, settings with { Endpoints = endpoints, Postgres = NewDatabase() }),
            Baseline => ShopProcess.StartAsync(name, await ShopBuilds.BuildBaselineAsync(parsed.GetValue(BaselinePackages)!), settings),
            Peer => StartPeerAsync(NewDatabase(), ProjectionLifecycle.Inline),
            QuorumPeer => StartPeerAsync(Pooled(await quorum!.StartAsync()), ProjectionLifecycle.Inline),
            _ => StartPeerAsync(NewDatabase(), ProjectionLifecycle.Async),
        });

        async Task<IOrderLoad> StartPeerAsync(string postgres, ProjectionLifecycle lifecycle) =>
            new OrderLoad(await MartenShop.StartAsync(settings, postgres, lifecycle), settings.OrdersPerBurst);

        string NewDatabase() => Pooled(server.NewDatabase());

        string Pooled(string database) => $"{database};Pooling=true;{parsed.GetValue(Npgsql)}";
    }

    private static async Task CompareAsync(OrderedDictionary<string, IOrderLoad> systems, ParseResult parsed, PostgresQuorum? quorum)
    {
        var callers = parsed.GetValue(Callers);
        foreach (var (_, load) in systems)
        {
            await load.MeasureAsync(callers: 1, 0.3 * parsed.GetValue(WarmUp));
            await load.MeasureAsync(callers, 0.7 * parsed.GetValue(WarmUp));
        }

        List<Turn> turns = [];
        for (var round = 1; round <= parsed.GetValue(Rounds); round++)
        {
            foreach (var (name, load) in systems)
            {
                var together = await load.MeasureAsync(callers, parsed.GetValue(Seconds));
                var alone = await load.MeasureAsync(callers: 1, parsed.GetValue(Seconds) / 3.0);
                quorum?.RequireSynchronous();
                turns.Add(new(name, together, alone));
                Console.WriteLine($"round {round}, {name}: {together:N0} orders/s; one caller {alone:N0}");
            }
        }

        foreach (var (name, load) in systems)
        {
            Console.WriteLine($"{name}: all {await load.VerifyAsync():N0} rows are right");
        }

        Print($"{callers} callers", turns.ToLookup(turn => turn.Name, turn => turn.Together));
        Print("One caller, who waits for each row", turns.ToLookup(turn => turn.Name, turn => turn.Alone));
    }

    private static void Print(string title, ILookup<string, double> rates)
    {
        Console.WriteLine($"{title}: orders/s, median (range)");
        foreach (var system in rates)
        {
            var others = rates.Where(other => other.Key is Peer or QuorumPeer or Baseline && other.Key != system.Key);
            var ratios = string.Concat(others.Select(other => $", {Median(system.Zip(other, (a, b) => a / b)):F2} times {other.Key}"));
            Console.WriteLine($"  {system.Key,-13} {Median(system),7:N0} ({system.Min():N0} to {system.Max():N0}){ratios}");
        }
    }

    private static double Median(IEnumerable<double> rates)
    {
        var sorted = rates.Order().ToList();
        return (sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2;
    }

    private sealed record Turn(string Name, double Together, double Alone);
}
