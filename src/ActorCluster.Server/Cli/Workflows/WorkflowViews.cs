using System.CommandLine;
using System.Text.Json;
using ActorCluster.Http;
using ActorCluster.Http.Workflows;
using ActorCluster.Server.Client;

namespace ActorCluster.Server.Cli;

/// <summary>The subcommands of <c>actorcluster workflow</c> that only read.</summary>
internal static class WorkflowViews
{
    private const int MaxPayloadShown = 200;
    private const int MaxParkedShown = 1000;

    public static Command List()
    {
        Option<string?>[] filters =
        [
            new("--status") { Description = "Only those: pending, running, suspended, completed, failed or terminated" },
            new("--name") { Description = "Only those of this workflow" },
            new("--prefix") { Description = "Only those whose ID begins with this, ordered by ID" },
        ];
        var limit = new Option<int>("--limit") { Description = "At most so many", DefaultValueFactory = _ => 100 }.Between(1, int.MaxValue);
        var command = new Command("list", "Lists instances, the newest first") { filters[0], filters[1], filters[2], limit };
        return command.Printing(async (client, parsed, cancellation) =>
        {
            var query = string.Join('&', filters.Select(each => $"{each.Name[2..]}={Uri.EscapeDataString(parsed.GetValue(each) ?? "")}"));
            var workflows = await client.TakeAsync($"/v1/workflows?{query}", "workflows", parsed.GetValue(limit), cancellation);
            return new Printout(new { workflows }, () => PrintTable<WorkflowReply>(
                workflows,
                ["id", "workflow", "status", "created", "updated", "problem"],
                each => [each.Id, each.Name, each.Status, $"{each.CreatedAt:u}", $"{each.UpdatedAt:u}", Short(ProblemOf(each))]));
        });
    }

    public static Command Show() => new Command("show", "Shows an instance with its input and output") { WorkflowCommand.Id }.Printing(
        async (client, parsed, cancellation) =>
        {
            var json = await client.CallAsync(HttpMethod.Get, WorkflowCommand.PathOf(parsed), null, cancellation);
            var found = json.Deserialize<WorkflowReply>(HttpReplies.Json)!;
            return new Printout(json, () => Fields.Print(
                ("id", found.Id), ("workflow", found.Name), ("version", found.Version), ("status", found.Status),
                ("problem", ProblemOf(found)), ("custom", found.CustomStatus), ("parent", found.Parent),
                ("created", $"{found.CreatedAt:u}"), ("updated", $"{found.UpdatedAt:u}"),
                ("history", PlainText.Count(found.HistoryEvents, "event", "events")), ("input", found.Input), ("output", found.Output)));
        });

    public static Command History() => new Command("history", "Lists what an instance has done") { WorkflowCommand.Id }.Printing(
        async (client, parsed, cancellation) =>
        {
            var events = await client.TakeAsync($"{WorkflowCommand.PathOf(parsed)}/history?", "events", int.MaxValue, cancellation);
            return new Printout(new { events }, () => PrintTable<HistoryEventReply>(
                events.Where(each => each.GetProperty("kind").GetString() != "turnStarted"),
                ["time", "event", "task", "name", "data"],
                each =>
                [
                    $"{each.At:u}", each.Kind, $"{each.TaskId}", each.Name ?? each.Target ?? "",
                    Short(each.Failure is { } failure ? $"{failure.Type}: {failure.Message}" : each.Data ?? $"{each.DueAt:u}"),
                ]));
        });

    public static Command Parked() => new Command("parked", "Lists the work that keeps losing its workers").Printing(
        async (client, _, cancellation) => Printout.Of(
            await client.CallAsync(HttpMethod.Get, $"/v1/parked-work?limit={MaxParkedShown}", null, cancellation),
            json => PrintTable<ParkedItemReply>(
                json.GetProperty("items").EnumerateArray(),
                ["id", "kind", "name", "reason"],
                each => [each.Id, each.Kind, each.Name, each.Reason])));

    public static Command Workers() => new Command("workers", "Lists the connected workers, with the work that each holds").Printing(
        async (client, _, cancellation) => Printout.Of(await client.CallAsync(HttpMethod.Get, "/v1/workers", null, cancellation), json =>
        {
            PrintTable<WorkerReply>(
                json.GetProperty("workers").EnumerateArray(),
                ["address", "node", "user", "connected", "turns", "activities", "entities", "accepts"],
                each =>
                [
                    each.Address, each.Node, each.User ?? "", $"{each.ConnectedAt:u}", $"{each.Turns}/{each.MaxTurns}",
                    $"{each.Activities}/{each.MaxActivities}", $"{each.Entities}/{each.MaxEntities}",
                    each.Accepts.Count == 0 ? "all" : Short(string.Join(", ", each.Accepts)),
                ]);
            Stdio.Out.WriteLine($"{PlainText.Count(json.GetProperty("queued").GetInt64(), "item waits", "items wait")} for a worker");
            foreach (var (kind, name, version) in json.GetProperty("unserved").Deserialize<UnservedWork[]>(HttpReplies.Json)!)
            {
                var what = $"{(kind == "turn" ? "workflow" : kind)} '{name}'{(version is null ? "" : $" in version '{version}'")}";
                Stdio.Out.WriteLine(PlainText.OneLine($"no worker accepts the {what}"));
            }
        }));

    private static string ProblemOf(WorkflowReply workflow) =>
        workflow.Failure is { } failure ? $"{failure.Type}: {failure.Message}"
        : workflow.Parked > 0 ? $"{PlainText.Count(workflow.Parked, "item is", "items are")} parked"
        : "";

    private static string Short(string text) => Sagas.SagaText.Short(text, MaxPayloadShown);

    private static void PrintTable<T>(IEnumerable<JsonElement> items, string[] columns, Func<T, string[]> cellsOf)
    {
        var table = Tables.Of(columns);
        table.Columns[^1].NoWrap = false;
        foreach (var item in items)
        {
            table.AddTexts(cellsOf(item.Deserialize<T>(HttpReplies.Json)!).Select(PlainText.OneLine));
        }

        Tables.Print(table);
    }
}
