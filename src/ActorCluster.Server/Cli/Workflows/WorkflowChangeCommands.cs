using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Http;
using ActorCluster.Server.Cli.Arguments;
using ActorCluster.Server.Cli.Events;
using ActorCluster.Server.Client;
using ActorCluster.Server.Terminal;
using ActorCluster.Workflows.Routes;

namespace ActorCluster.Server.Cli.Workflows;

/// <summary>The subcommands of <c>actorcluster workflow</c> that change one instance, or all that a filter matches.</summary>
internal static class WorkflowChangeCommands
{
    private const int InstancesPerRequest = 500;

    private static readonly Argument<string?> IdOrFilter =
        EventOptions.OptionalArgument("id", "The instance. Leave it out to change all that the filters match");

    private static readonly Option<string?> Reason = new("--reason") { Description = "Why; it is kept in the history or the audit trail" };
    private static readonly Option<bool> Recursive = new("--recursive") { Description = "Its children too" };
    private static readonly Option<bool> All = new("--all") { Description = "Every instance, without a filter" };
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Lists what the filters match, and changes nothing" };
    private static readonly Option<int?> TaskId = new("--task") { Description = "One activity, by the number that 'show' prints" };
    private static readonly Option<string?> Activity = new("--activity") { Description = "All open activities with this name" };
    private static readonly Option<string?> Result =
        new("--result") { Description = "The activity's result, JSON; null if the workflow reads none" };

    public static IEnumerable<Command> Create() =>
    [
        One(new("suspend", "Suspends an instance") { Reason }, "is suspended"),
        One(new("resume", "Lets a suspended instance go on") { Reason }, "is resumed"),
        OneOrMany(new("cancel", "Ends an instance after its compensations") { Reason }, "is canceled", "canceled"),
        OneOrMany(new("terminate", "Ends an instance without compensation") { Reason, Recursive }, "is terminated", "terminated"),
        OneOrMany(new("rewind", "Repeats an instance's failed steps") { Reason }, "is rewound", "rewound"),
        OneOrMany(new("dismiss", "Ends the warning about a failed instance") { Reason }, "is dismissed", "dismissed"),
        OneOrMany(new("retry", "Starts a new attempt at an activity or at parked work") { TaskId, Reason },
            "gets a new attempt", "retried"),
        One(new("fail", "Fails an open activity, without a retry") { TaskId, Activity, Reason }, "goes on with the failure"),
        One(new("skip", "Completes an open activity, or gives up parked work") { TaskId, Activity, Result, Reason },
            "goes on without that work"),
        One(new("purge", "Deletes an instance that has ended") { Recursive }, "is purged"),
    ];

    private static Command One(Command command, string done)
    {
        command.Arguments.Add(WorkflowCommand.Id);
        return command.Printing((client, parsed, stop) => ChangeOneAsync(client, parsed, parsed.GetValue(WorkflowCommand.Id)!, done, stop));
    }

    private static Command OneOrMany(Command command, string done, string participle)
    {
        command.Arguments.Add(IdOrFilter);
        command.WithFilter().Options.Add(All);
        command.Options.Add(DryRun);
        return command.Printing((client, parsed, stop) =>
        {
            if (parsed.GetValue(IdOrFilter) is not { } id)
            {
                return ChangeManyAsync(client, parsed, participle, stop);
            }

            var isFiltered = WorkflowFilter.Given(parsed).Any(option => option != WorkflowFilter.Activity || command.Name != "retry");
            return isFiltered || parsed.GetValue(All) || parsed.GetValue(DryRun)
                ? throw new FormatException("filters, --all and --dry-run are for many instances: leave them out, or the ID")
                : ChangeOneAsync(client, parsed, id, done, stop);
        });
    }

    private static async Task<Printout> ChangeOneAsync(
        ClusterCalls client, ParseResult parsed, string id, string done, CancellationToken cancellation)
    {
        var name = parsed.CommandResult.Command.Name;
        var activity = parsed.GetValue(Activity) ?? parsed.GetValue(WorkflowFilter.Activity);
        if (activity is "")
        {
            throw new FormatException("--activity is empty");
        }

        var query = Parameter("task", parsed.GetValue(TaskId)?.ToString()) + Parameter("activity", activity) + QueryOf(parsed);
        var (method, verb) = name == "purge" ? (HttpMethod.Delete, "") : (HttpMethod.Post, $"/{name}");
        var body = JsonArguments.Parse(parsed.GetValue(Result), "the result")?.GetRawText();
        var reply = await client.CallAsync(method, $"{WorkflowCommand.PathOf(id)}{verb}?{query}", body, cancellation);
        var change = reply.TryGetProperty("outcome", out var outcome) ? $"{done}: {PlainText.OneLine($"{outcome}")}" : done;
        change = reply.TryGetProperty("delay", out var delay) ? $"{delay}" : change;
        return new Printout(reply, reply.GetProperty("changed").GetInt32() > 0 ? $"{id} {change}" : $"{id}: there was nothing to {name}");
    }

    /// <summary>Prints each page at once, so that a failure in the middle leaves a record of what was changed.</summary>
    private static async Task<Printout> ChangeManyAsync(
        ClusterCalls client, ParseResult parsed, string participle, CancellationToken cancellation)
    {
        if (parsed.GetValue(TaskId) is not null)
        {
            throw new FormatException("--task needs an instance's ID");
        }

        if (!parsed.GetValue(All) && !WorkflowFilter.Given(parsed).Any())
        {
            throw new FormatException("give an instance's ID, a filter such as --name, or --all");
        }

        var isDryRun = parsed.GetValue(DryRun);
        var path = $"/v1/workflow-changes/{parsed.CommandResult.Command.Name}?{WorkflowFilter.QueryOf(parsed)}{QueryOf(parsed)}"
            + $"all={parsed.GetValue(All)}&dryRun={isDryRun}&limit={InstancesPerRequest}";
        List<BulkItemReply> workflows = [];
        for (var after = ""; after is not null;)
        {
            var json = await client.CallAsync(HttpMethod.Post, $"{path}&after={Uri.EscapeDataString(after)}", null, cancellation);
            var page = json.Deserialize<BulkReply>(HttpReplies.Json)!;
            workflows.AddRange(page.Workflows);
            after = page.Next;
            foreach (var each in parsed.GetValue<string>("--output") == "json" ? [] : page.Workflows)
            {
                var done = $"{(isDryRun ? "would be" : "is")} {participle}{(each.Delay is null ? "" : $", but {each.Delay}")}";
                Stdio.Out.WriteLine(PlainText.OneLine($"{each.Id} {each.Obstacle ?? done}"));
            }
        }

        var changed = workflows.Count(each => each.IsChanged);
        var matched = PlainText.Count(workflows.Count, "matching instance", "matching instances");
        var summary = FormattableString.Invariant($"{(isDryRun ? "would be " : "")}{participle}: {changed:N0} of {matched}");
        return new Printout(new { workflows, changed, isDryRun }, summary);
    }

    private static string QueryOf(ParseResult parsed) =>
        Parameter("reason", parsed.GetValue(Reason)) + Parameter("recursive", parsed.GetValue(Recursive) ? "true" : null);

    private static string Parameter(string name, string? value) => value is null ? "" : $"{name}={Uri.EscapeDataString(value)}&";
}
