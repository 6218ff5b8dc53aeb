using System.CommandLine;
using System.Text;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Client;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster saga</c>: starts sagas and shows them; <see cref="SagaMoves"/> has what moves them by hand.</summary>
internal static class SagaCommand
{
    /// <summary>A node lists no more at once.</summary>
    private const int LargestPage = 10_000;

    private static readonly string[] Ended = ["completed", "compensated", "stuck"];
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    internal static readonly Option<string?> Endpoints = CommandRun.EndpointsOption();
    internal static readonly Option<string> Output = CommandRun.OutputOption();

    public static Command Create() => new("saga", "Starts sagas, shows where they stand, and moves them by hand")
    {
        Start(), Again(), Show(), List(),
        SagaMoves.Retry(), SagaMoves.Skip(), SagaMoves.Cancel(), SagaMoves.Signal(), SagaMoves.Mend(), SagaMoves.Delete(),
    };

    private static Command Start()
    {
        var definition = new Argument<string>("definition") { Description = "A definition's name, or a JSON file that holds one" };
        var input = new Argument<string>("input") { Description = "The input, JSON", DefaultValueFactory = _ => "{}" };
        var id = new Option<string?>("--id") { Description = "The saga's id: the same again is the same saga" };
        var wait = new Option<bool>("--wait") { Description = "Wait for the end; exit code 1 unless it is completed" };
        var delay = new Option<string?>("--delay") { Description = "Begin after this time, such as 30s, 12h or 7d" };
        var at = new Option<string?>("--at") { Description = "Begin at this time, such as 2030-01-31T12:00:00Z" };
        var version = new Option<int?>("--definition-version") { Description = "This version of the definition, not the highest" };
        var command = new Command("start", "Starts a saga and prints its id") { definition, input, id, wait, delay, at, version, Output };
        command.OnCluster(Endpoints, async (client, parsed, cancellation) =>
        {
            var body = $"{{\"definition\":{Definition(parsed.GetValue(definition)!)},\"input\":{Json(parsed.GetValue(input)!, "the input")}";
            if (parsed.GetValue(id) is { } given) body += $",\"id\":{JsonSerializer.Serialize(ApiCalls.Checked("--id", given))}";
            var options = new { delay = parsed.GetValue(delay), startAt = parsed.GetValue(at), version = parsed.GetValue(version) };
            body += $",{JsonSerializer.Serialize(options)[1..^1]}";
            var saga = await StartAsync(client, body + "}", parsed.GetValue(definition)!, cancellation);
            return await FollowAsync(client, parsed, wait, saga, cancellation);
        });
        return command;
    }

    private static Command Again()
    {
        var earlier = new Argument<string>("id") { Description = "The earlier saga" };
        var input = new Argument<string?>("input") { Description = "Another input, JSON", DefaultValueFactory = _ => null };
        var id = new Option<string?>("--id") { Description = "The new saga's id: the same again is the same saga" };
        var wait = new Option<bool>("--wait") { Description = "Wait for the end; exit code 1 unless it is completed" };
        var command = new Command("again", "Starts a new saga with the definition and the input of an earlier one") { earlier, input, id, wait, Output };
        command.OnCluster(Endpoints, async (client, parsed, cancellation) =>
        {
            var body = $"{{\"like\":{JsonSerializer.Serialize(ApiCalls.Checked("id", parsed.GetValue(earlier)!))}";
            if (parsed.GetValue(input) is { } other)
            {
                body += $",\"input\":{Json(other, "the input")}";
            }

            if (parsed.GetValue(id) is { } given)
            {
                body += $",\"id\":{JsonSerializer.Serialize(ApiCalls.Checked("--id", given))}";
            }

            var saga = await client.CallAsync(HttpMethod.Post, "/v1/sagas", body + "}", cancellation);
            return await FollowAsync(client, parsed, wait, saga, cancellation);
        });
        return command;
    }

    /// <summary>Prints the id of a saga that has begun; or, where that is asked for, all of it once it has ended.</summary>
    private static async Task<int> FollowAsync(
        ClusterCalls client, ParseResult parsed, Option<bool> wait, JsonElement saga, CancellationToken cancellation)
    {
        if (!parsed.GetValue(wait))
        {
            Stdio.Out.WriteLine(parsed.GetValue(Output) == "json" ? saga.GetRawText() : saga.GetProperty("id").GetString());
            return ExitCodes.Ok;
        }

        if (!saga.TryGetProperty("history", out _) || !Ended.Contains(saga.GetProperty("status").GetString()))
        {
            saga = await EndAsync(client, saga.GetProperty("id").GetString()!, cancellation);
        }

        SagaPrinter.Print(saga, asJson: parsed.GetValue(Output) == "json");
        return saga.GetProperty("status").GetString() == Ended[0] ? ExitCodes.Ok : ExitCodes.Failed;
    }

    private static async Task<JsonElement> StartAsync(ClusterCalls client, string body, string definition, CancellationToken cancellation)
    {
        try
        {
            return await client.CallAsync(HttpMethod.Post, "/v1/sagas", body, cancellation);
        }
        catch (ActorClusterException e)
            when (!File.Exists(definition) && e.Message.StartsWith("there is no saga definition", StringComparison.Ordinal))
        {
            throw new ActorClusterException(e.Code, $"there is no file '{PlainText.OneLine(definition)}' here, and {e.Message}");
        }
    }

    private static Command Show()
    {
        var id = new Argument<string>("id") { Description = "The saga" };
        var wait = new Option<bool>("--wait") { Description = "Wait for the end; exit code 1 unless it is completed" };
        var command = new Command("show", "Shows one saga with its history") { id, wait, Output };
        var level = new ReadOptions();
        level.AddTo(command);
        command.OnCluster(Endpoints, async (client, parsed, cancellation) =>
        {
            var path = PathOf(parsed.GetValue(id)!);
            var saga = await client.CallAsync(HttpMethod.Get, path, null, cancellation, level.Metadata(parsed));
            if (parsed.GetValue(wait))
            {
                return await FollowAsync(client, parsed, wait, saga, cancellation);
            }

            SagaPrinter.Print(saga, asJson: parsed.GetValue(Output) == "json");
            return ExitCodes.Ok;
        });
        return command;
    }

    private static Command List()
    {
        var status = new Option<string?>("--status") { Description = "Only these: running, compensating, completed, compensated, stuck" };
        var limit = new Option<int>("--limit") { Description = "The page size", DefaultValueFactory = _ => 100 }.Between(1, LargestPage);
        var after = new Option<string?>("--after") { Description = "Those after this saga, or after the place that the last page named" };
        var definition = new Option<string?>("--definition") { Description = "Only those of the definition with this name" };
        var command = new Command("list", "Lists sagas, the newest first") { status, definition, limit, after, Output };
        Dictionary<string, Option<string?>> filters = new()
        {
            ["version"] = new("--definition-version") { Description = "Only those of this version of their definition" },
            ["waiting"] = new("--waiting") { Description = "Only those that wait for: start, limit, timer, signal, event, child, person" },
            ["prefix"] = new("--prefix") { Description = "Only those whose id begins with this text" },
            ["parent"] = new("--parent") { Description = "Only the children of this saga" },
            ["since"] = new("--since") { Description = "Only those started since: a time such as 2030-01-31T12:00:00Z, or an age like 2h" },
            ["until"] = new("--until") { Description = "Only those started before this time or age" },
        };
        filters.Values.ToList().ForEach(command.Add);
        var level = new ReadOptions();
        level.AddTo(command);
        command.OnCluster(Endpoints, async (client, parsed, cancellation) =>
        {
            var query = $"?limit={parsed.GetValue(limit)}";
            if (parsed.GetValue(status) is { } s) query += "&status=" + Uri.EscapeDataString(s);
            if (parsed.GetValue(definition) is { } name) query += "&definition=" + Uri.EscapeDataString(name);
            if (parsed.GetValue(after) is { } last) query += "&after=" + Uri.EscapeDataString(last);
            query += string.Concat(filters.Select(filter =>
                parsed.GetValue(filter.Value) is { } value ? $"&{filter.Key}={Uri.EscapeDataString(value)}" : ""));
            var answer = await client.CallAsync(HttpMethod.Get, "/v1/sagas" + query, null, cancellation, level.Metadata(parsed));
            if (parsed.GetValue(Output) == "json")
            {
                Stdio.Out.WriteLine(answer.GetRawText());
                return ExitCodes.Ok;
            }

            var table = Tables.Of("id", "definition", "status", "step", "attempt");
            foreach (var saga in answer.GetProperty("sagas").EnumerateArray())
                table.AddTexts(new[] { "id", "definition", "status", "step", "attempt" }.Select(name => SagaPrinter.Text(saga, name)));
            Tables.Print(table);
            if (answer.TryGetProperty("next", out var next) && next.GetString() is { } id)
                Stdio.Error.WriteLine($"There are more: --after {PlainText.OneLine(id)}");
            return ExitCodes.Ok;
        });
        return command;
    }

    private static async Task<JsonElement> EndAsync(ClusterCalls client, string id, CancellationToken cancellation)
    {
        var calls = client.WithRetries();
        var request = new ApiRequest(HttpMethod.Get, $"/v1/sagas/{Uri.EscapeDataString(id)}?wait={client.WaitMs(LongestWait)}ms");
        try
        {
            while (true)
            {
                // A node of an earlier release answers at once.
                var pause = Task.Delay(Pause, cancellation);
                var saga = await calls.SendAsync(request, Repetition.Read, cancellation);
                if (Ended.Contains(saga.GetProperty("status").GetString()))
                {
                    return saga;
                }

                await pause;
            }
        }
        catch (ActorClusterException e)
        {
            throw new ActorClusterException(e.Code, $"saga '{id}' has begun, but its end is not known: {e.Message}");
        }
    }

    private static string Definition(string given) =>
        File.Exists(given) ? Json(TextBytes.Decode(File.ReadAllBytes(given)), given) : JsonSerializer.Serialize(given);

    /// <summary>JSON as it was given, on one line: .NET can write no text with half an emoji, as JavaScript cuts them.</summary>
    internal static string Json(string given, string what)
    {
        try
        {
            given = given.TrimStart('\uFEFF');
            using var parsed = JsonDocument.Parse(given);
            if (parsed.RootElement.ValueKind == JsonValueKind.Null) throw new FormatException($"{what} is null");
            return Encoding.UTF8.GetString(JsonText.OneLine(Encoding.UTF8.GetBytes(given))!.Value.Span);
        }
        catch (JsonException e)
        {
            throw new FormatException($"{what} is not JSON: {JsonText.ProblemIn(Encoding.UTF8.GetBytes(given)) ?? JsonText.ProblemOf(e)}");
        }
    }

    public static string PathOf(string id) => id is "" or "." or ".."
        ? throw new FormatException($"a saga needs an ID, and '{id}' is none")
        : $"/v1/sagas/{Uri.EscapeDataString(id)}";
}
