using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.ReadModels.Queries;
using ActorCluster.Server.Client;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster query "select …"</c>: reads the read models.</summary>
internal static class QueryCommand
{
    private const int LongestPath = 4000;

    public static Command Create()
    {
        var sql = new Argument<string>("sql") { Description = "A select on the read models, or on built-in tables such as _sagas" };
        var output = new Option<string>("--output", "-o") { Description = "The output format", DefaultValueFactory = _ => "table" };
        output.AcceptOnlyFromAmong("table", "json", "csv");
        var values = new Option<string[]>("--param", "-p") { Description = "For $NAME: NAME=TEXT, or NAME:=JSON for a number or null" };
        var rows = new Option<int>("--max-rows") { Description = "Print only this many rows" }.Between(1, 1_000_000);
        var incomplete = new Option<bool>("--accept-incomplete")
        {
            Description = "Print a result that lacks skipped events or rows beyond the node's limit, instead of failing",
        };
        var command = new Command("query", "Queries the read models with SQL") { sql, output, values, rows, incomplete };
        var levels = new ReadOptions(command);
        return command.OnCluster(async (client, parsed, cancellation) =>
        {
            var text = parsed.GetValue(sql)!.TrimStart('\uFEFF'); // A file's byte order mark.
            var parameters = ParametersOf(parsed.GetValue(values) ?? []);
            int? maxRows = parsed.GetValue(rows) is > 0 and var limit ? limit : null;

            // A GET is repeated at another node, and nodes of every release take it.
            var accepts = parsed.GetValue(incomplete) ? "acceptIncomplete=true" : null;
            var path = $"/v1/query?sql={Uri.EscapeDataString(text)}{accepts?.Insert(0, "&")}";
            var body = JsonSerializer.Serialize(new { sql = text, parameters, maxRows });
            var answer = parameters.Count == 0 && maxRows is null && path.Length <= LongestPath
                ? await levels.Apply(client, parsed).GetAsync(path, cancellation)
                : await levels.Apply(client, parsed).CallAsync(HttpMethod.Post, $"/v1/query{accepts?.Insert(0, "?")}", body, cancellation);
            Warn(answer);
            Print(answer, parsed.GetValue(output));
            return ExitCodes.Ok;
        });
    }

    private static Dictionary<string, object> ParametersOf(string[] given)
    {
        Dictionary<string, object> parameters = [];
        foreach (var text in given)
        {
            if (text.Split('=', 2) is not [{ Length: > 0 } name, var value])
            {
                throw new FormatException($"--param: give NAME=TEXT or NAME:=JSON, not '{PlainText.OneLine(text)}'");
            }

            try
            {
                parameters[name.TrimEnd(':')] = name.EndsWith(':') ? JsonElement.Parse(value) : value;
            }
            catch (JsonException)
            {
                throw new FormatException($"--param: '{PlainText.OneLine(value)}' is not JSON; a text is given as NAME=TEXT");
            }
        }

        return parameters;
    }

    private static void Warn(JsonElement answer)
    {
        if (answer.GetProperty("truncated").GetBoolean())
        {
            var shown = answer.GetProperty("rows").GetArrayLength();
            Stdio.Error.WriteLine(
                $"only the first {shown} rows are shown; there are more: narrow the query, or page with limit and offset");
        }

        if (answer.Optional("stale")?.Read<string[]>() is [_, ..] stale)
        {
            Stdio.Error.WriteLine($"the answer lacks the latest changes of {PlainText.OneLine(string.Join(", ", stale))}");
        }

        foreach (var (model, count) in answer.Optional("skipped")?.Read<Dictionary<string, long>>() ?? [])
        {
            Stdio.Error.WriteLine($"read model {PlainText.OneLine(model)} has skipped {count} of its events: 'readmodel show' says why");
        }
    }

    private static void Print(JsonElement answer, string? format)
    {
        string[] columns = [.. answer.GetProperty("columns").EnumerateArray().Select(column => column.GetString()!)];
        var rows = answer.GetProperty("rows").EnumerateArray().Select(row => row.EnumerateArray()).ToList();
        if (format == "json")
        {
            Stdio.Out.WriteLine(answer.GetRawText());
        }
        else if (format == "csv")
        {
            Stdio.Out.Write(QueryCsv.Line(columns));
            rows.ForEach(row => Stdio.Out.Write(
                QueryCsv.Line(row.Select(object? (value) => value.ValueKind == JsonValueKind.String ? value.GetString() : value))));
        }
        else
        {
            Tables.Print(columns, rows, row => row.Select(value => PlainText.OneLine(value.ToString())));
        }
    }
}
