using System.CommandLine;
using System.CommandLine.Completions;

namespace ActorCluster.MultiNode.Tests.Docs;

/// <summary>Writes the reference of commands as paragraphs of Markdown.</summary>
internal static class CommandReference
{
    private const string Endpoints = "--endpoints";
    private static readonly string[] Headings = ["Parameter", "Meaning"];

    public static IEnumerable<string> Of(Command program)
    {
        var commands = Below(program, "").ToList();
        var common = commands.SelectMany(each => each.Command.Options).GroupBy(Identity)
            .Where(uses => uses.Count() > commands.Count / 2).Select(uses => uses.First()).ToList();

        yield return string.Join(" · ", program.Subcommands.Where(each => !each.Hidden).Select(each => $"[{each.Name}](#{each.Name})"));
        yield return "## Common options";
        yield return Manual.Table(Headings, common.Select(Row));
        foreach (var (path, command) in commands)
        {
            var isClient = command.Options.Any(option => option.Name == Endpoints);
            var own = command.Options.Where(option => !option.Hidden).ExceptBy(isClient ? common.Select(Identity) : [], Identity);
            yield return $"{(path.Contains(' ') ? "###" : "##")} {path}";
            yield return Sentence(command) + (isClient ? CommonOptionsOf(command, common) : "");
            yield return Manual.Table(Headings, command.Arguments.Select(Row).Concat(own.Select(Row)));
        }
    }

    private static IEnumerable<(string Path, Command Command)> Below(Command parent, string prefix) => parent.Subcommands
        .Where(command => !command.Hidden)
        .SelectMany(command => Below(command, $"{prefix}{command.Name} ").Prepend((prefix + command.Name, command)));

    private static string CommonOptionsOf(Command command, List<Option> common)
    {
        var missing = Manual.Code(common.Select(option => option.Name).Except(command.Options.Select(option => option.Name)));
        return $" Takes the [common options](#common-options){(missing.Length > 0 ? $" except {missing}" : "")}.";
    }

    private static string Identity(Option option) => string.Concat(Row(option));

    private static string[] Row(Argument argument)
    {
        var name = argument.Name.ToUpperInvariant() + (argument.Arity.MaximumNumberOfValues > 1 ? "..." : "");
        var isOptional = argument.HasDefaultValue || argument.Arity.MinimumNumberOfValues == 0;
        var fallback = argument.HasDefaultValue ? argument.GetDefaultValue() : null;
        return [Manual.Code(isOptional ? $"[{name}]" : name), Meaning(argument, fallback)];
    }

    private static string[] Row(Option option)
    {
        var isFlag = option.ValueType == typeof(bool) || option.ValueType == typeof(bool?);
        var names = Manual.Code(option.Aliases.Order(StringComparer.Ordinal).Append(option.Name + (isFlag ? "" : " VALUE")));
        var meaning = isFlag ? Sentence(option) : Meaning(option, option.HasDefaultValue ? option.GetDefaultValue() : null);
        return [names, option.Required ? $"{meaning} Required." : meaning];
    }

    private static string Meaning(Symbol symbol, object? fallback)
    {
        var choices = Manual.Code(symbol.GetCompletions(CompletionContext.Empty).Select(word => word.Label));
        return Sentence(symbol) + (choices.Length > 0 ? $" One of {choices}." : "") + (fallback is null ? "" : $" Default: `{fallback}`.");
    }

    private static string Sentence(Symbol symbol) =>
        symbol.Description is [.., not ('.' or '?' or ':')] text ? $"{text}." : symbol.Description ?? "";
}
