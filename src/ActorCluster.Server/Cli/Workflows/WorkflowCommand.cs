using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Http;
using ActorCluster.Http.Workflows;
using ActorCluster.Server.Client;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster workflow</c>: starts instances and changes them. <see cref="WorkflowViews"/> shows them.</summary>
internal static class WorkflowCommand
{
    internal static readonly Argument<string> Id = new("id") { Description = "The instance" };

    private static readonly Option<string?> Reason = new("--reason") { Description = "Why; it is kept in the history" };
    private static readonly Option<bool> Recursive = new("--recursive") { Description = "Its children too" };

    public static Command Create() => new("workflow", "Starts workflows, shows their instances and workers, and changes them by hand")
    {
        Start(), WorkflowViews.List(), WorkflowViews.Show(), WorkflowViews.History(), Signal(),
        Change(new("suspend", "Holds an instance") { Id, Reason }, "is suspended"),
        Change(new("resume", "Lets a suspended instance go on") { Id, Reason }, "is resumed"),
        Change(new("terminate", "Ends an instance without compensation") { Id, Reason, Recursive }, "is terminated"),
        Change(new("rewind", "Repeats what made an instance fail") { Id, Reason }, "is rewound"),
        Change(new("retry", "Hands the parked work of an instance or entity out again") { Id }, "has its parked work handed out again"),
        Change(new("skip", "Gives up the parked work of an instance or entity") { Id }, "goes on without its parked work"),
        Change(new("purge", "Deletes an instance that has ended") { Id, Recursive }, "is purged"),
        WorkflowViews.Parked(), WorkflowViews.Workers(),
        WorkflowSubscriptionCommands.Subscribe(), WorkflowSubscriptionCommands.Unsubscribe(), WorkflowSubscriptionCommands.List(),
    };

    internal static string PathOf(ParseResult parsed) => $"/v1/workflows/{ApiRequest.Escape("workflow", parsed.GetValue(Id)!)}";

    private static Command Start()
    {
        var name = new Argument<string>("name") { Description = "The workflow" };
        var input = new Argument<string?>("input") { Description = "The input, JSON", DefaultValueFactory = _ => null };
        var id = new Option<string?>("--id") { Description = "The instance's ID, which must not be taken" };
        var version = new Option<string?>("--workflow-version") { Description = "The workflow's version" };
        var command = new Command("start", "Starts an instance and prints its ID") { name, input, id, version };
        return command.Printing(async (client, parsed, stop) =>
        {
            var data = JsonArguments.Parse(parsed.GetValue(input), "the input");
            var body = new StartWorkflowBody(parsed.GetValue(name)!, parsed.GetValue(id), data, parsed.GetValue(version));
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

    private static Command Change(Command command, string done) => command.Printing(async (client, parsed, cancellation) =>
    {
        var query = (parsed.GetValue(Reason) is { } reason ? $"reason={Uri.EscapeDataString(reason)}&" : "")
            + (parsed.GetValue(Recursive) ? "recursive=true" : "");
        var (method, verb) = command.Name == "purge" ? (HttpMethod.Delete, "") : (HttpMethod.Post, $"/{command.Name}");
        var reply = await client.CallAsync(method, $"{PathOf(parsed)}{verb}?{query}", null, cancellation);
        var (id, isChanged) = (parsed.GetValue(Id), reply.GetProperty("changed").GetInt32() > 0);
        return new Printout(reply, isChanged ? $"{id} {done}" : $"{id}: there was nothing to {command.Name}");
    });
}
