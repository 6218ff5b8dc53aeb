using ActorCluster.Tests.Client;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

public sealed class SagaCommandTests
{
    private const string Completed = """{"id":"drawn","status":"completed"}""";

    [Fact]
    public async Task Waiting_for_a_saga_outlives_its_connection()
    {
        var run = await StartAndWaitAsync(ScriptedNode.Lose, ScriptedNode.Json(200, Completed));
        Assert.Equal((0, Completed), (run.ExitCode, run.Output.Trim()));
    }

    [Fact]
    public async Task A_failed_wait_names_the_saga_that_has_begun()
    {
        var run = await StartAndWaitAsync(ScriptedNode.Json(403, """{"error": "no permission", "code": "permission_denied"}"""));
        Assert.Equal((1, "error: saga 'drawn' has begun, but its end is not known: no permission"), (run.ExitCode, run.Error.Trim()));
    }

    [Fact]
    public async Task A_saga_that_has_ended_is_not_waited_for()
    {
        await using var node = await ScriptedNode.StartAsync(
            ScriptedNode.Json(200, """{"id":"s","status":"completed","history":[]}"""), ScriptedNode.Json(403, "{}"));
        var run = await CommandLine.RunAsync($"saga show s --wait --consistency local -o json -e {node.Address}".Split(' '));
        Assert.True(run.ExitCode == 0, run.ToString());
    }

    private static async Task<ToolResult> StartAndWaitAsync(params Func<Microsoft.AspNetCore.Http.HttpContext, Task>[] answers)
    {
        await using var node = await ScriptedNode.StartAsync([ScriptedNode.Json(201, """{"id": "drawn"}"""), .. answers]);
        return await CommandLine.RunAsync("saga", "start", "order", "--wait", "-o", "json", "-e", node.Address);
    }
}
