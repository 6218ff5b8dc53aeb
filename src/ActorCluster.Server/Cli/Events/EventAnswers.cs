using System.CommandLine;
using System.Text.Json;
using ActorCluster.Server.Client;

namespace ActorCluster.Server.Cli;

/// <summary>How the commands for topics and groups get their answers and print them.</summary>
internal static class EventAnswers
{
    /// <summary>Makes a command of a request, whose answer is printed as JSON or for people.</summary>
    public static Command Calling(
        this Command command, HttpMethod method, Func<ParseResult, string> path, Func<ParseResult, object>? body,
        Action<JsonElement> print) =>
        command.Printing(async (client, parsed, cancellation) => Printout.Of(
            await client.CallAsync(method, path(parsed), body is null ? null : EventOptions.Json(body(parsed)), cancellation), print));

    /// <summary>Makes a command of reads, whose consistency the user can choose.</summary>
    public static Command Reading(
        this Command command, Func<Func<string, Task<JsonElement>>, ParseResult, Task<JsonElement>> read, Action<JsonElement> print)
    {
        var level = new ReadOptions();
        level.AddTo(command);
        return command.Printing(async (client, parsed, cancellation) => Printout.Of(
            await read(path => client.CallAsync(HttpMethod.Get, path, null, cancellation, level.Metadata(parsed)), parsed), print));
    }

    public static void PrintConfigured(JsonElement answer) => PrintChanged(answer, "it exists; its options were replaced");

    public static void PrintUpdated(JsonElement answer) => PrintChanged(answer, "updated");

    private static void PrintChanged(JsonElement answer, string ifExisting)
    {
        Stdio.Out.WriteLine(answer.GetProperty("created").GetBoolean() ? "created" : ifExisting);
        if (answer.TryGetProperty("warnings", out var warnings))
        {
            Stdio.Error.WriteLine($"warning: {string.Join("; ", warnings.EnumerateArray().Select(TextOf))}");
        }
    }

    /// <summary>A row for each object; of a list its length.</summary>
    public static void PrintTable(JsonElement rows, params string[] fields)
    {
        var table = Tables.Of(fields);
        foreach (var row in rows.EnumerateArray())
        {
            table.AddTexts(fields.Select(field => row.GetProperty(field))
                .Select(cell => cell.ValueKind == JsonValueKind.Array ? $"{cell.GetArrayLength()}" : TextOf(cell)));
        }

        Tables.Print(table);
    }

    /// <summary>A line for each of these fields that is there, and for each option.</summary>
    public static void PrintFields(JsonElement json, params string[] fields)
    {
        var given = fields.Where(field => json.TryGetProperty(field, out _)).Select(field => (field, json.GetProperty(field)));
        var options = json.GetProperty("options").EnumerateObject().Select(option => (option.Name, option.Value));
        foreach (var (name, value) in json.TryGetProperty("kafka", out _) ? given : given.Concat(options))
        {
            Stdio.Out.WriteLine($"{name,-18} {TextOf(value)}");
        }
    }

    private static string TextOf(JsonElement json) =>
        PlainText.OneLine(
            json.ValueKind switch { JsonValueKind.String => json.GetString()!, JsonValueKind.Null => "-", _ => json.GetRawText() });
}
