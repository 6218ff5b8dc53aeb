using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Values;
using ActorCluster.Server.Cli.Events;
using ActorCluster.Server.Client;
using ActorCluster.Server.Terminal;
using CounterState = ActorCluster.Core.Shared.CounterState;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster shared list|counter|flag|set|map</c>.</summary>
internal static class SharedCommand
{
    private static readonly Argument<string> Name = new("name") { Description = "Letters, digits and . - _ :" };
    private static readonly Option<string?> Within = new Option<string?>("--within") { Description = "How long to wait for other nodes, like 500ms or 2s" }.Duration();
    private static readonly Option<string> Level =
        new Option<string>("--level") { Description = "How many nodes take part. Default: one for a read, and majority for a write" }
            .AcceptOnlyFromAmong("one", "majority", "all");

    private static readonly Argument<string> By = new("by") { Description = "How much", DefaultValueFactory = _ => "1" };
    private static readonly Argument<string> Key = new("key") { Description = "The key" };
    private static readonly Argument<string> Value = new("value") { Description = "Its value" };
    private static readonly Argument<string[]> Members = Texts("member");
    private static readonly Argument<string[]> Keys = Texts("key");

    private delegate Task Call(ISharedClient shared, string name, SharedDemand demand, ParseResult parsed);

    public static Command Create() => new("shared", "Counters, flags, sets and maps that a node changes also when it is cut off from the others")
    {
        new Command("list", "Lists the shared data on this node").Calling(
            (cluster, _) => cluster.Shared.NamesAsync(), answer => EventAnswers.PrintTable(answer.GetProperty("names"), "kind", "name")),
        new Command("counter", "Numbers")
        {
            With(new("increment", "Adds to a counter and prints it") { Name, By },
                (shared, name, demand, parsed) => shared.Counter(name).IncrementAsync(Amount(parsed), demand)),
            With(new("decrement", "Subtracts from a counter and prints it") { Name, By },
                (shared, name, demand, parsed) => shared.Counter(name).DecrementAsync(Amount(parsed), demand)),
            With(new("get", "Prints a counter") { Name }, (shared, name, demand, _) => shared.Counter(name).GetAsync(demand)),
        },
        new Command("flag", "Flags that stay enabled")
        {
            With(new("enable", "Enables a flag") { Name }, (shared, name, demand, _) => shared.Flag(name).EnableAsync(demand)),
            With(new("get", "Prints true or false") { Name }, (shared, name, demand, _) => shared.Flag(name).GetAsync(demand)),
        },
        new Command("set", "Sets of strings")
        {
            With(new("add", "Adds members and prints all") { Name, Members },
                (shared, name, demand, parsed) => shared.Set(name).ChangeAsync(parsed.GetValue(Members)!, [], demand)),
            With(new("remove", "Removes members and prints the others") { Name, Members },
                (shared, name, demand, parsed) => shared.Set(name).ChangeAsync([], parsed.GetValue(Members)!, demand)),
            With(new("get", "Prints all members") { Name }, (shared, name, demand, _) => shared.Set(name).GetAsync(demand)),
        },
        new Command("map", "Strings by key; the last writer wins")
        {
            With(new("set", "Sets a key and prints all") { Name, Key, Value },
                (shared, name, demand, parsed) => shared.Map(name).SetAsync(parsed.GetValue(Key)!, parsed.GetValue(Value)!, demand)),
            With(new("remove", "Removes keys and prints the others") { Name, Keys }, (shared, name, demand, parsed) =>
                shared.Map(name).ChangeAsync(new Dictionary<string, string>(), parsed.GetValue(Keys)!, demand)),
            With(new("get", "Prints all keys with their values") { Name }, (shared, name, demand, _) => shared.Map(name).GetAsync(demand)),
        },
    };

    private static Command With(Command command, Call call)
    {
        command.Options.Add(Level);
        command.Options.Add(Within);
        return command.Printing(async (client, parsed, cancellation) =>
        {
            var name = ApiCalls.Checked(command.Parents.First().Name, parsed.GetValue(Name)!);
            var within = parsed.GetValue(Within) is { } text ? ReadHeaders.Duration(text) : null;
            var demand = parsed.GetValue(Level) is { } level
                ? new SharedDemand(Enum.Parse<SharedLevel>(level, ignoreCase: true), within)
                : default(SharedDemand) with { Within = within };
            var answer = await client.ResponseOfAsync(cluster => call(cluster.Shared, name, demand, parsed)).WaitAsync(cancellation);
            return Printout.Of(answer, Print) with { Errors = answer.Text("note") is { } note ? [note] : [] };
        });
    }

    private static void Print(JsonElement answer)
    {
        var value = answer.GetProperty("value");
        IEnumerable<string> lines = value.ValueKind switch
        {
            JsonValueKind.Array => value.EnumerateArray().Select(member => PlainText.OneLine(member.GetString()!)),
            JsonValueKind.Object => value.EnumerateObject().Select(entry => $"{PlainText.OneLine(entry.Name)}\t{PlainText.OneLine(entry.Value.GetString()!)}"),
            _ => [value.GetRawText()],
        };
        foreach (var line in lines)
        {
            Stdio.Out.WriteLine(line);
        }
    }

    private static long Amount(ParseResult parsed) =>
        long.TryParse(parsed.GetValue(By), NumberStyles.None, CultureInfo.InvariantCulture, out var amount)
            ? amount
            : throw new FormatException($"by: give a whole number from 0 to {CounterState.MaxValue}, not '{parsed.GetValue(By)}'");

    private static Argument<string[]> Texts(string name) => new(name) { Description = $"One {name} or several", Arity = ArgumentArity.OneOrMore };
}
