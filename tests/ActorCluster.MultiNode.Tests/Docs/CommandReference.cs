using System.CommandLine;
using System.CommandLine.Completions;

namespace ActorCluster.MultiNode.Tests.Docs;

/// <summary>Writes the reference of commands as paragraphs of Markdown. A section describes each parameter once.</summary>
internal static class CommandReference
{
    public static IEnumerable<string> Of(Command program)
    {
        var sections = program.Subcommands.Where(command => !command.Hidden).ToList();
        var commands = sections.SelectMany(section => Runnable(section, section.Name)).ToList();
        var clients = commands.FindAll(entry => entry.Has("--endpoints"));
        var readers = commands.FindAll(entry => entry.Has("--consistency"));
        var common = OptionsOfMost(clients);
        var ofReads = OptionsOfMost(readers).Select(Describe).Except(common.Select(Describe)).ToList();

        yield return string.Join(", ", sections.Select(section => $"[{section.Name}](#{section.Name})"));
        yield return "## Common options";
        yield return $"All commands take these, except {PathsOf(commands.Except(clients))}:";
        yield return Manual.List(common.Select(option => Describe(option) + ExceptionsTo(option, clients)));
        yield return $"For {PathsOf(readers)}:";
        yield return Manual.List(ofReads);

        foreach (var client in clients)
        {
            client.Parameters.RemoveAll(common.Select(Describe).Concat(ofReads).Contains);
        }

        foreach (var section in commands.GroupBy(entry => entry.Path.Split(' ')[0]))
        {
            yield return $"## {section.Key}";
            foreach (var paragraph in Section([.. section]))
            {
                yield return paragraph;
            }
        }
    }

    /// <summary>Lists the commands with their own parameters, and then the parameters that several of them share.</summary>
    private static IEnumerable<string> Section(List<Entry> commands)
    {
        var uses =
            from entry in commands
            from parameter in entry.Parameters
            group entry.Path.Split(' ', 2)[^1] by parameter;
        var shared = uses.Where(users => users.Count() > 1).ToList();

        yield return Manual.List(commands.Select(entry => Describe(entry, shared.Select(users => users.Key))));
        foreach (var parameters in shared.GroupBy(users => Manual.Code(users), users => users.Key))
        {
            yield return $"For {parameters.Key}:";
            yield return Manual.List(parameters);
        }
    }

    private static IEnumerable<Entry> Runnable(Command command, string path)
    {
        var below = command.Subcommands.Where(each => !each.Hidden).SelectMany(each => Runnable(each, $"{path} {each.Name}"));
        if (command.Subcommands.Count > 0 && command.Options.Count == 0)
        {
            return below;
        }

        // A description such as "The key." adds nothing to the command's synopsis.
        var arguments = command.Arguments.Where(argument => Meaning(argument).Split(' ') is not ["The", _]).Select(Describe);
        var options = command.Options.Where(option => !option.Hidden).Select(Describe);
        return below.Prepend(new Entry(path, command, [.. arguments, .. options]));
    }

    private static List<Option> OptionsOfMost(List<Entry> commands) =>
    [
        .. from entry in commands
           from option in entry.Command.Options
           group option by Describe(option) into uses
           where uses.Count() > commands.Count / 2
           select uses.First(),
    ];

    private static string ExceptionsTo(Option option, List<Entry> commands)
    {
        var without = commands.FindAll(entry => !entry.Has(option.Name));
        return without.Count > 0 ? $" Not for {PathsOf(without)}." : "";
    }

    private static string PathsOf(IEnumerable<Entry> commands) => Manual.Code(commands.Select(entry => entry.Path));

    private static string Describe(Entry entry, IEnumerable<string> shared)
    {
        var required = entry.Command.Options.Where(option => option.Required).Select(option => $"{option.Name} VALUE");
        var synopsis = string.Join(' ', entry.Command.Arguments.Select(NameOf).Concat(required).Prepend(entry.Path));
        var own = entry.Parameters.Except(shared).Select(parameter => $"\n  - {parameter}");
        return $"**`{synopsis}`**: {Sentence(entry.Command)}{string.Concat(own)}";
    }

    private static string Describe(Argument argument) => $"`{argument.Name.ToUpperInvariant()}`: {Meaning(argument)}";

    private static string Describe(Option option)
    {
        var isFlag = option.ValueType == typeof(bool) || option.ValueType == typeof(bool?);
        var names = Manual.Code(option.Aliases.Order(StringComparer.Ordinal).Append(option.Name + (isFlag ? "" : " VALUE")));
        var meaning = isFlag ? Sentence(option) : Meaning(option, option.HasDefaultValue ? option.GetDefaultValue() : null);
        return $"{names}: {meaning}";
    }

    private static string NameOf(Argument argument)
    {
        var name = argument.Name.ToUpperInvariant() + (argument.Arity.MaximumNumberOfValues > 1 ? "..." : "");
        var isOptional = argument.HasDefaultValue || argument.Arity.MinimumNumberOfValues == 0;
        return isOptional ? $"[{name}]" : name;
    }

    private static string Meaning(Argument argument) => Meaning(argument, argument.HasDefaultValue ? argument.GetDefaultValue() : null);

    private static string Meaning(Symbol symbol, object? fallback)
    {
        var choices = Manual.Code(symbol.GetCompletions(CompletionContext.Empty).Select(word => word.Label));
        return Sentence(symbol) + (choices.Length > 0 ? $" One of {choices}." : "") + (fallback is null ? "" : $" Default: `{fallback}`.");
    }

    private static string Sentence(Symbol symbol) =>
        symbol.Description is [.., not ('.' or '?' or ':')] text ? $"{text}." : symbol.Description ?? "";

    /// <summary>A command that can be run, and the descriptions of its arguments and options.</summary>
    private sealed record Entry(string Path, Command Command, List<string> Parameters)
    {
        public bool Has(string option) => Command.Options.Any(each => each.Name == option);
    }
}
