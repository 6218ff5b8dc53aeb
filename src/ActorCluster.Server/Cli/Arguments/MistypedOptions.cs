using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using ActorCluster.Server.Cli.Keys;

namespace ActorCluster.Server.Cli.Arguments;

/// <summary>
/// The parser takes an unknown option for an argument where one is still free: <c>publish orders --kye=a</c> publishes that text.
/// The user may mean that text, so the command still runs.
/// </summary>
internal static partial class MistypedOptions
{
    /// <summary>One warning for each such argument before <c>--</c>. The options of the program behind <c>lock</c> are its own.</summary>
    public static IEnumerable<string> Warnings(ParseResult parsed)
    {
        var unescaped = parsed.Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash).Select(token => token.Value).ToHashSet();
        return
            from argument in parsed.CommandResult.Children.OfType<ArgumentResult>()
            from token in argument.Argument.Name == LockCommand.ProgramArgument ? argument.Tokens.Take(1) : argument.Tokens
            where LooksLikeOption().IsMatch(token.Value) && unescaped.Contains(token.Value)
            select $"warning: '{PlainText.OneLine(token.Value)}' is not an option of '{parsed.CommandResult.Command.Name}', "
                + $"and is taken as <{argument.Argument.Name}>; if that is meant, put -- before it";
    }

    [GeneratedRegex("^--?[A-Za-z][A-Za-z-]*(=|$)")]
    private static partial Regex LooksLikeOption();
}
