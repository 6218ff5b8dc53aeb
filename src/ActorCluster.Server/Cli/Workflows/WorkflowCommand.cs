using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Http;
using ActorCluster.Server.Cli.Arguments;
using ActorCluster.Server.Cli.Events;
using ActorCluster.Server.Client;
using ActorCluster.Server.Terminal;
using ActorCluster.Workflows.Routes;

namespace ActorCluster.Server.Cli.Workflows;

/// <summary><c>actorcluster workflow</c>: starts, signals and exports instances. <see cref="WorkflowViews"/> shows them.</summary>
internal static class WorkflowCommand
{
    internal static readonly Argument<string> Id = new("id") { Description = "The instance" };

    private static readonly Option<string?> Version = new("--workflow-version") { Description = "Its version. Default: the newest" };
    private static readonly Option<string[]> Tags = new("--tag") { Description = "A tag of the new instance: NAME=VALUE" };

    public static Command Create()
    {
        var command = new Command("workflow", "Starts workflows, shows their instances and workers, and changes them by hand");
        Command[] subcommands =
        [
            Start(), WorkflowViews.List(), WorkflowViews.Count(), WorkflowViews.Show(), WorkflowStepsCommand.Create(),
            WorkflowViews.History(), Export(), Signal(),
            StartOrSignal(), Restart(), .. WorkflowChangeCommands.Create(), WorkflowLimitCommand.Create(),
            WorkflowViews.Parked(), WorkflowViews.Workers(), WorkflowViews.Entities(), WorkflowViews.Entity(),
            WorkflowSubscriptionCommands.Subscribe(), WorkflowSubscriptionCommands.Unsubscribe(), WorkflowSubscriptionCommands.List(),
        ];
        Array.ForEach(subcommands, command.Subcommands.Add);
        return command;
    }

    internal static string PathOf(ParseResult parsed) => PathOf(parsed.GetValue(Id)!);

    internal static string PathOf(string id) => $"/v1/workflows/{ApiRequest.Escape("workflow", id)}";

    private static Command Start()
    {
        var name = new Argument<string>("name") { Description = "The workflow" };
        var input = new Argument<string?>("input") { Description = "The input, JSON", DefaultValueFactory = _ => null };
        var id = new Option<string?>("--id") { Description = "The instance's ID, which must not be taken" };
        var command = new Command("start", "Starts an instance and prints its ID") { name, input, id, Version, Tags };
        return command.Printing(async (client, parsed, stop) =>
        {
            var data = JsonArguments.Parse(parsed.GetValue(input), "the input");
            var body = new StartWorkflowBody(parsed.GetValue(name)!, parsed.GetValue(id), data, parsed.GetValue(Version), TagsOf(parsed));
            var reply = await client.CallAsync(HttpMethod.Post, "/v1/workflows", JsonSerializer.Serialize(body, HttpReplies.Json), stop);
            return new Printout(reply, reply.Text("id")!);
        });
    }

    private static Command Signal()
    {
        var name = new Argument<string>("name") { Description = "The event's name" };
        var data = new Argument<string?>("data") { Description = "The event's data, JSON", DefaultValueFactory = _ => null };
        return new Command("signal", "Raises an external event in an instance") { Id, name, data }.Printing(async (client, parsed, stop) =>
        {
            var path = $"{PathOf(parsed)}/signal?name={Uri.EscapeDataString(parsed.GetValue(name)!)}";
            var body = JsonArguments.Parse(parsed.GetValue(data), "the data")?.GetRawText();
            return new Printout(await client.CallAsync(HttpMethod.Post, path, body, stop), $"{parsed.GetValue(Id)} is signaled");
        });
    }

    private static Command StartOrSignal()
    {
        var workflow = new Argument<string>("workflow") { Description = "The workflow" };
        var name = new Argument<string>("event") { Description = "The event's name" };
        var data = EventOptions.OptionalArgument("data", "The event's data, JSON");
        var input = EventOptions.Text("--input", "The input of a new instance, JSON");
        var command = new Command("start-or-signal", "Raises an event, and first starts the instance unless it runs")
        {
            workflow, Id, name, data, input, Version, Tags,
        };
        return command.Printing(async (client, parsed, stop) =>
        {
            var body = new StartOrSignalBody(
                parsed.GetValue(workflow)!, parsed.GetValue(name)!, JsonArguments.Parse(parsed.GetValue(data), "the data"),
                JsonArguments.Parse(parsed.GetValue(input), "the input"), parsed.GetValue(Version), TagsOf(parsed));
            var json = JsonSerializer.Serialize(body, HttpReplies.Json);
            var reply = await client.CallAsync(HttpMethod.Post, $"{PathOf(parsed)}/start-or-signal", json, stop);
            var done = reply.GetProperty("isStarted").GetBoolean() ? "started and signaled" : "signaled";
            return new Printout(reply, $"{parsed.GetValue(Id)} is {done}");
        });
    }

    private static Command Restart()
    {
        var newId = new Option<bool>("--new-id") { Description = "Keeps the old instance and its history" };
        var command = new Command("restart", "Runs an ended instance again from its start, and prints its ID") { Id, newId };
        return command.Printing(async (client, parsed, stop) =>
        {
            var reply = await client.CallAsync(HttpMethod.Post, $"{PathOf(parsed)}/restart?newId={parsed.GetValue(newId)}", null, stop);
            return new Printout(reply, reply.Text("id")!);
        });
    }

    private static Dictionary<string, string>? TagsOf(ParseResult parsed)
    {
        Dictionary<string, string> tags = [];
        foreach (var tag in parsed.GetValue(Tags) ?? [])
        {
            if (tag.Split('=', 2) is not [not "" and var name, var value])
            {
                throw new FormatException("--tag must be like NAME=VALUE");
            }

            tags[name] = value;
        }

        return tags.Count > 0 ? tags : null;
    }

    private static Command Export()
    {
        var id = EventOptions.OptionalArgument("id", "One instance, instead of filters");
        var limit = new Option<int>("--limit") { Description = "At most this many, newest first. Default: all" }.Between(1, int.MaxValue);
        var command = new Command("export", "Prints histories for a replay in a unit test, one on each line") { id, limit }.WithFilter();
        return command.OnCluster(async (client, parsed, cancellation) =>
        {
            if (parsed.GetValue(id) is { } one)
            {
                if (WorkflowFilter.Given(parsed).Any())
                {
                    throw new FormatException("give an instance's ID or filters, not both");
                }

                Stdio.Out.WriteLine(await HistoryExport.ReadAsync(client, one, cancellation));
                return ExitCodes.Ok;
            }

            var histories = HistoryExport.ListAsync(client, WorkflowFilter.QueryOf(parsed), cancellation);
            var count = 0;
            await foreach (var line in parsed.GetValue(limit) is > 0 and var most ? histories.Take(most) : histories)
            {
                Stdio.Out.WriteLine(line);
                count++;
            }

            Stdio.Error.WriteLine($"{PlainText.Count(count, "history", "histories")} exported");
            return ExitCodes.Ok;
        });
    }
}
