using System.CommandLine;
using ActorCluster.Server.Cli.Events;

namespace ActorCluster.Server.Cli.Workflows;

/// <summary>The options that choose instances, for lists, exports and changes of many.</summary>
internal static class WorkflowFilter
{
    public static readonly Option<string?> Activity =
        EventOptions.Text("--activity", "Only those that wait for this activity, or for its retry");

    private static readonly Option<string[]> Tags = new("--tag") { Description = "Only those with this tag: NAME=VALUE or NAME" };

    private static readonly Option<string?>[] Options =
    [
        new("--status") { Description = "Only those: pending, running, suspended, completed, failed or terminated" },
        new("--name") { Description = "Only those of this workflow" },
        new("--prefix") { Description = "Only those whose ID begins with this, ordered by ID" },
        new("--problem") { Description = "Those with a problem: any, parked, failed, stalled, mismatch, unserved, deadlock or retrying" },
        Activity,
        new("--created-from") { Description = "Only those created since a time, or within a duration such as 2h" },
        new("--created-to") { Description = "Only those created until a time, or at least a duration ago" },
        new("--ended-from") { Description = "Only those that have ended since a time, or within a duration" },
        new("--ended-to") { Description = "Only those that have ended until a time, or at least a duration ago" },
        new("--waited") { Description = "Only those with a wait that has lasted this long, such as 2h" },
    ];

    public static Command WithFilter(this Command command)
    {
        Array.ForEach(Options, command.Options.Add);
        command.Options.Add(Tags);
        return command;
    }

    public static IEnumerable<Option> Given(ParseResult parsed) => ValuesIn(parsed).Select(each => each.Option);

    /// <summary>The given options as query parameters, each followed by an ampersand.</summary>
    public static string QueryOf(ParseResult parsed) =>
        string.Concat(ValuesIn(parsed).Select(each => $"{ParameterOf(each.Option)}={Uri.EscapeDataString(each.Value)}&"));

    private static string ParameterOf(Option option) => option.Name[2..].Replace("-from", "From").Replace("-to", "To");

    private static IEnumerable<(Option Option, string Value)> ValuesIn(ParseResult parsed) =>
    [
        .. Options.Where(option => parsed.GetValue(option) is not null).Select(option => (option, parsed.GetValue(option)!)),
        .. (parsed.GetValue(Tags) ?? []).Select(tag => (Tags, tag)),
    ];
}
