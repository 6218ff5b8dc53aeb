using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Cli.Arguments;
using ActorCluster.Server.Client;
using ActorCluster.Server.Terminal;
using static ActorCluster.Server.Cli.Events.EventOptions;

namespace ActorCluster.Server.Cli.Sagas;

/// <summary><c>actorcluster saga</c>: starts sagas and shows them; <see cref="SagaMoves"/> has what moves them by hand.</summary>
internal static class SagaCommand
{
    /// <summary>A node lists no more at once.</summary>
    private const int LargestPage = 10_000;

    internal static readonly Argument<string> Id = new("id") { Description = "The saga" };

    private static readonly Option<bool> Wait = new("--wait") { Description = "Wait for the end; exit code 1 unless it is completed" };

    public static Command Create() => new("saga", "Starts sagas, shows where they stand, and moves them by hand")
    {
        Start(), Again(), Show(), List(),
        SagaMoves.Retry(), SagaMoves.Skip(), SagaMoves.Cancel(), SagaMoves.Signal(), SagaMoves.Mend(), SagaMoves.Delete(),
    };

    internal static string IdOf(ParseResult parsed) => parsed.GetValue(Id) is { } id and not ("" or "." or "..")
        ? id
        : throw new FormatException($"a saga needs an ID, and '{parsed.GetValue(Id)}' is none");

    /// <summary>JSON as it was given, on one line: .NET can write no text with half an emoji, as JavaScript cuts them.</summary>
    internal static Bytes? JsonOf(string? given, string what) => JsonArguments.Parse(given?.TrimStart('\uFEFF'), what) switch
    {
        null => (Bytes?)null,
        { ValueKind: JsonValueKind.Null } => throw new FormatException($"{what} is null"),
        { } json => new Bytes(JsonText.OneLine(Json.Raw(json).Memory)!.Value),
    };

    private static Command Start()
    {
        var definition = new Argument<string>("definition") { Description = "A definition's name, or a JSON file that holds one" };
        var input = new Argument<string>("input") { Description = "The input, JSON", DefaultValueFactory = _ => "{}" };
        var id = Text("--id", "The saga's id: a repeat starts no second saga");
        var delay = Text("--delay", "Begin after this time, such as 30s, 12h or 7d");
        var at = Text("--at", "Begin at this time, such as 2030-01-31T12:00:00Z");
        var version = new Option<int?>("--definition-version") { Description = "This version of the definition, not the highest" };
        var command = new Command("start", "Starts a saga and prints its id") { definition, input, id, Wait, delay, at, version };
        return command.Printing(async (client, parsed, cancellation) =>
        {
            var name = parsed.GetValue(definition)!;
            var body = new
            {
                definition = File.Exists(name) ? (object?)JsonOf(TextInput.ReadAll(File.OpenRead(name)), name) : name,
                input = JsonOf(parsed.GetValue(input), "the input"),
                id = NewIdOf(parsed.GetValue(id)),
                delay = parsed.GetValue(delay),
                startAt = parsed.GetValue(at),
                version = parsed.GetValue(version),
            };
            try
            {
                return await StartAsync(client, parsed, body, cancellation);
            }
            catch (ActorClusterException e) when (e.Code == ErrorCodes.NotFound && Path.HasExtension(name) && !File.Exists(name))
            {
                throw new ActorClusterException(e.Code, $"there is no file '{PlainText.OneLine(name)}' here, and {e.Message}");
            }
        });
    }

    private static Command Again()
    {
        var earlier = new Argument<string>("id") { Description = "The earlier saga" };
        var input = new Argument<string?>("input") { Description = "Another input, JSON", DefaultValueFactory = _ => null };
        var id = Text("--id", "The new saga's id: a repeat starts no second saga");
        var command = new Command("again", "Starts a new saga with the definition and the input of an earlier one")
        {
            earlier, input, id, Wait,
        };
        return command.Printing((client, parsed, cancellation) => StartAsync(
            client,
            parsed,
            new { like = parsed.NameOf(earlier), input = JsonOf(parsed.GetValue(input), "the input"), id = NewIdOf(parsed.GetValue(id)) },
            cancellation));
    }

    private static string? NewIdOf(string? id) => id is null ? null : ApiCalls.Checked("--id", id);

    /// <summary>Unlike the client's start, this lets the node draw the ID and read the times. So it cannot be repeated.</summary>
    private static async Task<Printout> StartAsync(ClusterCalls client, ParseResult parsed, object body, CancellationToken cancellation)
    {
        var request = new ApiRequest(HttpMethod.Post, SagasClient.Route, Json.Of(body));
        var saga = await client.SendAsync(request, Repetition.OnlyIfNotDone, cancellation);
        return parsed.GetValue(Wait) ? await AtEndAsync(client, saga, cancellation) : new Printout(saga, saga.Text("id")!);
    }

    private static async Task<Printout> AtEndAsync(ClusterCalls client, JsonElement saga, CancellationToken cancellation)
    {
        var id = saga.Text("id")!;
        try
        {
            var ended = saga.TryGetProperty("history", out _) && SagasClient.IsAtEnd(saga)
                ? saga
                : await new SagasClient(client.WithRetries()).ReadAtEndAsync(id, cancellation);
            var isCompleted = Saga.StatusOf(ended) == SagaStatus.Completed;
            return Printout.Of(ended, SagaPrinter.Print) with { ExitCode = isCompleted ? ExitCodes.Ok : ExitCodes.Failed };
        }
        catch (ActorClusterException e)
        {
            throw new ActorClusterException(e.Code, $"saga '{id}' has begun, but its end is not known: {e.Message}");
        }
    }

    private static Command Show()
    {
        var command = new Command("show", "Shows one saga with its history") { Id, Wait };
        var level = new ReadOptions(command);
        return command.Printing(async (client, parsed, cancellation) =>
        {
            var saga = await level.Apply(client, parsed).GetAsync(SagasClient.PathOf(IdOf(parsed)), cancellation);
            return parsed.GetValue(Wait) ? await AtEndAsync(client, saga, cancellation) : Printout.Of(saga, SagaPrinter.Print);
        });
    }

    private static Command List()
    {
        var status = Text("--status", "Only these: running, compensating, completed, compensated, stuck");
        var definition = Text("--definition", "Only those of the definition with this name");
        var limit = new Option<int>("--limit") { Description = "The page size", DefaultValueFactory = _ => 100 }.Between(1, LargestPage);
        Option<string?>[] others =
        [
            Text("--after", "Continue after this saga, or at the last page's cursor"),
            Text("--definition-version", "Only those of this version of their definition"),
            Text("--waiting", "Only those that wait for: start, limit, timer, signal, event, child, person"),
            Text("--prefix", "Only those whose id begins with this text"),
            Text("--parent", "Only the children of this saga"),
            Text("--since", "Only those started since: a time such as 2030-01-31T12:00:00Z, or an age like 2h"),
            Text("--until", "Only those started before this time or age"),
        ];
        var command = new Command("list", "Lists sagas, the newest first") { status, definition, limit };
        Array.ForEach(others, command.Add);
        return command.Reading(
            (client, parsed, cancellation) =>
            {
                var given = from option in others.Prepend(definition).Prepend(status)
                            let value = parsed.GetValue(option)
                            where value is not null
                            select $"&{option.Name.Split('-')[^1]}={Uri.EscapeDataString(value)}";
                return client.GetAsync($"{SagasClient.Route}?limit={parsed.GetValue(limit)}{string.Concat(given)}", cancellation);
            },
            PrintList);
    }

    private static void PrintList(JsonElement answer)
    {
        string[] fields = ["id", "definition", "status", "step", "attempt"];
        Tables.Print(fields, answer.GetProperty("sagas").EnumerateArray(), saga => fields.Select(name => SagaPrinter.Text(saga, name)));
        if (answer.Text("next") is { } next)
        {
            Stdio.Error.WriteLine($"There are more: --after {PlainText.OneLine(next)}");
        }
    }
}
