using System.Text.Json;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

[Collection(nameof(CommandLineNode))]
public sealed class SearchCommandTests(CommandLineNode shared)
{
    [Fact]
    public async Task A_search_that_stops_early_says_how_to_continue()
    {
        foreach (var shop in new[] { "o'neil=1", "other", "o'neil=1" })
        {
            Assert.Equal(0, (await shared.Node.RunAsync("publish", "searched", """{"id":1050}""", "--header", $"shop={shop}")).ExitCode);
        }

        string[] search = ["topic", "search", "searched", "1050", "--header", "shop=o'neil=1"];
        var first = await shared.Node.RunAsync([.. search, "--count", "1"]);
        Assert.Equal((0, 1, "1 found in 1 of 3 events; continue with --cursor 2-3"), (first.ExitCode, OffsetOf(first), first.Error.Trim()));
        Assert.Equal(3, OffsetOf(await shared.Node.RunAsync([.. search, "--cursor", "2-3"])));

        var byAge = await shared.Node.RunAsync([.. search, "--since", "1h", "--count", "1"]);
        var advice = byAge.Error.Trim().Split("continue with ")[1];
        Assert.Matches(@"^--since \d{4}-\S+Z --cursor 2-3$", advice);
        Assert.Equal(3, OffsetOf(await shared.Node.RunAsync([.. search, .. advice.Split(' ')])));

        var tail = shared.Node.RunAsync("topic", "search", "searched", "--follow", "--from", "1", "--where", "$.id = 7", "--count", "1");
        await shared.Node.RunAsync("publish", "searched", """{"id":7}""");
        Assert.Equal(4, OffsetOf(await tail));
    }

    [Theory]
    [InlineData("--since", "yesterday", "an age like 15m")]
    [InlineData("--header", "shop", "NAME=VALUE")]
    [InlineData("--where", "$.id ~ 1", "at position 6")]
    public async Task An_invalid_criterion_is_explained(string option, string value, string advice)
    {
        var run = await shared.Node.RunAsync("topic", "search", "searched", option, value);
        Assert.True(run.ExitCode == 2 && run.Error.Contains(advice), run.ToString());
    }

    private static long OffsetOf(ToolResult run) => JsonElement.Parse(run.Output).GetProperty("offset").GetInt64();
}
