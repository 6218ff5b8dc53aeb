using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Http;
using ActorCluster.Server.Cli.Events;
using ActorCluster.Server.Client;
using ActorCluster.Server.Terminal;
using ActorCluster.Workflows.Routes;

namespace ActorCluster.Server.Cli.Workflows;

/// <summary><c>actorcluster workflow limit</c>: shows and changes the limits of activities and workflows.</summary>
internal static class WorkflowLimitCommand
{
    private static readonly Argument<string> Kind = new("kind") { Description = "activity or workflow" };
    private static readonly Argument<string> Name = new("name") { Description = "The activity or the workflow" };
    private static readonly Option<int?> Concurrent = new("--max-concurrent") { Description = "How many run at once; 0 for no limit" };
    private static readonly Option<int?> KeyConcurrent = new("--max-concurrent-per-key") { Description = "The same for each key" };
    private static readonly Option<string?> Rate = EventOptions.Text("--per-second", "How many begin in a second, such as 5 or 0.1");
    private static readonly Option<string?> KeyRate = EventOptions.Text("--per-second-per-key", "The same for each key");
    private static readonly Option<string?> KeyFrom = EventOptions.Text("--key-from", "The input's member that is the key of new work");
    private static readonly Option<int?> Priority = new("--priority") { Description = "Of new work: -100 to 100, the highest first" };

    public static Command Create() => new("limit", "Limits or pauses an activity or a workflow on all workers")
    {
        List(),
        Change(new("set", "Overrides values of a limit") { Concurrent, KeyConcurrent, Rate, KeyRate, KeyFrom, Priority }, "has the limit"),
        Change(new("reset", "Returns a limit to the values that workers declare"), "has no overrides"),
        Change(new("pause", "Stops new attempts or instances from starting"), "is paused"),
        Change(new("resume", "Ends a pause"), "is resumed"),
        Change(new("delete", "Removes a limit until a worker declares it again"), "has no limit"),
    };

    private static Command List() => new Command("list", "Lists the limits, with the work that runs and waits").Printing(
        async (client, _, stop) => Printout.Of(await client.GetAsync("/v1/workflow-limits", stop), json => Tables.Print(
            ["kind", "name", "state", "running", "waiting", "limit", "set by an operator"],
            json.GetProperty("limits").EnumerateArray(),
            item => CellsOf(item.Deserialize<LimitReply>(HttpReplies.Json)!).Select(PlainText.OneLine))));

    private static string[] CellsOf(LimitReply limit) =>
    [
        limit.Kind, limit.Name, limit.IsPaused ? "paused" : "active", $"{limit.Running}", $"{limit.Waiting}", TextOf(limit.Effective),
        TextOf(limit.Overrides),
    ];

    private static string TextOf(LimitSettings settings)
    {
        (Option Option, object? Value)[] values =
        [
            (Concurrent, settings.MaxConcurrent), (KeyConcurrent, settings.MaxConcurrentPerKey), (Rate, settings.PerSecond),
            (KeyRate, settings.PerSecondPerKey), (KeyFrom, settings.KeyFrom), (Priority, settings.Priority),
        ];
        var set = values.Where(each => each.Value is not null);
        return string.Join(", ", set.Select(each => FormattableString.Invariant($"{each.Option.Name[2..]} {each.Value}")));
    }

    private static Command Change(Command command, string done)
    {
        command.Arguments.Add(Kind);
        command.Arguments.Add(Name);
        return command.Printing(async (client, parsed, stop) =>
        {
            var kind = parsed.GetValue(Kind)!;
            var name = parsed.GetValue(Name)!;
            var path = $"/v1/workflow-limits/{ApiRequest.Escape("kind", kind)}/{ApiRequest.Escape(kind, name)}";
            var json = await (command.Name switch
            {
                "set" => client.CallAsync(HttpMethod.Post, path, JsonSerializer.Serialize(SettingsOf(parsed), HttpReplies.Json), stop),
                "delete" => client.CallAsync(HttpMethod.Delete, path, null, stop),
                _ => client.CallAsync(HttpMethod.Post, $"{path}/{command.Name}", null, stop),
            });
            var reply = json.Deserialize<LimitChangeReply>(HttpReplies.Json)!;
            var note = reply.IsOffered ? "" : "; no connected worker offers it";
            return new Printout(json, $"{kind} '{name}' {(reply.IsChanged ? done : "is unchanged")}{note}");
        });
    }

    private static LimitSettings SettingsOf(ParseResult parsed) => new(
        parsed.GetValue(Concurrent), RateOf(parsed, Rate), parsed.GetValue(KeyConcurrent), RateOf(parsed, KeyRate),
        parsed.GetValue(KeyFrom), parsed.GetValue(Priority));

    private static double? RateOf(ParseResult parsed, Option<string?> option) => parsed.GetValue(option) switch
    {
        null => null,
        var text when double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var rate) && double.IsFinite(rate) =>
            rate,
        _ => throw new FormatException($"{option.Name} must be a number such as 5 or 0.1"),
    };
}
