using System.CommandLine;
using System.Text.Json;
using ActorCluster.Server.Client;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster saga retry|skip|cancel|signal|mend|delete</c>: what a person does to a saga.</summary>
internal static class SagaMoves
{
    private static readonly Argument<string> s_id = new("id") { Description = "The saga" };

    public static Command Retry()
    {
        var undone = new Option<string?>("--undone")
        {
            Description = "Go on without this step's compensation, because you have undone the step by hand",
        };
        return Of("retry", "Resumes a stuck saga, or makes the next attempt now", [s_id, undone], parsed =>
            new Move("retry", parsed.GetValue(undone) is { } step ? $"?undone={Uri.EscapeDataString(step)}" : ""));
    }

    public static Command Skip()
    {
        var step = new Argument<string>("step")
        {
            Description = "The current step, which you have done or compensated manually",
        };
        var result = new Option<string?>("--result") { Description = "The step's output as JSON, for the steps after it" };
        var action = new Option<bool>("--action") { Description = "You have done the step: refuse if the saga is being undone by now" };
        return Of("skip", "Skips a step that was done manually", [s_id, step, result, action], parsed =>
            new Move(
                "skip",
                $"?step={Uri.EscapeDataString(parsed.GetValue(step)!)}{(parsed.GetValue(action) ? "&action=true" : "")}",
                parsed.GetValue(result) is { } json ? SagaCommand.Json(json, "--result") : null));
    }

    public static Command Cancel()
    {
        var reason = new Option<string?>("--reason") { Description = "Why, for its history" };
        return Of("cancel", "Compensates a running saga", [s_id, reason], parsed =>
            new Move("cancel", parsed.GetValue(reason) is { } why ? $"?reason={Uri.EscapeDataString(why)}" : ""));
    }

    public static Command Signal()
    {
        var name = new Argument<string>("name") { Description = "The signal" };
        var data = new Argument<string?>("data") { Description = "The output of its step, JSON", DefaultValueFactory = _ => null };
        return Of("signal", "Gives a signal to the step that waits for it, or will", [s_id, name, data], parsed =>
            new Move(
                "signal",
                $"?name={Uri.EscapeDataString(parsed.GetValue(name)!)}",
                parsed.GetValue(data) is { } json ? SagaCommand.Json(json, "the data") : null));
    }

    public static Command Mend()
    {
        var step = new Option<string?>("--step") { Description = "The step whose call gets --url" };
        var url = new Option<string?>("--url") { Description = "The URL of its action; of its compensation if the saga is being undone" };
        var input = new Option<string?>("--input") { Description = "The whole new input, JSON" };
        return Of("mend", "Changes a URL or the input of one saga, and tries its failed steps again", [s_id, step, url, input], parsed =>
        {
            var (name, address) = (JsonSerializer.Serialize(parsed.GetValue(step)), JsonSerializer.Serialize(parsed.GetValue(url)));
            var json = parsed.GetValue(input) is { } given ? SagaCommand.Json(given, "--input") : "null";
            return new Move("mend", "", $"{{\"step\":{name},\"url\":{address},\"input\":{json}}}");
        });
    }

    public static Command Delete()
    {
        var command = new Command("delete", "Deletes a completed or compensated saga with its children") { s_id, SagaCommand.Output };
        command.OnCluster(SagaCommand.Endpoints, async (client, parsed, cancellation) =>
        {
            var path = SagaCommand.PathOf(parsed.GetValue(s_id)!);
            var saga = await client.CallAsync(HttpMethod.Delete, path, null, cancellation);
            var isJson = parsed.GetValue(SagaCommand.Output) == "json";
            Stdio.Out.WriteLine(isJson ? saga.GetRawText() : $"{SagaPrinter.Text(saga, "id")}  deleted");
            return ExitCodes.Ok;
        });
        return command;
    }

    private static Command Of(string name, string description, IReadOnlyList<Symbol> arguments, Func<ParseResult, Move> moveOf)
    {
        var command = new Command(name, description);
        foreach (var argument in arguments)
        {
            if (argument is Argument positional)
            {
                command.Add(positional);
            }
            else
            {
                command.Add((Option)argument);
            }
        }

        command.Add(SagaCommand.Output);
        command.OnCluster(SagaCommand.Endpoints, async (client, parsed, cancellation) =>
        {
            var move = moveOf(parsed);
            var path = $"{SagaCommand.PathOf(parsed.GetValue(s_id)!)}/{move.Route}{move.Query}";
            var saga = await client.CallAsync(HttpMethod.Post, path, move.Body, cancellation);
            Stdio.Out.WriteLine(
                parsed.GetValue(SagaCommand.Output) == "json"
                    ? saga.GetRawText()
                    : $"{SagaPrinter.Text(saga, "id")}  {SagaPrinter.Text(saga, "status")}");
            return ExitCodes.Ok;
        });
        return command;
    }

    private sealed record Move(string Route, string Query, string? Body = null);
}
