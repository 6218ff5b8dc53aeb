using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Client;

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
        OnNodes(new Command("list", "Shows the state of each breaker, its counts, and why it last opened"), HttpMethod.Get, _ => "/v1/breakers"),
        OnNodes(new Command("isolate", "Refuses all calls, until the breaker is reset or the node's process ends") { Name }, HttpMethod.Post, parsed => PathOf(parsed, "isolate")),
        OnNodes(new Command("reset", "Closes a breaker that is open or isolated") { Name }, HttpMethod.Post, parsed => PathOf(parsed, "reset")),
    };

    private static Command OnNodes(Command command, HttpMethod method, Func<ParseResult, string> path)
    {
        command.Options.Add(Output);
        command.OnCluster(Endpoints, async (client, parsed, cancellation) =>
        {
            var endpoints = KnownEndpoints.Resolve(parsed.GetValue(Endpoints));
            var route = path(parsed);
            var answers = await Task.WhenAll(
                endpoints.Select(endpoint => AskAsync(endpoint, client, method, route, cancellation)));
            JsonElement[] nodes = [.. answers.Select(answer => answer.Node).OfType<JsonElement>()];
            if (parsed.GetValue(Output) == "json")
            {
                Stdio.Out.WriteLine(JsonSerializer.Serialize(new { nodes }));
            }
            else if (nodes.Length > 0)
            {
                Print(nodes);
            }

            // A node that has made no call has nothing to reset. If none has, the name is wrong.
            var errors = answers.Where(answer => answer.IsFailure || nodes.Length == 0).Select(answer => answer.Error!).ToList();
            errors.ForEach(error => Stdio.Error.WriteLine($"error: {PlainText.OneLine(error)}"));
            return errors.Count == 0 ? ExitCodes.Ok : ExitCodes.Failed;
        });
        return command;
    }

    private static async Task<Answer> AskAsync(
        string endpoint, ClusterClient cluster, HttpMethod method, string path, CancellationToken cancellation)
    {
        using var node = new ClusterClient([endpoint], cluster.AnswersWithin, credentials: cluster.Credentials);
        try
        {
            return new Answer(await node.CallAsync(method, path, null, cancellation), null);
        }
        catch (GrpcException e)
        {
            return new Answer(null, e.Detail ?? e.Message) { IsFailure = e.Code != GrpcStatusCode.NotFound };
        }
        catch (HttpRequestException e)
        {
            return new Answer(null, e.Message) { IsFailure = true };
        }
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

    private static string PathOf(ParseResult parsed, string verb) => parsed.GetValue(Name) is { } name and not ("" or "." or "..")
        ? $"/v1/breakers/{Uri.EscapeDataString(name)}/{verb}"
        : throw new FormatException("name: an HTTP path cannot hold an empty name, . or ..");

    private static string Text(JsonElement json, string name) => PlainText.OneLine(json.GetProperty(name).ToString());

    private sealed record Answer(JsonElement? Node, string? Error)
    {
        public bool IsFailure { get; init; }
    }
}
