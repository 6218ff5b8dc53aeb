using System.Net;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Http;
using ActorCluster.Server.Cli;
using ActorCluster.Server.Nodes;
using ActorCluster.Telemetry;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

/// <summary>What a node refuses has its reason in the answer, and the command line ends with the exit code for a wrong argument.</summary>
[Collection(nameof(CommandLineNode))]
public sealed class RefusalsSpec(CommandLineNode shared)
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    [Theory]
    [InlineData(2, "status is 'foo'", "saga", "list", "--status", "foo")]
    [InlineData(2, "syntax error", "query", "selec 1")]
    [InlineData(2, "a bounded read needs the greatest age", "kv", "get", "a", "--consistency", "bounded")]
    [InlineData(2, "a bounded read needs the greatest age", "query", "select 1", "--consistency", "bounded")]
    [InlineData(1, "there is no saga 'none'", "saga", "show", "none")]
    [InlineData(1, "there is no file 'none.json' here, and there is no saga definition 'none.json' at this node; it has none", "saga", "start", "none.json")]
    [InlineData(1, "no member is called none", "leader", "move", "none")]
    public async Task AWrongArgumentThatTheNodeFindsEndsWithTheSameCodeAsOthers(int exitCode, string message, params string[] arguments)
    {
        var result = await RunAsync("", arguments);
        Assert.Equal(exitCode, result.ExitCode);
        Assert.Contains(message, Assert.Single(Lines(result.Error)));
    }

    [Theory]
    [InlineData(1_600_000)]
    [InlineData(1_700_000)]
    [InlineData(3_000_000)]
    public async Task AValueThatIsTooLargeIsRefusedWithTheLimit(int size)
    {
        var text = new string('x', size);
        foreach (var arguments in new[] { ["kv", "put", "big", "-"], new[] { "publish", "big" } })
        {
            var result = await RunAsync(text, arguments);
            Assert.Equal(2, result.ExitCode);
            Assert.Contains("actorcluster.requests.max-bytes", Assert.Single(Lines(result.Error)));
        }
    }

    [Theory]
    [InlineData("topics/t/groups/g/fetch", """{"member":"m","redeliverAfterMs":9223372036854775807}""", "redeliverAfterMs")]
    [InlineData("topics/t/groups/g/fetch", """{"member":"m","redeliverAfterMs":-9223372036854775808}""", "redeliverAfterMs")]
    [InlineData("topics/t/groups/g/ack", """{"Member":"m","offset":1}""", "the body needs \"member\"")]
    [InlineData("sagas", """{"sagaId":"s","definition":"d"}""", "the body has \"sagaId\" and no \"id\"")]
    [InlineData("shared/counters/c", """{"added":1}""", "\"added\", which is not known; there are add")]
    [InlineData("sagas", "{\n\"id\":5,}", "the body is not JSON: a comma stands before the end of the object (line 2, position 8, field id)")]
    [InlineData("commands", "{\"operations\": [{]}", "the body is not JSON: a value is missing (line 1, position 18, field operations[0])")]
    [InlineData("sagas", "", "the body is not JSON: it is empty")]
    [InlineData("query?sql=select+zeroblob(2000000000)", null, "too big")]
    [InlineData("query?sql=select+1%00", null, "zero character")]
    public async Task ARequestThatCannotBeIsAnsweredWithTheReason(string path, string? body, string reason)
    {
        var url = $"http://{shared.Node.Http}/v1/{path}";
        using var response = await (body is null ? Http.GetAsync(url) : Http.PostAsync(url, new StringContent(body)));
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        using var json = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        Assert.Equal("invalid", json.RootElement.GetProperty("code").GetString());
        Assert.Contains(reason, json.RootElement.GetProperty("error").GetString());
    }

    [Theory]
    [InlineData("PUT", "registers/mistyped?verson=0", "the query parameter verson is not known; there is version")]
    [InlineData("DELETE", "registers/mistyped?version=1&if=2", "the query parameter if is not known; there is version")]
    [InlineData("GET", "registers/mistyped?version=1", "the query parameter version is not known; there is none")]
    [InlineData("POST", "shared/flags/mistyped?levl=all", "the query parameter levl is not known; there are level, within")]
    [InlineData("GET", "shared/flags/mistyped?wihtin=1s", "the query parameter wihtin is not known; there are level, within")]
    [InlineData("GET", "shared?level=all", "the query parameter level is not known; there is none")]
    public async Task AMistypedQueryParameterIsRefusedAndNothingIsWritten(string method, string path, string error)
    {
        var url = $"http://{shared.Node.Http}/v1";
        using var request = new HttpRequestMessage(new HttpMethod(method), $"{url}/{path}");
        using var response = await Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Equal($$"""{"error":"{{error}}","code":"invalid"}""", await response.Content.ReadAsStringAsync());
        using var register = await Http.GetAsync($"{url}/registers/mistyped");
        Assert.Equal(HttpStatusCode.NotFound, register.StatusCode);
        Assert.StartsWith("""{"value":false""", await Http.GetStringAsync($"{url}/shared/flags/mistyped"));
    }

    /// <summary>Programs of earlier releases send them.</summary>
    [Fact]
    public async Task FieldsThatSagasAndGroupsDoNotKnowAreIgnored()
    {
        var url = $"http://{shared.Node.Http}";
        foreach (var (path, body) in new[]
        {
            ("topics/ignoring/events", "1"),
            ("topics/ignoring/groups/g/fetch", """{"member":"m","redeliverAfter":5000,"client":"c"}"""),
            ("topics/ignoring/groups/g/ack", """{"member":"m","offset":1,"client":"c"}"""),
            ("sagas", $$$"""{"definition":{"name":"d","steps":[{"name":"a","action":{"url":"{{{url}}}/livez","method":"GET"}}]},"client":"c"}"""),
        })
        {
            using var response = await Http.PostAsync($"{url}/v1/{path}", new StringContent(body));
            Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        }
    }

    [Theory]
    [InlineData("GET", "v1/topic", 404, "not_found", "there is no route /v1/topic")]
    [InlineData("PUT", "v1/sagas", 405, "invalid", "/v1/sagas takes GET, POST, and no PUT")]
    public async Task WhatNoRouteTakesIsAnsweredWithTheReason(string method, string path, int status, string code, string error)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://{shared.Node.Http}/{path}");
        using var response = await Http.SendAsync(request);
        Assert.Equal(status, (int)response.StatusCode);
        Assert.Equal($$"""{"error":"{{error}}","code":"{{code}}"}""", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task AnExceptionThatNothingExpectsIsAnsweredWithItsText()
    {
        var context = new DefaultHttpContext();
        context.Response.Body = new MemoryStream();
        await HttpEndpoint.FailAsync(context, new ArithmeticException("one too many"), maxBytes: 1, Akka.Event.NoLogger.Instance);
        Assert.Equal(StatusCodes.Status500InternalServerError, context.Response.StatusCode);
        using var json = JsonDocument.Parse(((MemoryStream)context.Response.Body).ToArray());
        Assert.Equal("internal", json.RootElement.GetProperty("code").GetString());
        Assert.Contains("ArithmeticException: one too many", json.RootElement.GetProperty("error").GetString());
    }

    [Fact]
    public async Task AHostThatIsNotKnownLeavesTheRequestToTheNext()
    {
        Assert.True(Endpoints.IsUnreachable(new HttpRequestException(HttpRequestError.NameResolutionError)));
        Assert.False(Endpoints.IsUnreachable(new HttpRequestException(HttpRequestError.ResponseEnded)));
        Assert.Equal(1, await CommandRun.GuardAsync(() => throw new ArithmeticException()));
    }

    [Fact]
    public async Task AByteOrderMarkIsNoPartOfASagasInputNorOfAQuery()
    {
        var definition = $$$"""{"name":"s","steps":[{"name":"a","action":{"url":"http://{{{shared.Node.Http}}}/v1/topics/done/events","body":"{input}"}}]}""";
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, definition);
            Assert.Equal((0, "marked\n"), await CodeAndOutputAsync("saga", "start", file, "\uFEFF{\"a\":1}", "--id", "marked"));
            Assert.Equal(0, (await RunAsync("", "query", "\uFEFFselect 1")).ExitCode);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [FactNeeding("linux")]
    [Long]
    public async Task LettersThatWouldBeLostAreRefused()
    {
        Assert.Equal(0, (await Tool.RunAsync(OwnProcess.Command("publish", "letters", "\uFFFD", "-e", shared.Node.Client))).ExitCode);
        var own = OwnProcess.Command("publish", "letters", "--endpoints", shared.Node.Client);
        var result = await Tool.RunInShellAsync("""exec "$@" "$(printf '{"name":"J\374rgen"}')" """, own);
        Assert.Equal(2, result.ExitCode);
        Assert.Contains("is not UTF-8", Assert.Single(Lines(result.Error)));
    }

    [TheoryNeeding("linux")]
    [InlineData("kv", "put", "a", "1")]
    [InlineData("publish", "second", "1")]
    public async Task AnEndpointThatDropsWhatItIsSentLeavesTheRequestToTheNext(params string[] arguments)
    {
        using var full = await FullPort.OpenAsync();
        var result = await CommandLine.RunAsync([.. arguments, "--endpoints", $"{full.Address},{shared.Node.Client}"]);
        Assert.Equal((0, ""), (result.ExitCode, result.Error));
    }

    private static string[] Lines(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private async Task<(int ExitCode, string Output)> CodeAndOutputAsync(params string[] arguments)
    {
        var result = await RunAsync("", arguments);
        return (result.ExitCode, result.Output);
    }

    private Task<ToolResult> RunAsync(string input, params string[] arguments) =>
        CommandLine.RunAsync([.. arguments, "--endpoints", shared.Node.Client], input);
}
