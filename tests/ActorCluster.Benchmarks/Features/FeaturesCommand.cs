using System.CommandLine;
using System.Security.Cryptography;
using ActorCluster.TemplateShop;
using ActorCluster.TemplateShop.Stock;

namespace ActorCluster.Benchmarks.Features;

/// <summary><c>features</c>: each feature through each interface, with a small and a large input, on one node.</summary>
internal static class FeaturesCommand
{
    private const int SmallLength = 70;
    private const int LargeLength = 23_000;

    private static readonly Option<string> Rows = new("--rows") { Description = "Only the rows whose title contains this" };
    private static readonly Option<int> Rounds = new("--rounds") { Description = "After one to warm up", DefaultValueFactory = _ => 3 };
    private static readonly Option<double> Seconds = new("--seconds") { Description = "Of each turn", DefaultValueFactory = _ => 0.3 };

    public static Command Create()
    {
        var command = new Command("features", "Measures each feature through each interface") { Rows, Rounds, Seconds };
        command.SetAction(async (parsed, _) =>
        {
            await using var node = new FeatureNode();
            await node.StartAsync();
            await using var embeddedTable = await OwnStockroom<StockRecord>.StartAsync();
            await using var remoteTable = await OwnStockroom<StockRecord>.StartAsync(node.Endpoint);
            var loads = new FeatureLoads(node, embeddedTable, remoteTable).All;
            Console.WriteLine("| Per second | Input | C# embedded | C# remote | HTTP | etcd | Kafka |");
            Console.WriteLine("|---|---|---|---|---|---|---|");
            foreach (var load in loads.Where(load => load.Title.Contains(parsed.GetValue(Rows) ?? "", StringComparison.Ordinal)))
            {
                foreach (var length in load.HasInput ? [SmallLength, LargeLength] : new[] { 0 })
                {
                    var rates = await MeasureAsync(node, load, length, parsed.GetValue(Rounds), parsed.GetValue(Seconds));
                    var cells = rates.Select(rate => rate is null ? "" : $"{double.Parse($"{rate:G2}"):N0} ({rate / rates.Max():F2})");
                    var input = length switch { SmallLength => "70 B", LargeLength => "23 KB", _ => "" };
                    Console.WriteLine($"| {load.Title} | {input} | {string.Join(" | ", cells)} |");
                }
            }
        });
        return command;
    }

    /// <returns>The median rate of each interface; null for one that lacks the feature.</returns>
    private static async Task<List<double?>> MeasureAsync(FeatureNode node, FeatureLoad load, int length, int rounds, double seconds)
    {
        Func<Call, Task>?[] interfaces =
        [
            load.CSharp is null ? null : call => load.CSharp(node.Embedded, call),
            load.CSharp is null || load.IsOnlyEmbedded ? null : call => load.CSharp(node.Remote, call),
            load.Http, load.Etcd, load.Kafka,
        ];
        var text = RandomNumberGenerator.GetHexString(length);
        var rates = Array.ConvertAll(interfaces, _ => new List<double>());
        for (var round = 0; round <= rounds; round++)
        {
            foreach (var (column, send) in interfaces.Index().Where(each => each.Item is not null))
            {
                var calls = Enumerable.Range(0, load.Callers).Select(_ => new Call($"k{Guid.NewGuid():N}", text)).ToList();
                await Task.WhenAll(calls.Select(call => load.PrepareAsync?.Invoke(call) ?? Task.CompletedTask));
                await Task.WhenAll(calls.Select(send!)); // The first call fills caches, and opens connections.
                var sample = await Sample.OfCallersAsync(load.Callers, seconds, caller => send!(calls[caller]));
                rates[column].Add(load.Weight * sample.PerSecond);
            }
        }

        return [.. rates.Select(all => all.Count == 0 ? (double?)null : all.Skip(1).Order().ElementAt(rounds / 2))];
    }
}
