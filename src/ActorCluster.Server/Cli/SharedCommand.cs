using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using ActorCluster.Core.Shared;
using ActorCluster.Server.Client;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster shared list|counter|flag|set|map</c>.</summary>
internal static class SharedCommand
{
    private static readonly Option<string?> Endpoints = CommandRun.EndpointsOption();
    private static readonly Option<string> Output = CommandRun.OutputOption();
    private static readonly Argument<string> Name = new("name") { Description = "Letters, digits and . - _ :" };
    private static readonly Option<string?> Within = new Option<string?>("--within") { Description = "How long to wait for other nodes, like 500ms or 2s" }.Duration();
    private static readonly Option<string> Level = LevelOption();

    public static Command Create() => new("shared", "Counters, flags, sets and maps that a node changes also when it is cut off from the others")
    {
        List(),
        new Command("counter", "Numbers")
        {
            Change("increment", "Adds to a counter and prints it", "counter", By(), parsed => Amount(parsed, 1)),
            Change("decrement", "Takes from a counter and prints it", "counter", By(), parsed => Amount(parsed, -1)),
            Get("Prints a counter", "counter"),
        },
        new Command("flag", "Flags that stay enabled")
        {
            Change("enable", "Enables a flag", "flag", null, _ => null),
            Get("Prints true or false", "flag"),
        },
        new Command("set", "Sets of strings")
        {
            Change("add", "Adds members and prints all", "set", Texts("member"), parsed => new { add = parsed.GetValue<string[]>("member") }),
            Change("remove", "Removes members and prints the others", "set", Texts("member"), parsed => new { remove = parsed.GetValue<string[]>("member") }),
            Get("Prints all members", "set"),
        },
        new Command("map", "Strings by key; the last writer wins")
        {
            SetKey(),
            Change("remove", "Removes keys and prints the others", "map", Texts("key"), parsed => new { remove = parsed.GetValue<string[]>("key") }),
            Get("Prints all keys with their values", "map"),
        },
    };

    private static Command List()
    {
        var command = new Command("list", "Lists all that the node knows of") { Output };
        command.OnCluster(Endpoints, async (client, parsed, cancellation) =>
        {
            var answer = await client.CallAsync(HttpMethod.Get, "/v1/shared", null, cancellation);
            if (parsed.GetValue(Output) == "json")
            {
                Stdio.Out.WriteLine(answer.GetRawText());
                return ExitCodes.Ok;
            }

            var table = Tables.Of("kind", "name");
            foreach (var name in answer.GetProperty("names").EnumerateArray())
            {
                table.AddTexts(name.GetProperty("kind").GetString()!, name.GetProperty("name").GetString()!);
            }

            Tables.Print(table);
            return ExitCodes.Ok;
        });
        return command;
    }

    private static Command Get(string description, string kind) => On(new Command("get", description) { Name }, HttpMethod.Get, kind, _ => null);

    private static Command SetKey()
    {
        var (key, value) = (new Argument<string>("key") { Description = "The key" }, new Argument<string>("value") { Description = "Its value" });
        return On(new Command("set", "Sets a key and prints all") { Name, key, value }, HttpMethod.Post, "map", parsed => new
        {
            set = new Dictionary<string, string> { [parsed.GetValue(key)!] = parsed.GetValue(value)! },
        });
    }

    private static Command Change(string verb, string description, string kind, Argument? what, Func<ParseResult, object?> body)
    {
        var command = new Command(verb, description) { Name };
        if (what is not null)
        {
            command.Arguments.Add(what);
        }

        return On(command, HttpMethod.Post, kind, body);
    }

    private static Command On(Command command, HttpMethod method, string kind, Func<ParseResult, object?> body)
    {
        command.Options.Add(Level);
        command.Options.Add(Within);
        command.Options.Add(Output);
        command.OnCluster(Endpoints, async (client, parsed, cancellation) =>
        {
            var path = $"/v1/shared/{kind}s/{ApiCalls.PathName(kind, parsed.GetValue(Name)!)}?level={parsed.GetValue(Level)}";
            if (parsed.GetValue(Within) is { } within)
            {
                path += "&within=" + Uri.EscapeDataString(within);
            }

            var json = body(parsed) is { } given ? JsonSerializer.Serialize(given) : null;
            var answer = await client.CallAsync(method, path, json, cancellation);
            Print(answer, parsed.GetValue(Output) == "json");
            if (!answer.TryGetProperty("note", out var note))
            {
                return ExitCodes.Ok;
            }

            await Stdio.Error.WriteLineAsync($"error: {note.GetString()}");
            return ExitCodes.Failed;
        });
        return command;
    }

    private static void Print(JsonElement answer, bool asJson)
    {
        var value = answer.GetProperty("value");
        IEnumerable<string> lines = value.ValueKind switch
        {
            _ when asJson => [answer.GetRawText()],
            JsonValueKind.Array => value.EnumerateArray().Select(member => PlainText.OneLine(member.GetString()!)),
            JsonValueKind.Object => value.EnumerateObject().Select(entry => $"{PlainText.OneLine(entry.Name)}\t{PlainText.OneLine(entry.Value.GetString()!)}"),
            _ => [value.GetRawText()],
        };
        foreach (var line in lines)
        {
            Stdio.Out.WriteLine(line);
        }
    }

    private static object Amount(ParseResult parsed, int sign)
    {
        var text = parsed.GetValue<string>("by")!;
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var amount)
            ? new { add = sign * amount }
            : throw new FormatException($"by: give a whole number from 0 to {CounterState.MaxValue}, not '{text}'");
    }

    private static Argument<string> By() => new("by") { Description = "How much", DefaultValueFactory = _ => "1" };

    private static Argument<string[]> Texts(string name) => new(name) { Description = $"One {name} or several", Arity = ArgumentArity.OneOrMore };

    private static Option<string> LevelOption()
    {
        var option = new Option<string>("--level") { Description = "How many nodes take part", DefaultValueFactory = _ => "one" };
        option.AcceptOnlyFromAmong("one", "majority", "all");
        return option;
    }
}
