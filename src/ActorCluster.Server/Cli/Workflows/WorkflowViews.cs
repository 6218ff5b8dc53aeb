using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Workflows;
using ActorCluster.Http;
using ActorCluster.Sagas;
using ActorCluster.Server.Terminal;
using ActorCluster.Workflows.Routes;

namespace ActorCluster.Server.Cli.Workflows;

/// <summary>The subcommands of <c>actorcluster workflow</c> that only read.</summary>
internal static class WorkflowViews
{
    private const int MaxPayloadShown = 200;
    private const int MaxWaitShown = 400;
    private const int MaxParkedShown = 1000;

    private static readonly Option<int> Limit =
        new Option<int>("--limit") { Description = "At most so many", DefaultValueFactory = _ => 100 }.Between(1, int.MaxValue);

    public static Command List() => new Command("list", "Lists instances and what they wait for, the newest first") { Limit }
        .WithFilter().Printing(async (client, parsed, cancellation) =>
        {
            var path = $"/v1/workflows?{WorkflowFilter.QueryOf(parsed)}";
            var workflows = await client.ListAsync(path, "workflows", cancellation).Take(parsed.GetValue(Limit)).ToListAsync(cancellation);
            return new Printout(new { workflows }, () => PrintTable<WorkflowReply>(
                workflows,
                ["id", "workflow", "status", "created", "updated", "problem", "waits for"],
                each =>
                [
                    each.Id, each.Name, StatusOf(each), $"{each.CreatedAt:u}", $"{each.UpdatedAt:u}", Short(ProblemOf(each)),
                    each.Waits is [var first, ..] ? Line(first, MaxWaitShown) + (each.WaitCount > 1 ? $", {More(each, 1)}" : "") : "",
                ]));
        });

    public static Command Count() => new Command("count", "Counts the instances that the filters match")
        .WithFilter().Printing(async (client, parsed, cancellation) =>
        {
            var byStatus = await WorkflowCounting.ByStatusAsync(client, WorkflowFilter.QueryOf(parsed), cancellation);
            var count = byStatus.Values.Sum();
            return new Printout(new { count, byStatus }, $"{count}");
        });

    public static Command Show() => new Command("show", "Shows an instance with what it waits for") { WorkflowCommand.Id }.Printing(
        async (client, parsed, cancellation) =>
        {
            var json = await client.GetAsync(WorkflowCommand.PathOf(parsed), cancellation);
            var found = json.Deserialize<WorkflowReply>(HttpReplies.Json)!;
            var waits = found.Waits;
            return new Printout(json, () => Fields.Print(
            [
                ("id", found.Id), ("workflow", found.Name), ("version", found.Version), ("task hub", found.TaskHub),
                ("status", StatusOf(found)), ("problem", ProblemOf(found)), .. FieldsOf(waits), ("", More(found, waits.Count)),
                .. (found.AfterCancel ?? []).Select((step, place) => (place == 0 ? "canceled" : "", (string?)step)),
                .. (found.DroppedSignals ?? []).Select(signal => ("dropped", (string?)$"the signal {signal}")),
                ("custom", found.CustomStatus), ("parent", found.Parent),
                ("tags", found.Tags is { } tags ? string.Join(", ", tags.Select(tag => $"{tag.Key}={tag.Value}")) : null),
                ("created", $"{found.CreatedAt:u}"), ("updated", $"{found.UpdatedAt:u}"),
                ("history", PlainText.Count(found.HistoryEvents, "event", "events")), ("input", found.Input), ("output", found.Output),
            ]));
        });

    public static Command Entities()
    {
        var prefix = new Option<string?>("--prefix") { Description = "Only those whose ID begins with this, such as @account@" };
        var locked = new Option<bool>("--locked") { Description = "Only those that an instance has locked" };
        var command = new Command("entities", "Lists entities by ID, with their locks") { prefix, locked, Limit };
        return command.Printing(async (client, parsed, cancellation) =>
        {
            var path = $"/v1/entities?prefix={Uri.EscapeDataString(parsed.GetValue(prefix) ?? "")}&locked={parsed.GetValue(locked)}";
            var entities = await client.ListAsync(path, "entities", cancellation).Take(parsed.GetValue(Limit)).ToListAsync(cancellation);
            return new Printout(new { entities }, () => PrintTable<EntityReply>(
                entities,
                ["id", "updated", "messages", "locked by", "waits for"],
                each =>
                [
                    each.Id, $"{each.UpdatedAt:u}", $"{each.Backlog}", each.LockedBy ?? "",
                    each.Waits is [var first, ..] ? Line(first, MaxWaitShown) : "",
                ]));
        });
    }

    public static Command Entity()
    {
        var id = new Argument<string>("id") { Description = "The entity, as @name@key" };
        return new Command("entity", "Shows an entity with its state and lock") { id }.Printing(async (client, parsed, cancellation) =>
        {
            var path = $"/v1/entities/{ApiRequest.Escape("entity", parsed.GetValue(id)!)}";
            var json = await client.GetAsync(path, cancellation);
            var found = json.Deserialize<EntityReply>(HttpReplies.Json)!;
            return new Printout(json, () => Fields.Print(
            [
                ("id", found.Id), ("updated", $"{found.UpdatedAt:u}"), ("messages", $"{found.Backlog}"),
                ("locked by", found.LockedBy ?? (found.IsLocked ? "another instance" : null)), .. FieldsOf(found.Waits),
                ("dropped", found.DroppedSignal is { } signal ? $"the signal {signal}" : null), ("state", found.State),
            ]));
        });
    }

    public static Command History() => new Command("history", "Lists the raw events of an instance") { WorkflowCommand.Id }.Printing(
        async (client, parsed, cancellation) =>
        {
            var path = $"{WorkflowCommand.PathOf(parsed)}/history?";
            var events = await client.ListAsync(path, "events", cancellation).ToListAsync(cancellation);
            return new Printout(new { events }, () => PrintTable<HistoryEventReply>(
                events.Where(each => each.GetProperty("kind").GetString() != "turnStarted"),
                ["time", "event", "task", "name", "data"],
                each =>
                [
                    $"{each.At:u}", each.IsSkipped ? $"{each.Kind} (skipped)" : each.Kind, $"{each.TaskId}", SubjectOf(each),
                    Short(each.Failure is { } failure ? $"{failure.Type}: {failure.Message}" : each.Data ?? $"{each.DueAt:u}"),
                ]));

            static string SubjectOf(HistoryEventReply each) => each switch
            {
                { LockSet: { } entities } => string.Join(", ", entities),
                { Name: { } operation, Target: ['@', ..] entity } => $"{operation} of {entity}",
                _ => each.Name ?? each.Target ?? "",
            };
        });

    public static Command Parked() => new Command("parked", "Lists the parked work, which needs an operator").Printing(
        async (client, _, cancellation) => Printout.Of(
            await client.GetAsync($"/v1/parked-work?limit={MaxParkedShown}", cancellation),
            json => PrintTable<ParkedItemReply>(
                json.GetProperty("items").EnumerateArray(),
                ["id", "kind", "name", "reason"],
                each => [each.Id, each.Kind, NameOfWork(each.Name), each.Reason])));

    public static Command Workers() => new Command("workers", "Lists the connected workers, with the work that each holds").Printing(
        async (client, _, cancellation) => Printout.Of(await client.GetAsync("/v1/workers", cancellation), json =>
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
            foreach (var queue in json.Deserialize<WorkersReply>(HttpReplies.Json)!.Queues)
            {
                var problem = queue.IsUnserved ? "no worker accepts" : "no worker has room for";
                var age = queue.Since is null ? "" : $", queued since {queue.Since:u}";
                Stdio.Out.WriteLine(PlainText.OneLine($"{problem} the {queue.Work}{age}"));
            }
        }));

    private static string NameOfWork(string name) => name switch
    {
        WorkflowNames.Stuck => "ask an operator",
        WorkflowNames.Commit => "commit",
        _ => name,
    };

    private static string StatusOf(WorkflowReply workflow) => workflow.IsCanceling ? $"{workflow.Status}, canceled" : workflow.Status;

    private static string ProblemOf(WorkflowReply workflow) =>
        workflow.Failure is { } failure ? $"{failure.Type}: {failure.Message}"
        : workflow.Parked > 0 ? $"{PlainText.Count(workflow.Parked, "item is", "items are")} parked"
        : workflow.Waits is [{ Problem: { } problem }, ..] ? problem
        : "";

    private static IEnumerable<(string, string?)> FieldsOf(IEnumerable<WaitReply> waits) => waits.Select((wait, place) =>
        (place == 0 ? "waits for" : "", (string?)$"{(wait.TaskId is { } task ? $"task {task}: " : "")}{Line(wait, int.MaxValue)}"));

    private static string Line(WaitReply wait, int maxLength) => SagaText.Short(wait.Text, maxLength)
        + (wait.Until is { } until ? $" (until {until:u})" : wait.Since is { } since ? $" (since {since:u})" : "");

    private static string? More(WorkflowReply workflow, int shown) =>
        workflow.WaitCount > shown ? $"and {workflow.WaitCount - shown} more" : null;

    private static string Short(string text) => SagaText.Short(text, MaxPayloadShown);

    private static void PrintTable<T>(IEnumerable<JsonElement> items, string[] columns, Func<T, string[]> cellsOf) =>
        Tables.Print(columns, items, item => cellsOf(item.Deserialize<T>(HttpReplies.Json)!).Select(PlainText.OneLine), wrapsLast: true);
}
