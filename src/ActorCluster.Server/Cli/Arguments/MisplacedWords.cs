using System.CommandLine;

namespace ActorCluster.Server.Cli.Arguments;

/// <summary>Command lines that the parser refuses, but that git or etcdctl would take.</summary>
internal static class MisplacedWords
{
    /// <summary>Turns <c>help kv</c> and <c>kv help</c> into <c>kv --help</c>; null for other lines.</summary>
    public static string[]? AsHelp(ParseResult parsed, string[] arguments) => arguments switch
    {
        ["help", .. var command] when !command.Any(word => word.StartsWith('-')) => [.. command, "--help"],
        [var group, "help"] when parsed.CommandResult.Command.Subcommands.Count > 0 => [group, "--help"],
        _ => null,
    };

    /// <summary>What to type if the first word is an option of the command, or a command without its group; otherwise null.</summary>
    public static string? Advice(ParseResult parsed, string[] arguments)
    {
        var first = arguments.FirstOrDefault("").Split('=')[0];
        if (!parsed.UnmatchedTokens.Contains(arguments.FirstOrDefault()))
        {
            return null;
        }

        var options = parsed.CommandResult.Command.Parents.OfType<Command>().Append(parsed.CommandResult.Command)
            .SelectMany(command => command.Options);
        if (options.Any(option => option.Name == first || option.Aliases.Contains(first)))
        {
            return $"put {first} behind the command, like all options";
        }

        string[] commands =
        [
            .. from parent in parsed.RootCommandResult.Command.Subcommands
               where parent.Subcommands.Any(command => command.Name == first)
               select $"'{parent.Name} {first}'",
        ];
        return commands.Length > 0 ? $"'{first}' is no command by itself; did you mean {string.Join(" or ", commands)}?" : null;
    }
}
