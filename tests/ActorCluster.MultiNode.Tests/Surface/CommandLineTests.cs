using System.CommandLine;
using System.CommandLine.Completions;
using ActorCluster.Server.Cli;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Surface;

/// <summary>Commands and options that scripts use.</summary>
public sealed class CommandLineTests
{
    [Fact]
    public void Command_lines_of_earlier_releases_are_understood()
    {
        var program = CommandTree.Create();
        SurfaceRecord.Check("command-line.txt", LinesOf(program, ""), line => program.Parse(line).Errors.Count == 0);
    }

    /// <summary>
    /// The shortest line that each command takes, and one more for each argument, option and word that can be added to it. What is
    /// hidden is for the program's own processes.
    /// </summary>
    private static IEnumerable<string> LinesOf(Command command, string path)
    {
        var needed = command.Arguments.Where(argument => argument.Arity.MinimumNumberOfValues > 0).SelectMany(ValuesOf)
            .Concat(command.Options.Where(option => option.Required).Select(option => $"{option.Name} {ValuesOf(option).First()}"));
        var shortest = string.Join(' ', needed.Prepend(path)).Trim();
        var additions = command.Arguments.Where(argument => argument.Arity.MinimumNumberOfValues == 0).SelectMany(ValuesOf)
            .Concat(command.Options.Where(option => !option.Hidden).SelectMany(AdditionsOf));
        return additions.Select(addition => $"{shortest} {addition}".Trim())
            .Concat(command.Subcommands.Count == 0 ? [shortest] : [])
            .Concat(command.Subcommands.Where(sub => !sub.Hidden).SelectMany(sub => LinesOf(sub, $"{path} {sub.Name}".Trim())));
    }

    private static IEnumerable<string> AdditionsOf(Option option) =>
        from name in option.Aliases.Append(option.Name)
        from value in option.Arity.MaximumNumberOfValues == 0 || option is Option<bool> or Option<bool?> ? [""] : ValuesOf(option)
        let once = $"{name} {value}".Trim()
        from line in option.Arity.MaximumNumberOfValues > 1 ? new[] { once, $"{once} {once}" } : [once]
        select line;

    /// <summary>The words that it takes; where it takes any, a number will do.</summary>
    private static IEnumerable<string> ValuesOf(Symbol symbol) =>
        symbol.GetCompletions(CompletionContext.Empty).Select(word => word.Label).DefaultIfEmpty("1");
}
