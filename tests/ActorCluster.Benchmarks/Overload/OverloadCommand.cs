using System.CommandLine;
using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Kv.Wire;
using ActorCluster.MultiNode.Tests.Faults;

namespace ActorCluster.Benchmarks.Overload;

/// <summary><c>overload</c>: a few writers find the capacity, many exceed it, and a quiet tenant writes beside them.</summary>
internal static class OverloadCommand
{
    private const string Noisy = "default";
    private const string Quiet = "quiet";

    private static readonly Option<int> Bytes = new("--bytes") { Description = "Of each write", DefaultValueFactory = _ => 500_000 };
    private static readonly Option<Protocol> Via = new("--via") { Description = "How the writers write. Default: Http" };
    private static readonly Option<int> Few = new("--few") { Description = "Writers at capacity", DefaultValueFactory = _ => 12 };
    private static readonly Option<int?> Many = new("--many") { Description = "Writers in overload. Default: ten times the rate" };
    private static readonly Option<int> Seconds = new("--seconds") { Description = "Of overload", DefaultValueFactory = _ => 20 };
    private static readonly Option<int> WarmUp = new("--warm-up") { Description = "Seconds before", DefaultValueFactory = _ => 15 };
    private static readonly Option<string> Hocon = new("--settings") { Description = "HOCON for the nodes" };

    public static Command Create()
    {
        var command = new Command("overload", "Three nodes on one core at ten times their capacity, and a quiet tenant. Needs Linux")
        {
            Bytes, Via, Few, Many, Seconds, WarmUp, Hocon,
        };
        command.SetAction((parsed, _) => RunAsync(parsed));
        return command;
    }

    private static async Task RunAsync(ParseResult parsed)
    {
        // The heap is that of the Helm chart.
        await using var cluster = await FaultCluster.StartAsync(
            settings: parsed.GetValue(Hocon) ?? "",
            prefix: _ => ["/usr/bin/env", "DOTNET_GCHeapHardLimit=0x30000000", "DOTNET_PROCESSOR_COUNT=2"]);
        using var client = new ActorClusterClient(cluster.Calls());
        await client.Spaces.CreateAsync(Quiet);
        await client.Topics.ConfigureAsync(Tenant.Topic, new() { MaxBytes = 20_000_000 });
        using var noisy = new Tenant(cluster.Nodes, client.Keys, Noisy, parsed.GetValue(Bytes), parsed.GetValue(Via));
        using var quiet = new Tenant(cluster.Nodes, client.Keys, Quiet, 100_000, Protocol.Http) { Pause = TimeSpan.FromSeconds(1) };
        var duration = TimeSpan.FromSeconds(parsed.GetValue(Seconds));
        var few = parsed.GetValue(Few);

        await MeasureAsync("warm-up", few, TimeSpan.FromSeconds(parsed.GetValue(WarmUp)));
        await Task.WhenAll(cluster.Nodes.Select(node => PinAsync($"{node.ProcessId}", "0")));

        // Otherwise the writers, who have more to do under overload, would take time from the nodes.
        await PinAsync($"{Environment.ProcessId}", $"1-{Environment.ProcessorCount - 1}");
        var before = await MeasureAsync("before", few, duration / 3);

        // A writer that is refused at once offers one write each second.
        var overloaded = await MeasureAsync("overload", parsed.GetValue(Many) ?? (int)(10 * before), duration, TimeSpan.FromSeconds(1));
        var after = await MeasureAsync("after", few, duration / 3);
        Console.WriteLine($"under overload, the cluster kept {overloaded / Math.Max(before, after):F2} of its best rate");

        async Task<double> MeasureAsync(string phase, int writers, TimeSpan time, TimeSpan ramp = default)
        {
            var terms = await SumOfTermsAsync(cluster);
            var beside = quiet.RunAsync(cluster.Nodes.Count, time);
            var responses = await noisy.RunAsync(writers, time, ramp);
            var ofQuiet = await beside;
            var byOutcome = responses.ToLookup(each => each.Outcome);
            var rate = byOutcome[Outcome.Acknowledged].Count(each => each.At <= time) / time.TotalSeconds;
            var refused = byOutcome[Outcome.Refused].Count();
            var unknownShare = (double)byOutcome[Outcome.Unknown].Count() / (responses.Count - refused);
            Console.WriteLine($"{phase}, {writers} writers: {rate:N1} writes/s, {refused} refused, {unknownShare:P2} of the rest unknown, "
                + $"{await SumOfTermsAsync(cluster) - terms} elections; the quiet tenant had "
                + $"{ofQuiet.Count(each => each.Outcome != Outcome.Acknowledged)} errors in {ofQuiet.Count} writes, "
                + $"and waited at most {ofQuiet.Max(each => each.At - each.SentAt).TotalSeconds:F1} s");
            var bySecond = byOutcome[Outcome.Acknowledged].ToLookup(each => (int)each.At.TotalSeconds);
            Console.WriteLine($"  by second: {string.Join(' ', Enumerable.Range(0, (int)time.TotalSeconds).Select(CountIn))}");
            return rate;

            int CountIn(int second) => bySecond[second].Count();
        }
    }

    /// <summary>Moves all threads of a process to these cores. This fails if a thread ends meanwhile.</summary>
    private static async Task PinAsync(string process, string cores)
    {
        for (var attempt = 0; attempt < 3; attempt++)
        {
            using var tool = Process.Start(new ProcessStartInfo("taskset", $"-acp {cores} {process}") { RedirectStandardOutput = true });
            await tool!.WaitForExitAsync();
            if (tool.ExitCode == 0)
            {
                return;
            }
        }

        throw new InvalidOperationException($"taskset cannot move process {process} to cores {cores}");
    }

    private static async Task<long> SumOfTermsAsync(FaultCluster cluster)
    {
        using var channel = cluster.Channel(cluster.Nodes[0].Client);
        var range = new RangeRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8("none") };
        var responses = await Task.WhenAll(new[] { Noisy, Quiet }.Select(space =>
            channel.CallAsync("/etcdserverpb.KV/Range", range, RangeResponse.Parser, default, new((SpaceHeader.Name, space)))));
        return responses.Sum(response => (long)response.Header.RaftTerm);
    }
}
