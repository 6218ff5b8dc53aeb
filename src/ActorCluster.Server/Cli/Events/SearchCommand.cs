using System.CommandLine;
using System.Globalization;
using ActorCluster.Client;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Core;
using ActorCluster.Server.Terminal;
using static ActorCluster.Server.Cli.Events.EventOptions;

namespace ActorCluster.Server.Cli.Events;

/// <summary><c>actorcluster topic search TOPIC [TEXT]</c>: matches go to standard output, and progress to standard error.</summary>
internal static class SearchCommand
{
    private const string Times = "a time like 2030-01-31T12:00:00Z, or an age like 15m";

    private static readonly Argument<string?> Part = OptionalArgument("text", "A part of the key, type, message ID, headers or data");
    private static readonly Option<string?> Key = Text("--key", "Only this key");
    private static readonly Option<string?> KeyPrefix = Text("--key-prefix", "Only keys that begin with this");
    private static readonly Option<string[]> Types = new("--type") { Description = "A type like 'order.*'; repeatable" };
    private static readonly Option<string[]> Headers = new("--header") { Description = "A header as NAME=VALUE; repeatable" };
    private static readonly Option<string[]> Where = new("--where") { Description = "A condition like '$.total >= 100'; repeatable" };
    private static readonly Option<string?> Since = Text("--since", $"The beginning: {Times}");
    private static readonly Option<string?> Until = Text("--until", "The end, which is excluded");
    private static readonly Option<bool> ProducerTime = new("--producer-time") { Description = "Compare with Kafka's timestamps" };
    private static readonly Option<long?> From = new Option<long?>("--from") { Description = "The lowest offset" }.AtLeast(0);
    private static readonly Option<long?> To = new Option<long?>("--to") { Description = "The highest offset" }.AtLeast(0);
    private static readonly Option<bool> Backwards = new("--backwards") { Description = "From newer to older events" };
    private static readonly Option<bool> Follow = new("--follow") { Description = "Print new matches until Ctrl-C" };
    private static readonly Option<long> Count = new Option<long>("--count") { Description = "Events to print; 0: all" }.AtLeast(0);
    private static readonly Option<string?> Cursor = Text("--cursor", "Continue a search that has stopped");

    public static Command Create() => new Command("search", "Prints the events that match, a line of JSON each")
    {
        Topic, Part, Key, KeyPrefix, Types, Headers, Where, Since, Until, ProducerTime, From, To, Backwards, Follow, Count, Cursor,
    }.OnCluster((client, parsed, cancellation) => Interruption.AllowCleanupAsync(async interrupted =>
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, interrupted);
        return await SearchAsync(client, parsed, stop.Token);
    }));

    private static async Task<int> SearchAsync(ClusterCalls client, ParseResult parsed, CancellationToken cancellation)
    {
        var topic = parsed.NameOf(Topic);
        var search = SearchOf(parsed);
        var limit = parsed.GetValue(Count) is > 0 and var count ? count : long.MaxValue;
        var cursor = parsed.GetValue(Cursor);
        var progress = new SearchProgress();
        using var output = new OutputPipe();
        try
        {
            do
            {
                var max = (int)Math.Min(SearchSteps.EventsPerPage, limit - progress.Found);
                var step = await new SearchSteps(client, topic, search).StepAsync(cursor, max, cancellation);
                if (!step.GetProperty("events").EnumerateArray().All(each => output.WriteLine(each.GetRawText())))
                {
                    break;
                }

                progress.Add(step);
                cursor = step.Text("cursor");

                // A wrong address fails at once, but a search that has begun outlasts an election.
                client = client.WithRetries() with { WaitsForLeader = search.Follow };
            }
            while (cursor is not null && progress.Found < limit && !output.IsClosed);
        }
        finally
        {
            if (!output.IsClosed)
            {
                progress.End(cursor is null ? null : ContinuationOf(search, cursor));
            }
        }

        return progress.HasLoss ? ExitCodes.Failed : ExitCodes.Ok;
    }

    /// <summary>The options that continue a search. An age like 15m would mean a later time by then, and skip events.</summary>
    private static string ContinuationOf(EventSearch search, string cursor)
    {
        return $"{TextOf(Since, search.Since)}{TextOf(Until, search.Until)}{Cursor.Name} {cursor}";

        static string TextOf(Option option, DateTimeOffset? time) => time is { } given
            ? string.Create(CultureInfo.InvariantCulture, $"{option.Name} {given.UtcDateTime:yyyy-MM-ddTHH:mm:ss.fff}Z ")
            : "";
    }

    private static EventSearch SearchOf(ParseResult parsed) => new()
    {
        Text = parsed.GetValue(Part),
        Key = parsed.GetValue(Key),
        Filter = new()
        {
            Types = parsed.GetValue(Types),
            KeyPrefix = parsed.GetValue(KeyPrefix),
            Where = [.. parsed.GetValue(Where) ?? [], .. (parsed.GetValue(Headers) ?? []).Select(ConditionOf)],
        },
        Since = TimeOf(parsed, Since),
        Until = TimeOf(parsed, Until),
        UseProducerTime = parsed.GetValue(ProducerTime),
        FromOffset = parsed.GetValue(From),
        ToOffset = parsed.GetValue(To),
        Backwards = parsed.GetValue(Backwards),
        Follow = parsed.GetValue(Follow),
    };

    private static string ConditionOf(string header) =>
        header.Replace("'", "''", StringComparison.Ordinal).Split('=', 2) is [{ Length: > 0 } name, var value]
            ? $"@headers['{name}'] = '{value}'"
            : throw new FormatException($"--header: give NAME=VALUE, not '{PlainText.OneLine(header)}'");

    private static DateTimeOffset? TimeOf(ParseResult parsed, Option<string?> option)
    {
        if (parsed.GetValue(option) is not { } text)
        {
            return null;
        }

        var now = TimeProvider.System.GetUtcNow();
        if (DurationText.Parse(text) is { } age && age < now - DateTimeOffset.MinValue)
        {
            return now - age;
        }

        return TimeText.ParseArgument(text) ?? throw new FormatException($"{option.Name}: give {Times}, not '{PlainText.OneLine(text)}'");
    }
}
