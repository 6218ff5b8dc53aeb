using System.Diagnostics;
using ActorCluster.MultiNode.Tests.Harness;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Docs;

/// <summary>Runs the commands of performance.md for a moment. They verify their own work, and their figures mean nothing here.</summary>
public sealed class BenchmarkTests
{
    private static readonly string[] Briefly = ["--rounds", "1", "--warm-up", "0", "--pace", "0.1"];

    [TheoryNeeding("postgres"), Long]
    [InlineData("orders", "one caller")]
    [InlineData("production", "one caller")]
    [InlineData("commands", "One stream")]
    public Task Both_sides_of_a_comparison_with_Marten_run(string table, string row) =>
        AssertFullTableAsync("Marten", ["compare", "--only", table, "--rows", row, .. Briefly]);

    [FactNeeding("etcd", "go"), Long]
    public Task Both_sides_of_the_comparison_with_etcd_run() => AssertFullTableAsync("etcd", ["compare", "--only", "keys", .. Briefly]);

    [FactNeeding("nats-server"), Long]
    public Task Both_sides_of_the_comparison_with_NATS_run() =>
        AssertFullTableAsync("JetStream", ["compare", "--only", "events", .. Briefly]);

    [FactNeeding("linux"), Long]
    public Task Each_feature_runs_through_each_interface() =>
        AssertFullTableAsync("Kafka", ["features", "--rounds", "1", "--seconds", "0.01"]);

    private static async Task AssertFullTableAsync(string column, string[] arguments)
    {
        var program = (string)AppContext.GetData("ActorCluster.Benchmarks.Program")!;
        var start = new ProcessStartInfo("dotnet", [program, .. arguments]) { Environment = { ["PATH"] = ForeignProgram.FullPath } };

        var result = await Tool.RunAsync(start, timeout: TimeSpan.FromMinutes(9));

        Assert.True(result.ExitCode == 0, result.ToString());
        var table = result.Output.Split('\n').Where(line => line.StartsWith("| ", StringComparison.Ordinal)).ToList();
        Assert.Contains(column, table[0]);
        Assert.NotEmpty(table[1..]);
        Assert.All(table[1..], row => Assert.Matches(@"\| [\d,.]+( \([\d.]+\))? \|", row));
    }
}
