using System.CommandLine.Help;
using ActorCluster.Server.Cli;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

public sealed class CommandTreeTests
{
    [Fact]
    public void A_command_line_creates_only_the_command_that_it_names() =>
        Assert.All(CommandTree.Create().Subcommands, command => Assert.Equal([command.Name], CommandsFor(command.Name)));

    [Theory]
    [InlineData("--help")]
    [InlineData("statsu")]
    public void Help_and_suggestions_know_all_commands(string argument) =>
        Assert.Equal(CommandTree.Create().Subcommands.Select(command => command.Name), CommandsFor(argument));

    [Theory]
    [InlineData("help", "actorcluster")]
    [InlineData("help kv put", "put")]
    [InlineData("kv help", "kv")]
    public void The_word_help_in_the_place_of_a_command_asks_for_help(string line, string command)
    {
        var parsed = CommandTree.Parse(line.Split(' '));
        Assert.IsType<HelpAction>(parsed.Action);
        Assert.Equal(command, parsed.CommandResult.Command.Name);
    }

    [Theory]
    [InlineData("kv get help")]
    [InlineData("kv get help a b c")]
    public void The_word_help_in_the_place_of_an_argument_is_data(string line) =>
        Assert.IsNotType<HelpAction>(CommandTree.Parse(line.Split(' ')).Action);

    [Theory]
    [InlineData("-e 127.0.0.1:1 status", "put -e behind the command")]
    [InlineData("--endpoints=127.0.0.1:1 kv get a", "put --endpoints behind the command")]
    [InlineData("put a b", "'kv put'")]
    public void The_habits_of_etcdctl_are_told_what_to_type(string line, string advice) =>
        Assert.Contains(advice, Assert.Throws<FormatException>(() => CommandTree.Parse(line.Split(' '))).Message);

    private static IEnumerable<string> CommandsFor(string argument) =>
        CommandTree.Parse([argument]).RootCommandResult.Command.Subcommands.Select(command => command.Name);
}
