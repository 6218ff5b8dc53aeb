using System.CommandLine;
using System.Diagnostics;
using System.Net.ServerSentEvents;
using System.Text.Json;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Server.Client;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster subscribe TOPIC [--group G]</c>: events, a line of JSON each.</summary>
internal static class SubscribeCommand
{
    private const int Batch = 100;
    private const int WaitMs = 20_000;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    // Of a slow reader: before the events are handed to another member.
    private static readonly TimeSpan AcknowledgeWithin = TimeSpan.FromSeconds(5);

    public static Command Create()
    {
        var topic = new Argument<string>("topic") { Description = "The topic" };
        var from = EventOptions.Text("--from", $"Where to begin, also for a new shared group: {EventOptions.Starts}; default: first");
        var exclusive = new Option<bool>("--exclusive") { Description = "With --group: one member at a time gets all events, in order" };
        var shared = new Option<bool>("--shared") { Description = "With --group: members work at the same time, each key in order" };
        var group = new Option<string?>("--group")
        {
            Description = "Read in this consumer group: what was read from the output is acknowledged",
        };
        var member = new Option<string?>("--member") { Description = "This member's name in the group; default: machine and process" };
        var count = new Option<long>("--count") { Description = "End after so many events; 0: never", DefaultValueFactory = _ => 0 }.AtLeast(0);
        var command = new Command("subscribe", "Prints a topic's events as they come, until Ctrl-C")
        {
            topic, from, group, member, shared, exclusive, count,
        };
        command.OnCluster(CommandRun.EndpointsOption(), async (client, parsed, cancellation) =>
        {
            var name = NameOf("topic", parsed.GetValue(topic)!);
            var path = parsed.GetValue(group) is { } g ? $"/v1/topics/{name}/groups/{NameOf("group", g)}" : null;
            var start = EventOptions.Start(from.Name, parsed.GetValue(from));
            if (parsed.GetValue(exclusive) && (path is null || parsed.GetValue(from) is not null))
            {
                throw new FormatException("--exclusive needs --group, and takes no --from: 'group create' and 'group seek' set that");
            }

            if (parsed.GetValue(shared) && (path is null || parsed.GetValue(exclusive)))
            {
                throw new FormatException("--shared needs --group, and cannot be combined with --exclusive");
            }

            var hasNamedStart = parsed.GetValue(from) is { } given && !long.TryParse(given, out _);
            var isShared = path is not null && !parsed.GetValue(exclusive)
                && (parsed.GetValue(shared) || hasNamedStart || await IsSharedAsync(client, path, cancellation));
            if (path is not null && !isShared && parsed.GetValue(from) is not null)
            {
                await Console.Error.WriteLineAsync("--from has no effect on this group: use 'group seek', or --shared for a new group");
            }

            var first = path is null ? await OffsetAsync(client, name, start, cancellation) : 0;
            using var output = new OutputPipe();
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            var watch = EndWithReaderAsync(output, ending);
            var printer = new Printer(output, parsed.GetValue(count), first);
            var self = Member(parsed.GetValue(member));
            var exitCode = ExitCodes.Ok;
            try
            {
                if (path is null)
                {
                    await FollowAsync(client, name, printer, ending.Token);
                }
                else if (!isShared)
                {
                    await ConsumeAsync(client, path, self, printer, ending.Token, cancellation);
                }
                else
                {
                    exitCode = await new SubscribeMember(client, path, self, printer).RunAsync(start, ending.Token, cancellation);
                }
            }
            catch (OperationCanceledException) when (output.IsClosed)
            {
                // Whoever read the events has enough of them.
            }

            await ending.CancelAsync();
            await watch;
            return exitCode;
        });
        return command;
    }

    /// <summary>A name as it stands in a path.</summary>
    /// <exception cref="FormatException">It is no name; says why.</exception>
    public static string NameOf(string what, string name)
    {
        if (Names.Check(what, name) is { } rejection)
        {
            throw new FormatException(rejection.Message);
        }

        return name is "." or ".."
            ? throw new FormatException($"{what} '{name}': an HTTP path cannot hold the names . and ..; choose another one")
            : Uri.EscapeDataString(name);
    }

    /// <summary>Whether a group has what an exclusive member would pass over: members, options or redriven events.</summary>
    private static async Task<bool> IsSharedAsync(ClusterClient client, string path, CancellationToken cancellation)
    {
        var group = await client.CallAsync(HttpMethod.Get, path, null, cancellation);
        if (!group.GetProperty("exists").GetBoolean())
        {
            return false;
        }

        // The answer names a dead-letter topic even if none was set.
        var options = group.GetProperty("options").Deserialize<GroupOptions>(JsonSerializerOptions.Web)! with { DeadLetterTopic = null };
        return options != new GroupOptions()
            || group.GetProperty("members").GetArrayLength() > 0
            || group.GetProperty("lag").GetInt64() != group.GetProperty("lastOffset").GetInt64() - group.GetProperty("position").GetInt64();
    }

    /// <summary>The start as a number, with which a lost connection goes on; 0 is the first event there is.</summary>
    private static async Task<long> OffsetAsync(ClusterClient client, string topic, string start, CancellationToken cancellation)
    {
        if (StartAt.Parse(start) is { Kind: StartKind.First or StartKind.Offset } known)
        {
            return known.Value;
        }

        var path = $"/v1/topics/{topic}/offset?from={Uri.EscapeDataString(start)}";
        return (await client.CallAsync(HttpMethod.Get, path, null, cancellation)).GetProperty("offset").GetInt64();
    }

    internal sealed class Printer(OutputPipe output, long limit, long from)
    {
        private long printed;
        private bool isClosed;

        public long Next { get; private set; } = from;

        public bool IsDone => isClosed || (limit > 0 && printed >= limit);

        public int Left => limit > 0 ? (int)Math.Min(Batch, limit - printed) : Batch;

        /// <summary>Prints an event.</summary>
        /// <returns>False: the output's reader has gone without reading it.</returns>
        public async Task<bool> PrintAsync(string json, long offset, CancellationToken cancellation)
        {
            if (!output.WriteLine(json) || !await output.IsReadAsync(cancellation))
            {
                isClosed = true;
                return false;
            }

            Next = offset + 1;
            printed++;
            return true;
        }
    }

    private static string Member(string? given) => given ?? $"{Environment.MachineName}-{Environment.ProcessId}";

    private static async Task EndWithReaderAsync(OutputPipe output, CancellationTokenSource ending)
    {
        try
        {
            await output.WhenClosedAsync(ending.Token);
            await ending.CancelAsync();
        }
        catch (OperationCanceledException)
        {
            // The command has ended first.
        }
    }

    // Goes on behind the last event when a node dies; another endpoint may take over.
    private static async Task FollowAsync(ClusterClient client, string topic, Printer printer, CancellationToken cancellation)
    {
        while (!printer.IsDone && !cancellation.IsCancellationRequested)
        {
            try
            {
                using var response = await client.SendAsync(
                    HttpMethod.Get, $"/v1/topics/{topic}/events?from={printer.Next}", null, cancellation, new(("hasleader", "true")));
                await ApiCalls.ThrowUnlessOkAsync(response, cancellation);
                await using var body = await response.Content.ReadAsStreamAsync(cancellation);
                await foreach (var item in SseParser.Create(body).EnumerateAsync(cancellation))
                {
                    await printer.PrintAsync(item.Data, long.Parse(item.EventId!), cancellation);
                    if (printer.IsDone) return;
                }

                await MoveOnAsync(client, "the node has ended the stream", cancellation);
            }
            catch (Exception e) when (e is IOException or HttpRequestException)
            {
                await MoveOnAsync(client, e.Message, cancellation);
            }
        }
    }

    /// <summary>Acknowledges what was read from the output.</summary>
    /// <param name="ending">Ends the waiting for events.</param>
    /// <param name="cancellation">Ends everything, acknowledgements too.</param>
    private static async Task ConsumeAsync(
        ClusterClient client, string path, string member, Printer printer, CancellationToken ending, CancellationToken cancellation)
    {
        while (!printer.IsDone && !ending.IsCancellationRequested)
        {
            try
            {
                var waitMs = Math.Min(WaitMs, (client.AnswersWithin / 2)?.TotalMilliseconds ?? WaitMs);
                var fetch = JsonSerializer.Serialize(new { member, max = printer.Left, waitMs = (int)waitMs });
                var fetched = await client.CallAsync(HttpMethod.Post, path + "/fetch", fetch, ending);
                if (fetched.TryGetProperty("noLeader", out _))
                {
                    await MoveOnAsync(client, "the node knows no leader", ending);
                }

                var began = Stopwatch.GetTimestamp();
                var (seen, last) = (0L, 0L);
                foreach (var e in fetched.GetProperty("events").EnumerateArray())
                {
                    last = e.GetProperty("offset").GetInt64();
                    if (Stopwatch.GetElapsedTime(began) > AcknowledgeWithin || !await printer.PrintAsync(e.GetRawText(), last, cancellation)) break;
                    seen = last;
                }

                if (seen > 0) await client.CallAsync(HttpMethod.Post, path + "/ack", JsonSerializer.Serialize(new { member, offset = seen }), cancellation);
                if (seen < last && printer.IsDone) await ReleaseAsync(client, path, member, cancellation);
                else if (fetched.GetProperty("busyWith").ValueKind == JsonValueKind.String) await Task.Delay(Pause, ending);
            }
            catch (Exception e) when (e is IOException or HttpRequestException)
            {
                await MoveOnAsync(client, e.Message, ending);
            }
        }
    }

    /// <summary>Lets others have the events that this member was handed and nobody saw: it fetches them again for a moment only.</summary>
    private static Task ReleaseAsync(ClusterClient client, string path, string member, CancellationToken cancellation) =>
        client.CallAsync(HttpMethod.Post, path + "/fetch", JsonSerializer.Serialize(new { member, max = 1, redeliverAfterMs = 1 }), cancellation);

    internal static async Task MoveOnAsync(ClusterClient client, string cause, CancellationToken cancellation)
    {
        client.MoveOn();
        await Console.Error.WriteLineAsync($"connection lost ({cause}); going on");
        await Task.Delay(Pause, cancellation);
    }
}
