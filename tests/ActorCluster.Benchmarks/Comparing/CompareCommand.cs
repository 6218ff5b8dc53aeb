using System.CommandLine;
using System.Reflection;
using ActorCluster.Client;
using ActorCluster.TestSupport;

namespace ActorCluster.Benchmarks.Comparing;

/// <summary><c>compare</c>: measures ActorCluster and its peers in turn, and prints the tables of performance.md.</summary>
internal static class CompareCommand
{
    private const string Processors = "/proc/cpuinfo";

    private static readonly OrderedDictionary<string, Func<Plan, Task<string>>> Tables = new()
    {
        ["orders"] = ShopComparisons.OrdersAsync,
        ["production"] = ShopComparisons.ProductionAsync,
        ["commands"] = ShopComparisons.CommandsAsync,
        ["keys"] = KeyComparison.RunAsync,
        ["events"] = EventComparison.RunAsync,
    };

    private static readonly Option<string[]> Only = new("--only")
    {
        Description = "The tables to measure",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => [.. Tables.Keys],
    };

    private static readonly Option<string[]> Rows = new("--rows")
    {
        Description = "Only the rows whose title contains one of these",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => [""],
    };

    private static readonly Option<DirectoryInfo[]> Baselines = new("--baseline")
    {
        Description = "Other checkouts that take turns too. Each needs Release builds of the server and of TemplateShop",
        AllowMultipleArgumentsPerToken = true,
    };

    private static readonly Option<bool> Alone = new("--alone") { Description = "Starts no peers" };
    private static readonly Option<int> Rounds = new("--rounds") { Description = "Turns for each row", DefaultValueFactory = _ => 3 };

    private static readonly Option<int> WarmUp = new("--warm-up")
    {
        Description = "Seconds after which a system's warm-up ends, even if its rate still rises",
        DefaultValueFactory = _ => 75,
    };

    private static readonly Option<double> Pace = new("--pace")
    {
        Description = "Multiplies the length of each turn",
        DefaultValueFactory = _ => 1,
    };

    public static Command Create()
    {
        Only.AcceptOnlyFromAmong([.. Tables.Keys]);
        Baselines.AcceptExistingOnly();
        var command = new Command("compare", "Measures ActorCluster and its peers in turn, and prints the tables of performance.md")
        {
            Only, Rows, Baselines, Alone, Rounds, WarmUp, Pace,
        };
        command.SetAction(async (parsed, _) =>
        {
            var plan = new Plan(
                [Build.Current, .. (parsed.GetValue(Baselines) ?? []).Select(Build.Of)],
                HasPeers: !parsed.GetValue(Alone),
                parsed.GetValue(Rows)!,
                parsed.GetValue(Rounds),
                TimeSpan.FromSeconds(parsed.GetValue(WarmUp)))
            {
                Pace = parsed.GetValue(Pace),
            };
            var tables = parsed.GetValue(Only)!;
            var peers = plan.HasPeers ? await DescribePeersAsync(tables) : "no peer";
            Console.WriteLine($"ActorCluster {Tool.VersionOf<IActorCluster>()} on .NET {Environment.Version}, beside {peers}. "
                + $"Servers and clients shared {DescribeMachine()}. Rounds: {plan.Rounds}.");
            foreach (var name in tables)
            {
                Console.WriteLine($"{Environment.NewLine}{await Tables[name](plan)}");
            }
        });
        return command;
    }

    /// <summary>This also finds a missing peer before anything is measured.</summary>
    private static async Task<string> DescribePeersAsync(string[] tables)
    {
        List<string> peers = [];
        if (tables.Except(["keys", "events"]).Any())
        {
            peers.Add($"Marten {Tool.VersionOf<Marten.DocumentStore>()}");
            var wolverine = Path.Combine(Path.GetDirectoryName(ShopComparisons.WolverineShop)!, "Wolverine.dll");
            peers.Add($"Wolverine {AssemblyName.GetAssemblyName(wolverine).Version!.ToString(3)}");
            peers.Add($"PostgreSQL {await Tool.VersionOfAsync(ForeignProgram.PathOf("postgres"))}");
        }

        if (tables.Contains("keys"))
        {
            peers.Add($"etcd {await Tool.VersionOfAsync(ForeignProgram.PathOf("etcd"))}");
            peers.Add($"dotnet-etcd {Tool.VersionOf<dotnet_etcd.EtcdClient>()}");
        }

        if (tables.Contains("events"))
        {
            peers.Add($"NATS {await Tool.VersionOfAsync(NatsCluster.Program)}");
        }

        return string.Join(", ", peers);
    }

    private static string DescribeMachine()
    {
        var lines = File.Exists(Processors) ? File.ReadLines(Processors) : [];
        var model = lines.FirstOrDefault(line => line.StartsWith("model name", StringComparison.Ordinal))?.Split(':', 2)[1].Trim();
        var gibibytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >> 30;
        return $"{Environment.ProcessorCount} cores ({model ?? "an unknown model"}) and {gibibytes} GiB";
    }
}
