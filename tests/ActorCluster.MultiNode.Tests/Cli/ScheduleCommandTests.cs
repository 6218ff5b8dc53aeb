using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

[Collection(nameof(CommandLineNode))]
public sealed class ScheduleCommandTests(CommandLineNode shared)
{
    [Fact]
    public async Task A_schedule_is_put_shown_triggered_and_deleted()
    {
        string[] when = ["--cron", "0 9 * * MON", "--time-zone", "America/New_York", "--start-at", "2100-01-01"];
        var put = await RunAsync(["put", "weekly", "{\"a\": [1]}", "--publish", "ticks", .. when]);
        Assert.Contains("2100-01-04 09:00:00 -05:00", put.Output);
        Assert.Matches("status +paused", (await RunAsync("pause", "weekly")).Output);
        Assert.StartsWith("weekly:", (await RunAsync("trigger", "weekly")).Output);
        Assert.Matches("weekly +paused .* event ticks +triggered", (await RunAsync("list", "--prefix", "week")).Output);
        Assert.Contains("\"a\":", (await CommandLine.RunAsync("subscribe", "ticks", "--count", "1", "-e", shared.Node.Client)).Output);
        Assert.Equal(0, (await RunAsync("delete", "weekly")).ExitCode);
        Assert.Contains("schedule 'weekly' does not exist", (await RunAsync("show", "weekly")).Error);
    }

    [Theory]
    [InlineData("--every 1h", "exactly one of saga, workflow and publish")]
    [InlineData("--every 7 --publish t", "--every")]
    [InlineData("--every 1h --saga s --type t", "--type and --key need --publish")]
    [InlineData("--every 1h --publish t --missed some", "it must be once, all, skip")]
    [InlineData("{ --every 1h --publish t", "the input is not JSON")]
    public async Task A_wrong_argument_is_refused_by_name(string arguments, string problem)
    {
        var run = await RunAsync(["put", "wrong", .. arguments.Split(' ')]);
        Assert.Equal(2, run.ExitCode);
        Assert.Contains(problem, run.Error);
    }

    private Task<ToolResult> RunAsync(params string[] arguments) =>
        CommandLine.RunAsync(["schedule", .. arguments, "-e", shared.Node.Client]);
}
