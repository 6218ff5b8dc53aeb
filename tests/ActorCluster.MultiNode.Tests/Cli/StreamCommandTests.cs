using System.Text.Json;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

public sealed class StreamCommandTests
{
    [Fact]
    public async Task Streams_and_routing_work_from_the_command_line()
    {
        await using var node = await ServedNode.AloneAsync();
        await RunAsync("publish", "t", "1", "--key", "a b", "--type", "opened", "--expected-version", "0");
        await RunAsync("publish", "t", "2", "--key", "a b", "--type", "paid", "--expected-version", "1");
        var late = await node.RunAsync("publish", "t", "3", "--key", "a b", "--expected-version", "1");
        Assert.True(late.ExitCode != 0 && late.Error.Contains("is 2, not 1"), late.ToString());
        Assert.Equal("2", await RunAsync("stream", "version", "t", "a b"));
        Assert.Equal("paid", TypeOf(await RunAsync("stream", "read", "t", "a b", "--backwards", "--count", "1")));

        await RunAsync("group", "create", "t", "g", "--type", "remind*", "--where", "$ > 4");
        await RunAsync("group", "pause", "t", "g");
        Assert.Contains("is paused", (await node.RunAsync("group", "list", "t")).Error);
        await RunAsync("group", "resume", "t", "g");
        await RunAsync("publish", "t", "5", "--type", "reminder", "--delay", "100ms", "--expires-after", "1h");
        Assert.Equal("reminder", TypeOf(await RunAsync("subscribe", "t", "--group", "g", "--shared", "--count", "1")));
        Assert.Equal("2", await RunAsync("stream", "erase", "t", "a b"));

        async Task<string> RunAsync(params string[] arguments)
        {
            var run = await node.RunAsync(arguments);
            Assert.True(run.ExitCode == 0, run.ToString());
            return run.Output.Trim();
        }

        static string? TypeOf(string line) => JsonElement.Parse(line).GetProperty("type").GetString();
    }
}
