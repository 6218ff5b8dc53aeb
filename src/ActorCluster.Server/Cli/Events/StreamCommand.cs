using System.CommandLine;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Server.Terminal;
using static ActorCluster.Server.Cli.Events.EventOptions;

namespace ActorCluster.Server.Cli.Events;

/// <summary><c>actorcluster stream read|version|erase|forget</c>. <c>publish --expected-version</c> appends.</summary>
internal static class StreamCommand
{
    private static readonly Argument<string> Key = new("key") { Description = "The key" };
    private static readonly Option<long?> From = new Option<long?>("--from") { Description = "The first version to print" }.AtLeast(1);
    private static readonly Option<bool> Backwards = new("--backwards") { Description = "From newer to older events" };
    private static readonly Option<long> Count = new Option<long>("--count") { Description = "Events to print; 0: all" }.AtLeast(0);

    private static readonly Option<string[]> Workflows = new("--workflow") { Description = "A further instance to purge; can be repeated" };

    public static Command Create() => new("stream", "Reads and erases the events of one key, in a topic that is indexed by key")
    {
        new Command("read", "Prints a key's events, a line of JSON each") { Topic, Key, From, Backwards, Count }.OnCluster(ReadAsync),
        new Command("version", "Prints a key's version") { Topic, Key }.Reading(
            (client, parsed, stop) => client.GetAsync($"{PathOf(parsed)}&max=0", stop),
            answer => Stdio.Out.WriteLine(answer.GetProperty("version"))),
        new Command("erase", "Erases a key's events for good; prints how many") { Topic, Key }.Calling(
            (cluster, parsed) => cluster.Streams.EraseAsync(parsed.NameOf(Topic), parsed.GetValue(Key)!),
            answer => Stdio.Out.WriteLine(answer.GetProperty("erased"))),
        new Command("forget", "Erases a key's events and purges their workflows for good; prints JSON") { Topic, Key, Workflows }
            .OnCluster(ForgetAsync),
    };

    private static string PathOf(ParseResult parsed) => StreamPages.PathOf(parsed.NameOf(Topic), parsed.GetValue(Key)!);

    private static async Task<int> ForgetAsync(ClusterCalls client, ParseResult parsed, CancellationToken cancellation)
    {
        var stream = new StreamToForget
        {
            Topic = parsed.NameOf(Topic),
            Key = parsed.GetValue(Key)!,
            WorkflowIds = { parsed.GetValue(Workflows) ?? [] },
        };
        var request = new ApiRequest(HttpMethod.Post, CommitCall.Route, CommitJson.Of(new() { Forget = { stream } }));
        var response = await client.SendAsync(request, Repetition.OnlyIfNotDone, cancellation);
        Stdio.Out.WriteLine(response.GetProperty("forgotten")[0].GetRawText());
        return ExitCodes.Ok;
    }

    private static async Task<int> ReadAsync(ClusterCalls client, ParseResult parsed, CancellationToken cancellation)
    {
        using var output = new OutputPipe();
        var printer = new EventPrinter(output, parsed.GetValue(Count)) { AwaitsReader = false };
        var (path, from) = ($"{PathOf(parsed)}&backwards={parsed.GetValue(Backwards)}", parsed.GetValue(From));
        do
        {
            var page = await client.GetAsync($"{path}&from={from}", cancellation);
            foreach (var each in page.GetProperty("events").EnumerateArray().TakeWhile(_ => !printer.IsDone))
            {
                await printer.PrintAsync(each.GetRawText(), cancellation);
            }

            from = page.TryGetProperty("nextVersion", out var next) ? next.GetInt64() : null;
        }
        while (from is not null && !printer.IsDone);

        return ExitCodes.Ok;
    }
}
