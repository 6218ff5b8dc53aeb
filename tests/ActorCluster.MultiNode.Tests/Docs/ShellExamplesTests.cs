using System.Text.RegularExpressions;
using ActorCluster.Server.Cli;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Docs;

public sealed partial class ShellExamplesTests
{
    [Fact]
    public void Every_command_in_the_manual_parses()
    {
        var lines = Directory.EnumerateFiles(Manual.PathOf(""), "*.md", SearchOption.AllDirectories)
            .Append(Manual.PathOf("../../README.md"))
            .SelectMany(File.ReadLines)
            .SelectMany(line => Command().Matches(line))
            .Select(command => command.Groups[1].Value)
            .ToList();
        Assert.NotEmpty(lines);
        Assert.All(lines, line =>
        {
            var words = Word().Matches(line).Skip(1).TakeWhile(word => word.Value is not ("#" or "|" or ">"));
            Assert.Empty(CommandTree.Parse([.. words.Select(word => word.Groups["text"].Value)]).Errors);
        });
    }

    [GeneratedRegex(@"^(?:echo .* \| |src/\S+/)?(actorcluster [a-z].*)")]
    private static partial Regex Command();

    [GeneratedRegex("""'(?<text>[^']*)'|"(?<text>[^"]*)"|(?<text>\S+)""")]
    private static partial Regex Word();
}
