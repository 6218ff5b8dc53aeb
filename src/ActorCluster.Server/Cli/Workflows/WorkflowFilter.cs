using System.CommandLine;
using ActorCluster.Server.Cli.Events;

namespace ActorCluster.Server.Cli.Workflows;

/// <summary>The options that choose instances, for lists, exports and changes of many.</summary>
internal static class WorkflowFilter
{
    public static readonly Option<string?> Activity =
        EventOptions.Text("--activity", "Only those that wait for this activity, or for its retry");

    private static readonly Option<string?>[] Options =
    [
        new("--status") { Description = "Only those: pending, running, suspended, completed, failed or terminated" },
        new("--name") { Description = "Only those of this workflow" },
        new("--prefix") { Description = "Only those whose ID begins with this, ordered by ID" },
        new("--problem") { Description = "Only those with a problem: any, parked, mismatch, unserved or retrying" },
        Activity,
    ];

    public static Command WithFilter(this Command command)
    {
        Array.ForEach(Options, command.Options.Add);
        return command;
    }

    public static IEnumerable<Option<string?>> Given(ParseResult parsed) => Options.Where(option => parsed.GetValue(option) is not null);

    /// <summary>The given options as query parameters, each followed by an ampersand.</summary>
    public static string QueryOf(ParseResult parsed) =>
        string.Concat(Given(parsed).Select(option => $"{option.Name[2..]}={Uri.EscapeDataString(parsed.GetValue(option)!)}&"));
}
