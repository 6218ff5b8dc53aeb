using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Cli.Sagas;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster breaker list|isolate|reset</c>: at every node that the endpoints name.</summary>
internal static class BreakerCommand
{
    private static readonly string[] Fields = ["name", "state", "active", "succeeded", "failed", "slow", "refused", "openings", "reason"];
    private static readonly Argument<string> Name = new("name") { Description = "The breaker" };

    public static Command Create() => new("breaker", "Shows the circuit breakers of all nodes that --endpoints names, and moves them by hand")
    {
        OnNodes(new Command("list", "Shows the state of each breaker, its counts, and why it last opened"), _ => BreakersClient.Listing),
        OnNodes(new Command("isolate", "Refuses all calls, until the breaker is reset or the node's process ends") { Name },
            parsed => RequestOf(parsed, "isolate")),
        OnNodes(new Command("reset", "Closes a breaker that is open or isolated") { Name },
            parsed => RequestOf(parsed, "reset")),
    };

    private static Command OnNodes(Command command, Func<ParseResult, ApiRequest> request) =>
        command.Printing(async (client, parsed, cancellation) =>
        {
            var (nodes, failures) = await new BreakersClient(client).AskAllAsync(request(parsed), cancellation);
            return new Printout(JsonSerializer.SerializeToElement(new { nodes }), () => Print(nodes))
            {
                Errors = [.. failures.Select(failure => PlainText.OneLine(failure.Message))],
            };
        });

    private static void Print(JsonElement[] nodes)
    {
        var rows = from node in nodes
                   from breaker in node.GetProperty("breakers").EnumerateArray()
                   select Fields.Select(name => SagaPrinter.Text(breaker, name)).Prepend(SagaPrinter.Text(node, "node"));
        if (nodes.Length > 0)
        {
            Tables.Print(["node", "breaker", .. Fields[1..]], rows, cells => cells, wrapsLast: true);
        }

        if (nodes is [var first, ..] && Array.TrueForAll(nodes, node => Printout.UnchangedIn(node) is not null))
        {
            Printout.PrintUnchanged(first);
        }
    }

    private static ApiRequest RequestOf(ParseResult parsed, string verb) => parsed.GetValue(Name) is { } name and not ("" or "." or "..")
        ? BreakersClient.Change(name, verb)
        : throw new FormatException("name: an HTTP path cannot hold an empty name, . or ..");
}
