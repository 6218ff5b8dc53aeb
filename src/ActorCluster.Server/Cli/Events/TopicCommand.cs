using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Client;
using ActorCluster.Server.Terminal;
using static ActorCluster.Server.Cli.Events.EventAnswers;
using static ActorCluster.Server.Cli.Events.EventOptions;

namespace ActorCluster.Server.Cli.Events;

/// <summary><c>actorcluster topic create|update|list|show|search|export|import|abort|delete|batch</c>.</summary>
internal static class TopicCommand
{
    private static readonly string[] Fields = ["topic", "firstOffset", "lastOffset", "events", "bytes", "groups"];
    private static readonly Option<string?> Prefix = Text("--prefix", "Only topics whose names begin with this");
    private static readonly Argument<string> Transaction = new("transaction") { Description = "The ID that 'topic show' lists" };

    public static Command Create() => new Command("topic", "Creates, searches, moves and deletes topics, and sets what they keep")
    {
        Configure("create", "Creates a topic, or replaces all its options", replaces: true),
        Configure("update", "Changes the given options of a topic, and keeps the others", replaces: false),
        new Command("list", "Lists the topics") { Prefix }.Reading(
            (client, parsed, stop) => client.GetAsync($"/v1/topics?prefix={Uri.EscapeDataString(parsed.GetValue(Prefix) ?? "")}", stop),
            answer => PrintTable(answer.GetProperty("topics"), Fields)),
        new Command("show", "Shows a topic and its options") { Topic }.Reading(
            (client, parsed, stop) => client.ResponseOfAsync(cluster => cluster.Topics.GetAsync(parsed.NameOf(Topic), stop)),
            PrintTopic),
        SearchCommand.Create(),
        TopicFileCommands.Export(),
        TopicFileCommands.Import(),
        new Command("abort", "Aborts an open Kafka transaction in all its topics, and fences its producer") { Topic, Transaction }.Calling(
            (cluster, parsed) => cluster.Topics.AbortTransactionAsync(parsed.NameOf(Topic), parsed.GetRequiredValue(Transaction)),
            "aborted"),
        new Command("delete", "Deletes a topic with its events and groups") { Topic }
            .Calling((cluster, parsed) => cluster.Topics.DeleteAsync(parsed.NameOf(Topic)), "deleted"),
        new Command("batch", """Publishes to several topics, all or nothing. Standard input: {"batches": [{"topic", "events"}]}""")
            .Printing(PublishAsync),
        TopicSpaceCommands.Spread(),
    }.WithReasons("create", "update", "abort", "delete");

    private static void PrintTopic(JsonElement topic)
    {
        PrintFields(topic, [.. Fields, "delayed"]);
        if (topic.TryGetProperty("openTransactions", out var open))
        {
            Stdio.Out.WriteLine();
            Stdio.Out.WriteLine("open Kafka transactions:");
            PrintTable(open, "id", "firstOffset", "since", "timesOutAt");
        }
    }

    private static Command Configure(string name, string description, bool replaces)
    {
        var age = Text("--max-age", "Remove events older than this, like 7d");
        var bytes = Text("--max-bytes", "Remove the oldest events beyond this size, like 10GiB");
        var events = new Option<long?>("--max-events") { Description = "Remove the oldest events beyond this number" }.AtLeast(0);
        var consumed = new Option<bool?>("--remove-consumed") { Description = "Remove events once groups and read models have them" };
        var window = Text("--duplicate-window", "How long a message ID is remembered; default: 2m");
        var index = new Option<bool?>("--index-by-key") { Description = "Make each key's events a stream; excludes retention" };
        var compact = new Option<bool?>("--compact") { Description = "Keep only the last event of each key; the data null deletes a key" };
        var minLag = Text("--min-compaction-lag", "An event replaces its key's earlier ones no sooner than this");
        var maxLag = Text("--max-compaction-lag", "Compact sooner than after 30s");
        var tombstones = Text("--tombstone-retention", "How long compaction keeps an event that deletes its key; default: 1d");
        var command = new Command(name, description)
        {
            Topic, age, bytes, events, consumed, window, index, compact, minLag, maxLag, tombstones,
        };
        return replaces
            ? command.Calling((cluster, parsed) => cluster.Topics.ConfigureAsync(parsed.NameOf(Topic), SettingsOf(parsed)), PrintConfigured)
            : command.Calling((cluster, parsed) => cluster.Topics.UpdateAsync(parsed.NameOf(Topic), SettingsOf(parsed)), PrintUpdated);

        TopicSettings SettingsOf(ParseResult parsed) => new()
        {
            MaxAgeMs = parsed.Milliseconds(age),
            MaxBytes = parsed.Size(bytes),
            MaxEvents = parsed.GetValue(events),
            RemoveConsumed = parsed.GetValue(consumed),
            DuplicateWindowMs = parsed.Milliseconds(window),
            IndexByKey = parsed.GetValue(index),
            Compact = parsed.GetValue(compact),
            MinCompactionLagMs = parsed.Milliseconds(minLag),
            MaxCompactionLagMs = parsed.Milliseconds(maxLag),
            TombstoneRetentionMs = parsed.Milliseconds(tombstones),
        };
    }

    private static async Task<Printout> PublishAsync(ClusterCalls client, ParseResult parsed, CancellationToken cancellation)
    {
        var request = new ApiRequest(HttpMethod.Post, "/v1/events", await Stdio.ValueOfAsync("-", cancellation)) { BodyType = null };
        var answer = await client.SendAsync(request, Repetition.OnlyIfNotDone, cancellation);
        return new Printout(answer, () => PrintTable(answer.GetProperty("batches"), "firstOffset", "lastOffset"));
    }
}
