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

    private static IEnumerable<string> CommandsFor(string argument) =>
        CommandTree.Parse([argument]).RootCommandResult.Command.Subcommands.Select(command => command.Name);
}
