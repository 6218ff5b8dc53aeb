using System.CommandLine;
using System.Text.Json;
using ActorCluster.Audit;
using ActorCluster.Client.Wire;
using ActorCluster.Http;
using ActorCluster.Server.Cli.Arguments;
using ActorCluster.Server.Client;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Administration;

/// <summary><c>actorcluster audit</c>.</summary>
internal static class AuditCommand
{
    private static readonly string[] Columns = ["time", "user", "from", "action", "outcome", "target"];

    /// <summary>The options by their query parameters. <c>--user</c> is the login.</summary>
    private static readonly OrderedDictionary<string, Option<string>> Filters = new()
    {
        ["user"] = new("--by") { Description = "Only this user's records" },
        ["action"] = new("--action") { Description = "Such as topic.delete, or topic for all topic.* actions" },
        ["outcome"] = new Option<string>("--outcome") { Description = "Only this outcome" }
            .AcceptOnlyFromAmong([.. Formatting.Words.All<Core.Audit.AuditOutcome>()]),
        ["text"] = new("--text") { Description = "A part of the target, details, reasons, name or address" },
        ["since"] = new("--since") { Description = "A time, or a duration before now such as 2h" },
        ["until"] = new("--until") { Description = "A time, or a duration before now" },
    };

    private static readonly Option<int> Limit =
        new Option<int>("--limit") { Description = "The most records to show", DefaultValueFactory = _ => 100 }.Between(1, 1_000_000);

    public static Command Create()
    {
        var command = new Command("audit", "Searches a space's audit trail, the newest record first");
        foreach (var option in Filters.Values.Append<Option>(Limit))
        {
            command.Add(option);
        }

        return command.Reading(SearchAsync, Print);
    }

    private static async Task<JsonElement> SearchAsync(ClusterCalls client, ParseResult parsed, CancellationToken cancellation)
    {
        var filters = string.Concat(Filters.Select(each => $"&{each.Key}={Uri.EscapeDataString(parsed.GetValue(each.Value) ?? "")}"));
        var limit = parsed.GetValue(Limit);
        List<AuditEntry> records = [];
        string? next = "";
        while (next is not null && records.Count < limit)
        {
            var path = $"/v1/audit?limit={Math.Min(limit - records.Count, AuditApi.LargestPage)}&after={next}{filters}";
            var page = (await client.CallAsync(HttpMethod.Get, path, null, cancellation)).Deserialize<AuditReply>(HttpReplies.Json)!;
            records.AddRange(page.Records);
            next = page.Next;
        }

        return JsonSerializer.SerializeToElement(new AuditReply([.. records], next), HttpReplies.Json);
    }

    private static void Print(JsonElement json)
    {
        var reply = json.Deserialize<AuditReply>(HttpReplies.Json)!;
        Tables.Print(Columns, reply.Records, CellsOf, wrapsLast: true);
        if (reply.Next is not null)
        {
            Stdio.Error.WriteLine("there are older records: raise --limit, or give --until");
        }
    }

    private static string[] CellsOf(AuditEntry record) =>
    [
        $"{record.At:u}",
        string.IsNullOrEmpty(record.UserName) ? record.User : $"{record.UserName} ({record.User})",
        $"{record.Address} {record.Protocol}".Trim(),
        record.Action,
        record.Count > 1 ? $"{record.Outcome} {record.Count} times" : record.Outcome,
        (record.Target + Part(": ", record.Details) + Part(" \"", record.OperatorReason, "\"") + Part(" (", record.Reason, ")")).Trim(),
    ];

    /// <summary>The text is null if the node's release lacks its field.</summary>
    private static string Part(string before, string? text, string after = "") => string.IsNullOrEmpty(text) ? "" : before + text + after;
}
