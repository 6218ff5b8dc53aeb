using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Cli;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Sagas;

/// <summary>Sagas in real processes: undone where a step fails, carried on where the leader dies in the middle of one.</summary>
public sealed class SagaSpec(SharedCluster shared) : IClassFixture<SharedCluster>, IAsyncLifetime
{
    private readonly ConcurrentQueue<string> calls = new();
    private readonly TaskCompletionSource entered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource release = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private WebApplication services = null!;
    private string address = "";

    public async Task InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        services = builder.Build();
        services.MapPost("/{name}", AnswerAsync);
        await services.StartAsync();
        address = services.Urls.Single();
    }

    public async Task DisposeAsync() => await services.DisposeAsync();

    [Fact]
    public async Task AFailedStepUndoesTheOnesBeforeItLastFirst()
    {
        var cluster = shared.Cluster;
        using var client = cluster.Client();
        var saga = await RunAsync(client, "s1", Definition("first", "second", "refused"));
        Assert.Equal("compensated", saga.GetProperty("status").GetString());
        Assert.Equal(["first", "second", "refused", "undo-second", "undo-first"], calls.Distinct().Select(call => call.Split(' ')[0]));
    }

    [Fact]
    public async Task ALeaderThatDiesInTheMiddleOfAStepIsFollowedByOneThatDoesItAgainUnderTheSameKey()
    {
        var cluster = shared.Cluster;
        using var client = cluster.Client();
        await StartAsync(client, "s2", Definition("first", "slow", "last"));
        await entered.Task;
        var (leader, before) = (await cluster.LeaderAsync(), calls.Count);
        await LocalCluster.KillAsync(leader);
        await Eventually.HoldsAsync("the step is done again", () => calls.Count > before);
        release.SetResult();
        var saga = await EndAsync(client, "s2");
        Assert.Equal("completed", saga.GetProperty("status").GetString());
        Assert.DoesNotContain(calls.Skip(before), call => call.StartsWith("first ", StringComparison.Ordinal));
        Assert.Single(calls.Where(call => call.StartsWith("slow ", StringComparison.Ordinal)).Distinct());
        await cluster.WhenServingAsync();
    }

    [Fact]
    public async Task WhatUsersAndServicesWroteIsPrintedOnOneLineAndAStuckSagaIsBroughtToItsEndByHand()
    {
        const string Odd = """{"name": "o\u001b[31m\nd", "action": {"url": "ADDRESS/odd"}, "compensation": {"url": "ADDRESS/{outputs.first.none}"}}, """;
        const string Shown = @"o\u001b[31m\nd";
        const string Refused = """{"name": "refused",""";
        var odd = Odd.Replace("ADDRESS", address, StringComparison.Ordinal);
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, Definition("first", "refused").Replace(Refused, odd + Refused, StringComparison.Ordinal));
        var ended = await RunAsync("start", file, """{"cut":"\ud83d"}""", "--id", "s3", "--wait");
        File.Delete(file);
        Assert.Equal((1, ""), (ended.ExitCode, ended.Error));
        Assert.Contains($"s3  test  stuck\nstuck at {Shown}: there is no value for {{outputs.first.none}}\n", ended.Output, StringComparison.Ordinal);
        foreach (var printed in (ToolResult[])[ended, await RunAsync("show", "s3"), await RunAsync("list")])
        {
            Assert.Contains(Shown, printed.Output, StringComparison.Ordinal);
            Assert.DoesNotContain("\u001b[31m", printed.Output, StringComparison.Ordinal);
        }

        Assert.Matches("refused +action +1 +failed +POST", ended.Output);
        Assert.Equal(["1 saga is stuck: 'actorcluster saga list --status stuck' lists them"], await WarningsAsync());

        Assert.Contains("it is too late", (await RunAsync("skip", "s3", "o\u001b[31m\nd", "--action")).Error, StringComparison.Ordinal);
        Assert.Equal("s3  compensated", (await RunAsync("retry", "s3", "--undone", "o\u001b[31m\nd")).Output.Trim());
        Assert.Empty(await WarningsAsync());
        Assert.Equal(["first", "refused", "undo-first"], calls.Distinct().Select(call => call.Split(' ')[0]).Where(name => name != "odd"));
    }

    [Fact]
    public async Task ASagaThatWaitsIsMovedByHand()
    {
        // "busy" is tried again after a minute.
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, Definition("first", "busy", "last").Replace("\"steps\"", "\"backoff\": {\"min\": \"1m\", \"max\": \"1m\"}, \"steps\"", StringComparison.Ordinal));
        Assert.Equal("m:1", (await RunAsync("start", file, "--id", "m:1")).Output.Trim());
        File.Delete(file);
        await Eventually.HoldsAsync("the saga waits", async () => (await RunAsync("show", "m:1")).Output.Contains("next: action of busy, attempt 2, at ", StringComparison.Ordinal));
        Assert.Equal("m:1  running", (await RunAsync("skip", "m:1", "busy", "--result", """{"by": "hand"}""")).Output.Trim());
        using var http = new HttpClient();
        using var ended = JsonDocument.Parse(await http.GetStringAsync($"http://{shared.Cluster.Nodes[1].Http}/v1/sagas/m:1?wait=30s"));
        Assert.Equal("completed", ended.RootElement.GetProperty("status").GetString());
        Assert.Equal("hand", ended.RootElement.GetProperty("outputs").GetProperty("busy").GetProperty("by").GetString());

        Assert.Equal("m:2", (await RunAsync("again", "m:1", "--id", "m:2")).Output.Trim());
        await Eventually.HoldsAsync("the saga waits", async () => (await RunAsync("show", "m:2")).Output.Contains("next: ", StringComparison.Ordinal));
        Assert.Equal("m:2  compensating", (await RunAsync("cancel", "m:2", "--reason", "it rains")).Output.Trim());
        using var undone = JsonDocument.Parse(await http.GetStringAsync($"http://{shared.Cluster.Nodes[2].Http}/v1/sagas/m:2?wait=30s"));
        Assert.Equal("busy: canceled: it rains", undone.RootElement.GetProperty("error").GetString());
        Assert.Equal(["undo-busy", "undo-first"], calls.Distinct().Select(call => call.Split(' ')[0]).TakeLast(2));
        Assert.Contains("m:1 is completed", (await RunAsync("cancel", "m:1")).Error.Replace("'", "", StringComparison.Ordinal), StringComparison.Ordinal);
    }

    [Fact, Long]
    public async Task ALeaderThatDiesInACompensationIsFollowedByOneThatUndoesTheRestInOrder()
    {
        using var client = shared.Cluster.Client();
        await StartAsync(client, "c1", Definition("first", "second", "refused").Replace("undo-second", "slow"));
        await entered.Task;
        await LocalCluster.KillAsync(await shared.Cluster.LeaderAsync());
        release.SetResult();
        Assert.Equal("compensated", (await EndAsync(client, "c1")).GetProperty("status").GetString());
        Assert.Equal(["slow c1/1/compensation", "undo-first c1/0/compensation"], calls.Distinct().TakeLast(2));
        Assert.True(calls.Count(call => call == "slow c1/1/compensation") >= 2);
        await shared.Cluster.WhenServingAsync();
    }

    [Fact]
    public async Task AServiceThatDoesNotAnswerWithinTheTimeOfItsStepIsAskedToUndoIt()
    {
        using var client = shared.Cluster.Client();
        var definition = Definition("first", "slow", "last").Replace("\"slow\",", """ "slow", "timeout": "300ms", "maxAttempts": 1,""");
        var saga = await RunAsync(client, "t1", definition);
        release.SetResult();
        Assert.Equal("compensated", saga.GetProperty("status").GetString());

        // The step's time limit is also its compensation's, which may therefore be repeated.
        var names = calls.Select(call => call.Split(' ')[0]).Where(name => name != "slow").Distinct();
        Assert.Equal(["first", "undo-slow", "undo-first"], names);
    }

    [Fact, Long]
    public async Task AThousandSagasInCallsInWaitsAndInAQueueEndAfterAFullStop()
    {
        var definition = $$"""
            {"name": "many", "limits": {"running": 900}, "stepTimeout": "5m", "steps": [
              {"name": "slow", "when": {"value": "{input}", "lessThan": 100}, "action": {"url": "{{address}}/slow"} },
              {"name": "open", "event": {"topic": "doors", "type": "open", "key": "all"} },
              {"name": "last", "action": {"url": "{{address}}/last"} }]}
            """;
        using var client = new ActorCluster.Client.ActorClusterClient(string.Join(',', shared.Cluster.Nodes.Select(node => node.Client)));
        var many = new ParallelOptions { MaxDegreeOfParallelism = 50 };
        await Parallel.ForAsync(0, 1000, many, async (i, token) => await client.Sagas.StartAsync(definition, i, $"many-{i}", token));
        await shared.Cluster.StopAndStartAsync();
        release.SetResult();
        using var again = shared.Cluster.Client();
        await again.CallAsync(HttpMethod.Post, "/v1/topics/doors/events", """{"type": "open", "key": "all", "data": 1}""", default);
        await Eventually.HoldsAsync("all have ended", async () =>
            (await again.CallAsync(HttpMethod.Get, "/v1/sagas?definition=many&status=running&limit=1", null, default))
                .GetProperty("sagas").GetArrayLength() == 0);
        Assert.Equal(1100, calls.Distinct().Count());
    }

    [Fact]
    public async Task TheCommandLineDelaysMendsSignalsAndDeletesASaga()
    {
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, Definition("refused").Replace("[", """[{"name": "ask", "signal": "yes"}, """));
        await RunAsync("start", file, "--id", "d1", "--delay", "2d");
        File.Delete(file);
        Assert.Contains("d1", (await RunAsync("list", "--waiting", "start", "--since", "1h")).Output, StringComparison.Ordinal);
        Assert.Equal("d1  running", (await RunAsync("mend", "d1", "--step", "refused", "--url", $"{address}/last")).Output.Trim());
        await RunAsync("signal", "d1", "yes", """{"by": "Ada"}""");
        await RunAsync("retry", "d1");
        var ended = await RunAsync("show", "d1", "--wait");
        Assert.Equal(0, ended.ExitCode);
        Assert.Matches("""ask +action +1 +succeeded +\{"by":"Ada"}""", ended.Output);
        Assert.Equal("d1  deleted", (await RunAsync("delete", "d1")).Output.Trim());
    }

    [Theory]
    [InlineData("/v1/sagas", """{"definition":"{}"}""", "there is no saga definition '{}'")]
    [InlineData("/v1/sagas?waiting=godot", null, "it must be start, limit")]
    [InlineData("/v1/sagas?since=yesterday", null, "it must be a time")]
    [InlineData("/v1/sagas", """{"definition":"a","delay":"soon"}""", "it must be a duration")]
    [InlineData("/v1/sagas/s9?wait=1h", null, "it must be a duration of up to 10m")]
    [InlineData("/v1/sagas/s9/skip", "", "name the step: ?step=NAME")]
    [InlineData("/v1/sagas", """{"like":"s9"}""", "saga 's9' does not exist")]
    [InlineData("/v1/sagas", """{"definition":"\ud83d"}""", "half of a surrogate pair is no text")]
    [InlineData("/v1/sagas/s9/retry?undone=a", "", "saga 's9' does not exist")]
    [InlineData("/v1/commands", """{"operations":[{"startSaga":{"id":"s9","definition":"none","steps":["a"]}}]}""", "there is no saga definition 'none'")]
    public async Task WhatCannotBeDoneIsRefusedWithTheReason(string route, string? body, string reason)
    {
        using var http = new HttpClient();
        var url = $"http://{shared.Cluster.Nodes[0].Http}{route}";
        using var answer = body is null ? await http.GetAsync(url) : await http.PostAsync(url, new StringContent(body));
        Assert.InRange((int)answer.StatusCode, 400, 499);
        Assert.Contains(reason, await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    /// <summary>Of the first node, once it has applied what is committed now.</summary>
    private async Task<IEnumerable<string?>> WarningsAsync()
    {
        using var http = new HttpClient();
        var node = $"http://{shared.Cluster.Nodes[0].Http}";
        (await http.GetAsync($"{node}/v1/topics")).EnsureSuccessStatusCode();
        using var status = JsonDocument.Parse(await http.GetStringAsync($"{node}/status"));
        return [.. status.RootElement.GetProperty("warnings").EnumerateArray().Select(warning => warning.GetString())];
    }

    private Task<ToolResult> RunAsync(params string[] arguments) =>
        CommandLine.RunAsync(["saga", .. arguments, "--endpoints", string.Join(',', shared.Cluster.Nodes.Select(node => node.Client))]);

    private async Task AnswerAsync(HttpContext context, string name)
    {
        calls.Enqueue($"{name} {context.Request.Headers["Idempotency-Key"]}");
        if (name == "slow")
        {
            entered.TrySetResult();
            await release.Task.WaitAsync(context.RequestAborted);
        }

        context.Response.StatusCode = name switch
        {
            "refused" => StatusCodes.Status409Conflict,
            "busy" => StatusCodes.Status503ServiceUnavailable,
            _ => StatusCodes.Status200OK,
        };
        await context.Response.WriteAsJsonAsync(new { name, why = string.Join(' ', Enumerable.Repeat("because", 50)) });
    }

    private string Definition(params string[] steps)
    {
        var list = steps.Select(step => $$"""
            {"name": "{{step}}", "action": {"url": "{{address}}/{{step}}" }, "compensation": {"url": "{{address}}/undo-{{step}}" } }
            """);
        return $$"""{"name": "test", "steps": [{{string.Join(", ", list)}}]}""";
    }

    private static async Task<JsonElement> RunAsync(ClusterClient client, string id, string definition)
    {
        await StartAsync(client, id, definition);
        return await EndAsync(client, id);
    }

    private static Task StartAsync(ClusterClient client, string id, string definition) => client.CallAsync(
        HttpMethod.Post, "/v1/sagas", $$$"""{"id": "{{{id}}}", "definition": {{{definition}}}, "input": {}}""", CancellationToken.None);

    private static async Task<JsonElement> EndAsync(ClusterClient client, string id)
    {
        var saga = default(JsonElement);
        await Eventually.HoldsAsync($"saga {id} ends", async () =>
        {
            try
            {
                saga = await client.CallAsync(HttpMethod.Get, $"/v1/sagas/{id}", null, CancellationToken.None);
                return saga.GetProperty("status").GetString() is "completed" or "compensated" or "stuck";
            }
            catch (Exception e) when (e is ActorCluster.Client.Wire.GrpcException or HttpRequestException)
            {
                return false; // No leader at the moment.
            }
        });
        return saga;
    }
}
