using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Wire;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster breaker list|isolate|reset</c>: at every node that the endpoints name.</summary>
internal static class BreakerCommand
{
    private static readonly string[] Figures = ["active", "succeeded", "failed", "slow", "refused", "openings"];
    private static readonly Option<string?> Endpoints = CommandRun.EndpointsOption();
    private static readonly Option<string> Output = CommandRun.OutputOption();
    private static readonly Argument<string> Name = new("name") { Description = "The breaker" };

    public static Command Create() => new("breaker", "Shows the circuit breakers of all nodes that --endpoints names, and moves them by hand")
    {
        OnNodes(new Command("list", "Shows the state of each breaker, its counts, and why it last opened"), _ => BreakersClient.Listing),
        OnNodes(new Command("isolate", "Refuses all calls, until the breaker is reset or the node's process ends") { Name },
            parsed => RequestOf(parsed, "isolate")),
        OnNodes(new Command("reset", "Closes a breaker that is open or isolated") { Name },
            parsed => RequestOf(parsed, "reset")),
    };

    private static Command OnNodes(Command command, Func<ParseResult, ApiRequest> request)
    {
        command.Options.Add(Output);
        command.OnCluster(Endpoints, async (client, parsed, cancellation) =>
        {
            var (nodes, failures) = await new BreakersClient(client).AskAllAsync(request(parsed), cancellation);
            if (parsed.GetValue(Output) == "json")
            {
                Stdio.Out.WriteLine(JsonSerializer.Serialize(new { nodes }));
            }
            else if (nodes.Length > 0)
            {
                Print(nodes);
            }

            Array.ForEach(failures, failure => Stdio.Error.WriteLine($"error: {PlainText.OneLine(failure.Message)}"));
            return failures.Length == 0 ? ExitCodes.Ok : ExitCodes.Failed;
        });
        return command;
    }

    private static void Print(JsonElement[] nodes)
    {
        var table = Tables.Of(["node", "breaker", "state", .. Figures, "reason"]);
        table.Columns[^1].NoWrap = false;
        foreach (var node in nodes)
        {
            foreach (var breaker in node.GetProperty("breakers").EnumerateArray())
            {
                table.AddTexts([Text(node, "node"), Text(breaker, "name"), Text(breaker, "state"), .. Figures.Select(name => Text(breaker, name)), Text(breaker, "reason")]);
            }
        }

        Tables.Print(table);
    }

    private static ApiRequest RequestOf(ParseResult parsed, string verb) => parsed.GetValue(Name) is { } name and not ("" or "." or "..")
        ? BreakersClient.Change(name, verb)
        : throw new FormatException("name: an HTTP path cannot hold an empty name, . or ..");

    private static string Text(JsonElement json, string name) => PlainText.OneLine(json.GetProperty(name).ToString());
}
