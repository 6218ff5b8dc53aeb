using System.CommandLine;
using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Terminal;
using static ActorCluster.Server.Cli.Events.EventOptions;

namespace ActorCluster.Server.Cli.Events;

/// <summary><c>actorcluster topic export|import</c>. Progress goes to standard error, which leaves the output to the events.</summary>
internal static class TopicFileCommands
{
    private static readonly Argument<string?> Target = OptionalArgument("file", "A new file; without it or with -, standard output");
    private static readonly Argument<string?> Source = OptionalArgument("file", "The file; without it or with -, standard input");

    public static Command Export() =>
        new Command("export", "Writes a topic's events, a line of JSON each. Run it again to continue an unfinished file") { Topic, Target }
            .OnCluster(ExportAsync);

    public static Command Import() =>
        new Command("import", "Appends events as history, which no handler gets. Run it again to continue") { Topic, Source }
            .Printing(ImportAsync);

    private static TopicsClient TopicsOf(ClusterCalls client) =>
        new(client.WithRetries() with { IsFatalAtStart = failure => failure.IsUnreachable }) { Warn = (_, text) => Warn([text]) };

    private static async Task<int> ExportAsync(ClusterCalls client, ParseResult parsed, CancellationToken cancellation)
    {
        var progress = new EventProgress("exported", input: null);
        var count = parsed.GetValue(Target) is { } path and not "-"
            ? await TopicsOf(client).ExportAsync(parsed.NameOf(Topic), path, progress, cancellation)
            : await TopicsOf(client).ExportAsync(parsed.NameOf(Topic), Stdio.RawOut, progress, cancellation);
        await Stdio.Error.WriteLineAsync($"exported {Counted(count)}");
        return ExitCodes.Ok;
    }

    private static async Task<Printout> ImportAsync(ClusterCalls client, ParseResult parsed, CancellationToken cancellation)
    {
        var topic = parsed.NameOf(Topic);
        await using var input = parsed.GetValue(Source) is { } path and not "-" ? File.OpenRead(path) : Stdio.OpenInput();
        try
        {
            var result = await TopicsOf(client).ImportAsync(topic, input, new EventProgress("imported", input), cancellation);
            Warn(result.Warnings);
            var imported = result.Events;
            return new Printout(new { imported }, imported == 0 ? "these events are imported already" : $"imported {Counted(imported)}");
        }
        catch (StreamsLeftOutException partly)
        {
            Warn(partly.Warnings);
            var lines = partly.Streams.Select(each => $"left out{(each.Value > 1 ? $" from version {each.Value}" : "")}: {each.Key}");
            return new Printout(new { leftOut = partly.Streams }, lines) { Errors = [PlainText.OneLine(partly.Message)] };
        }
    }

    private static void Warn(IEnumerable<string> warnings)
    {
        foreach (var warning in warnings)
        {
            Stdio.Error.WriteLine($"warning: {PlainText.OneLine(warning)}");
        }
    }

    private static string Counted(long events) => PlainText.Count(events, "event", "events");

    /// <summary>Prints a line a second, with the share of the input if its size is known.</summary>
    private sealed class EventProgress(string verb, Stream? input) : IProgress<long>
    {
        private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

        private readonly Stopwatch _sinceShown = Stopwatch.StartNew();

        public void Report(long value)
        {
            if (_sinceShown.Elapsed >= Interval)
            {
                var share = input is { CanSeek: true, Length: > 0 } ? $" ({100 * input.Position / input.Length} %)" : "";
                Stdio.Error.WriteLine($"{verb} {Counted(value)} so far{share}");
                _sinceShown.Restart();
            }
        }
    }
}
