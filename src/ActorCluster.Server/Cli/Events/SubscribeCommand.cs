using System.CommandLine;
using System.Text;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Events;
using ActorCluster.Server.Client;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Events;

/// <summary><c>actorcluster subscribe TOPIC [--group G]</c>: events, a line of JSON each.</summary>
internal static class SubscribeCommand
{
    private const int MaxCausesTold = 3;

    public static Command Create()
    {
        var from = EventOptions.Text("--from", $"Where to begin, also for a new shared group: {EventOptions.Starts}; default: first");
        var exclusive = new Option<bool>("--exclusive") { Description = "With --group: one member at a time gets all events, in order" };
        var shared = new Option<bool>("--shared") { Description = "With --group: members work at the same time, each key in order" };
        var group = EventOptions.Text("--group", "Read in this consumer group: what was read from the output is acknowledged");
        var member = new Option<string?>("--member") { Description = "This member's name in the group; default: machine and process" };
        var count = new Option<long>("--count") { Description = "Events to print; 0: no limit", DefaultValueFactory = _ => 0 }.AtLeast(0);
        var command = new Command("subscribe", "Prints a topic's events as they come, until Ctrl-C")
        {
            EventOptions.Topic, from, group, member, shared, exclusive, count,
        };
        return command.OnCluster(async (client, parsed, cancellation) =>
        {
            var name = parsed.NameOf(EventOptions.Topic);
            var groupName = parsed.GetValue(group) is { } g ? ApiCalls.Checked("group", g) : null;
            var start = EventOptions.Start(from.Name, parsed.GetValue(from));
            if (parsed.GetValue(exclusive) && (groupName is null || parsed.GetValue(from) is not null))
            {
                throw new FormatException("--exclusive needs --group, and takes no --from: 'group create' and 'group seek' set that");
            }

            if (parsed.GetValue(shared) && (groupName is null || parsed.GetValue(exclusive)))
            {
                throw new FormatException("--shared needs --group, and cannot be combined with --exclusive");
            }

            var hasNamedStart = parsed.GetValue(from) is { } given && !long.TryParse(given, out _);
            var isShared = groupName is not null && !parsed.GetValue(exclusive)
                && (parsed.GetValue(shared) || hasNamedStart || await IsSharedAsync(client, name, groupName, cancellation));
            if (groupName is not null && !isShared && parsed.GetValue(from) is not null)
            {
                await Stdio.Error.WriteLineAsync("--from has no effect on this group: use 'group seek', or --shared for a new group");
            }

            var first = groupName is null ? await OffsetAsync(client, name, start, cancellation) : 0;
            using var output = new OutputPipe();
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            var watch = EndWithReaderAsync(output, ending);
            var printer = new EventPrinter(output, parsed.GetValue(count)) { AwaitsReader = groupName is not null };
            var nodes = Reconnecting(client, hasGroup: groupName is not null);
            var self = parsed.GetValue(member) ?? $"{Environment.MachineName}-{Environment.ProcessId}";
            var exitCode = ExitCodes.Ok;
            try
            {
                if (groupName is null)
                {
                    await FollowAsync(nodes, name, first, printer, ending.Token);
                }
                else
                {
                    var calls = new GroupCalls(nodes, name, groupName, self) { IsVerbatim = true, From = start.ToString() };
                    var printing = new PrintingMember(calls, printer, ending.Token, cancellation);
                    exitCode = await (isShared ? printing.ShareAsync() : printing.ConsumeAsync());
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
    }

    /// <summary>Whether a group has what an exclusive member would pass over: members, options or redriven events.</summary>
    private static async Task<bool> IsSharedAsync(ClusterCalls client, string topic, string name, CancellationToken cancellation)
    {
        var group = await client.ResponseOfAsync(cluster => cluster.Topics.GetGroupAsync(topic, name, cancellation));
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
    private static async Task<long> OffsetAsync(ClusterCalls client, string topic, TopicStart start, CancellationToken cancellation) =>
        StartAt.Parse(start.ToString()) is { Kind: StartKind.First or StartKind.Offset } known
            ? known.Value
            : await new TopicsClient(client).OffsetAsync(topic, start, cancellation);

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

    /// <summary>A subscriber that has begun outlasts elections and restarts, and says why it is waiting.</summary>
    private static ClusterCalls Reconnecting(ClusterCalls client, bool hasGroup)
    {
        HashSet<string> told = [];
        return client.WithRetries() with
        {
            WaitsForLeader = true,
            IsFatalAtStart = failure =>
                failure.IsUnreachable || failure.IsTimedOut || (failure.IsResponse && !hasGroup && client.Count == 1),
            OnRetry = (failure, isFirst) =>
            {
                if (isFirst)
                {
                    told.Clear();
                }

                if ((isFirst || (failure.IsResponse && told.Count < MaxCausesTold)) && told.Add(failure.Message))
                {
                    Stdio.Error.WriteLine($"connection lost ({failure.Message}); going on");
                }
            },
        };
    }

    private static async Task FollowAsync(ClusterCalls nodes, string topic, long from, EventPrinter printer, CancellationToken cancellation)
    {
        var path = TopicsClient.PathOf(topic);
        Task<TopicStream<string>> OpenAsync(NodeCalls node, long first) => TopicStream<string>.OpenAsync(
            node, path, first, (_, json) => Encoding.UTF8.GetString(json), item => long.Parse(item.EventId!), cancellation);

        await foreach (var json in TopicStream<string>.FollowAsync(nodes, from, OpenAsync, cancellation))
        {
            await printer.PrintAsync(json, cancellation);
            if (printer.IsDone)
            {
                return;
            }
        }
    }
}
