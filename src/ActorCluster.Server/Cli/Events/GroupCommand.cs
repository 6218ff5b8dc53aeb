using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Http;
using ActorCluster.Server.Client;
using ActorCluster.Server.Terminal;
using ActorCluster.Timelines;
using static ActorCluster.Server.Cli.Events.EventAnswers;
using static ActorCluster.Server.Cli.Events.EventOptions;

namespace ActorCluster.Server.Cli.Events;

/// <summary><c>actorcluster group create|update|list|show|seek|pause|resume|dead-letters|redrive|delete</c>.</summary>
internal static class GroupCommand
{
    private const string SecretVariable = "ACTORCLUSTER_WEBHOOK_SECRET";

    private static readonly string[] Fields = ["group", "position", "lag", "deadLetters", "missed"];
    private static readonly Argument<string> Group = new("group") { Description = "The consumer group" };
    private static readonly Argument<string> To = new("to") { Description = $"The next event: {Starts}" };
    private static readonly Argument<string?> AnyTopic = OptionalArgument("topic", "Default: all");
    private static readonly Option<string?> KeyPrefix = Text("--key-prefix", "Filter: events whose keys begin with this");
    private static readonly Option<bool> NoFilter = new("--no-filter") { Description = "Remove the filter" };
    private static readonly Option<string[]> Types =
        new("--type") { Description = "Filter: events of this type; * is a wildcard; repeatable" };
    private static readonly Option<string[]> Where =
        new("--where") { Description = "Filter: a condition like '$.total >= 100'; repeatable" };

    public static Command Create() => new Command("group", "Shows and moves consumer groups, and sets how they treat failures")
    {
        Configure("create", "Creates a group, or replaces all its options", replaces: true),
        Configure("update", "Changes the given options of a group, and keeps the others", replaces: false),
        new Command("list", "Lists groups with their lag") { AnyTopic }.Reading(ListAsync, PrintList),
        new Command("show", "Shows a group, its options and its members") { Topic, Group }.Reading(ShowAsync, Print),
        new Command("seek", "Moves a group, forwards or back") { Topic, Group, To }.Calling(
            (cluster, parsed) => cluster.Topics.SeekAsync(parsed.NameOf(Topic), parsed.NameOf(Group), Start(To.Name, parsed.GetValue(To))),
            answer => Stdio.Out.WriteLine($"the next offset is {answer.GetProperty("position").GetInt64() + 1}")),
        new Command("pause", "Stops a group's deliveries") { Topic, Group }
            .Calling((cluster, parsed) => cluster.Topics.PauseGroupAsync(parsed.NameOf(Topic), parsed.NameOf(Group)), "paused"),
        new Command("resume", "Resumes a group's deliveries") { Topic, Group }
            .Calling((cluster, parsed) => cluster.Topics.ResumeGroupAsync(parsed.NameOf(Topic), parsed.NameOf(Group)), "resumed"),
        new Command("dismiss", "Resets a group's count of missed events, and so ends their warning") { Topic, Group }
            .Calling((cluster, parsed) => cluster.Topics.DismissMissedAsync(parsed.NameOf(Topic), parsed.NameOf(Group)), "dismissed"),
        new Command("dead-letters", "Lists a group's open dead letters") { Topic, Group }.Printing(ListDeadLettersAsync),
        Redrive(),
        new Command("delete", "Deletes a group") { Topic, Group }
            .Calling((cluster, parsed) => cluster.Topics.DeleteGroupAsync(parsed.NameOf(Topic), parsed.NameOf(Group)), "deleted"),
    }.WithReasons("create", "update", "seek", "pause", "resume", "redrive", "delete");

    private static Command Configure(string name, string description, bool replaces)
    {
        var from = Text("--from", $"Where a new group begins: {Starts}; default: first");
        var hold = Text("--redeliver-after", "How long a member may hold an event; default: the node's setting, or 30s for a webhook");
        var session = Text("--session-timeout", "A silent member loses its keys after this time; default: 10s");
        var attempts = new Option<long?>("--max-attempts") { Description = "Attempts before a dead letter; 0: never; default: 10" };
        var backoff = Text("--backoff", "The pause after an event's first failure, which then doubles; default: 1s");
        var longest = Text("--max-backoff", "The longest such pause; default: 1m, or --backoff if that is longer");
        var dead = Text("--dead-letter-topic", "Default: TOPIC.GROUP.dead");
        var block = new Option<bool?>("--block-key") { Description = "Later events of a dead letter's key wait for it" };
        var url = Text("--webhook", "Push the events to this URL");
        var secret = Text("--secret", $"Signs the requests: a string, or {{secrets.NAME}} of the nodes; default: ${SecretVariable}");
        var cloud = new Option<bool>("--cloud-events") { Description = "Push structured CloudEvents" };
        var command = new Command(name, description)
        {
            Topic, Group, from, hold, session, attempts.AtLeast(0), backoff, longest, dead, block, url, secret, cloud,
            Types, KeyPrefix, Where, NoFilter,
        };
        return command.Calling(ConfigureAsync, replaces ? PrintConfigured : PrintUpdated);

        Task ConfigureAsync(ActorClusterClient cluster, ParseResult parsed)
        {
            var (topic, group) = (parsed.NameOf(Topic), parsed.NameOf(Group));
            var start = Start(from.Name, parsed.GetValue(from));
            var settings = new GroupSettings
            {
                RedeliverAfterMs = parsed.Milliseconds(hold),
                SessionTimeoutMs = parsed.Milliseconds(session),
                MaxAttempts = parsed.GetValue(attempts),
                BackoffMs = parsed.Milliseconds(backoff),
                MaxBackoffMs = parsed.Milliseconds(longest),
                DeadLetterTopic = parsed.GetValue(dead),
                BlockKey = parsed.GetValue(block),
                Webhook = WebhookOf(parsed.GetValue(url), parsed.GetValue(secret), parsed.GetValue(cloud)),
                Filter = FilterOf(parsed),
            };
            return replaces
                ? cluster.Topics.ConfigureGroupAsync(topic, group, settings, start)
                : cluster.Topics.UpdateGroupAsync(topic, group, settings, start);
        }
    }

    /// <summary>Together the options replace the whole filter. Null if none of them is given.</summary>
    private static TopicFilter? FilterOf(ParseResult parsed)
    {
        var (types, where) = (parsed.GetValue(Types), parsed.GetValue(Where));
        var filter = new TopicFilter { Types = types, KeyPrefix = parsed.GetValue(KeyPrefix), Where = where };
        var isGiven = filter is { Types.Count: > 0 } or { KeyPrefix: not null } or { Where.Count: > 0 };
        return isGiven && parsed.GetValue(NoFilter)
            ? throw new FormatException("--no-filter cannot be combined with --type, --key-prefix or --where")
            : isGiven || parsed.GetValue(NoFilter) ? filter : null;
    }

    private static WebhookSettings? WebhookOf(string? url, string? secret, bool cloudEvents)
    {
        if (url is null)
        {
            return secret is null && !cloudEvents ? null : throw new FormatException("--secret and --cloud-events need --webhook");
        }

        return (secret ?? Environment.GetEnvironmentVariable(SecretVariable))?.Trim('\uFEFF', '\r', '\n') is { } key
            ? new WebhookSettings(url, key, cloudEvents)
            : throw new FormatException($"--webhook: requests are signed; give --secret or ${SecretVariable}");
    }

    private static Command Redrive()
    {
        var offsets = new Option<long[]>("--offset") { Description = "Only this event, by its offset in the group's topic; repeatable" };
        var discard = new Option<bool>("--discard") { Description = "Discard them instead, which unblocks their keys" };
        return new Command("redrive", "Hands dead letters out again; prints how many") { Topic, Group, offsets, discard }.Calling(
            (cluster, parsed) => cluster.Topics.RedriveAsync(
                parsed.NameOf(Topic), parsed.NameOf(Group), parsed.GetValue(offsets) is [_, ..] few ? few : null, parsed.GetValue(discard)),
            PrintRedriven);
    }

    private static async Task<Printout> ListDeadLettersAsync(ClusterCalls client, ParseResult parsed, CancellationToken cancellation)
    {
        var path = $"{TopicsClient.PathOf(parsed.NameOf(Topic))}/groups/{parsed.NameOf(Group)}/dead-letters?";
        var deadLetters = await client.ListAsync(path, "deadLetters", cancellation).ToListAsync(cancellation);
        return new(new { deadLetters }, () => Tables.Print(
            ["offset", "time", "type", "key", "holds its key", "reason"],
            deadLetters.Select(each => each.Deserialize<DeadLetterReply>(HttpReplies.Json)!),
            each => new[] { $"{each.Offset}", $"{each.At:u}", each.Type, each.Key, each.HoldsKey ? "yes" : "no", each.Reason }
                .Select(cell => PlainText.OneLine(cell ?? "")),
            wrapsLast: true));
    }

    private static void PrintRedriven(JsonElement answer)
    {
        Stdio.Out.WriteLine(answer.GetProperty("count"));
        if (answer.TryGetProperty("gone", out var gone))
        {
            Stdio.Error.WriteLine($"warning: {gone} more could not be redriven: neither the topic nor the dead-letter topic has them");
        }
    }

    private static async Task<JsonElement> ListAsync(ClusterCalls client, ParseResult parsed, CancellationToken cancellation)
    {
        var one = parsed.GetValue(AnyTopic);
        var all = one is null ? await client.ResponseOfAsync(cluster => cluster.Topics.ListAsync(cancellation)) : default(JsonElement?);
        var topics = all?.GetProperty("topics").EnumerateArray().Where(topic => topic.GetProperty("groups").GetArrayLength() > 0)
            .Select(topic => topic.GetProperty("topic").GetString()!);

        // The first read is the oldest, so its proof holds for the whole list.
        var first = all;
        List<JsonObject> groups = [];
        foreach (var topic in topics ?? [one!])
        {
            var answer = await client.ResponseOfAsync(
                cluster => cluster.Topics.ListGroupsAsync(ApiCalls.Checked("topic", topic), cancellation));
            first ??= answer;
            foreach (var group in answer.GetProperty("groups").EnumerateArray())
            {
                groups.Add(JsonObject.Create(group)!);
                groups[^1].Insert(0, "topic", topic);
            }
        }

        return JsonSerializer.SerializeToElement(new { groups, proof = JsonObject.Create(first!.Value)!["proof"] });
    }

    private static async Task<JsonElement> ShowAsync(ClusterCalls client, ParseResult parsed, CancellationToken cancellation)
    {
        var group = await client.ResponseOfAsync(
            cluster => cluster.Topics.GetGroupAsync(parsed.NameOf(Topic), parsed.NameOf(Group), cancellation));
        return group.GetProperty("exists").GetBoolean()
            ? group
            : throw new ActorClusterException(
                ErrorCodes.NotFound, $"topic '{parsed.GetValue(Topic)}' has no group '{parsed.GetValue(Group)}'");
    }

    private static void PrintList(JsonElement answer)
    {
        PrintTable(answer.GetProperty("groups"), ["topic", .. Fields, "members"]);
        foreach (var group in answer.GetProperty("groups").EnumerateArray())
        {
            var warning = $"warning: group '{group.GetProperty("group")}' of topic '{group.GetProperty("topic")}'";
            if (group.TryGetProperty("paused", out _))
            {
                Stdio.Error.WriteLine($"{warning} is paused");
            }

            if (group.TryGetProperty("filterProblem", out var problem))
            {
                Stdio.Error.WriteLine(PlainText.OneLine($"{warning} skips events: {problem}"));
            }

            if (group.TryGetProperty("failing", out var failing))
            {
                var offset = failing.GetProperty("offset");
                Stdio.Error.WriteLine(PlainText.OneLine($"{warning} has failed at offset {offset}: see 'group show'"));
            }
        }
    }

    private static void Print(JsonElement group)
    {
        PrintFields(group, [.. Fields, "blockedKeys", "waiting", "expired", "paused", "kafka", "filterProblem"]);
        if (group.TryGetProperty("failing", out var failing))
        {
            Stdio.Out.WriteLine("\nThe next event has failed:");
            PrintTable(JsonSerializer.SerializeToElement(new[] { failing }), "offset", "failures", "retryAt", "reason");
        }

        if (group.GetProperty("members").GetArrayLength() > 0)
        {
            PrintTable(group.GetProperty("members"), "member", "generation", "held");
        }
    }
}
