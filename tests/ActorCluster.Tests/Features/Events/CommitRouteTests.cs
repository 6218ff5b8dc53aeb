using Xunit;

namespace ActorCluster.Tests.Events;

public sealed class CommitRouteTests(EventNode node) : IClassFixture<EventNode>
{
    private const string Route = "POST /v1/commit";

    [Fact]
    public async Task A_commit_takes_text_and_JSON_and_is_repeated_with_an_idempotency_key()
    {
        const string Body = """
            {"conditions": [{"key": "ü", "exists": false}], "put": [{"key": "ü", "value": "text"}, {"key": "j", "value": {"n": 1.50}}],
             "publish": [{"topic": "plain", "events": [{"type": "t", "data": {"n": 1}}]}]}
            """;

        Assert.False((await node.CallAsync(200, Route, Body, "Idempotency-Key: a")).GetProperty("isRepeat").GetBoolean());
        Assert.True((await node.CallAsync(200, Route, Body, "Idempotency-Key: a")).GetProperty("isRepeat").GetBoolean());
        Assert.Contains("key 'ü' exists", $"{await node.CallAsync(409, Route, Body)}");

        Assert.Equal("text", $"{(await node.Client.Keys.GetAsync("ü"))?.Value}");
        Assert.Equal("""{"n": 1.50}""", $"{(await node.Client.Keys.GetAsync("j"))?.Value}");
        Assert.Equal(1, (await node.CallAsync(200, "GET plain")).GetProperty("events").GetInt32());
    }

    [Fact]
    public async Task A_repeated_request_id_only_acknowledges_its_event()
    {
        const string Writes = """ "requestId": "r", "put": [{"key": "once", "value": 1}], "startWorkflows": [{"name": "flow"}]""";
        await node.CallAsync(201, "POST held/events", """[{"type": "t", "data": 1}]""");
        var generation = (await node.CallAsync(200, "POST held/groups/g/receive", """{"member": "m"}""")).GetProperty("generation");
        var held = $$"""{"topic": "held", "group": "g", "member": "m", "generation": {{generation}}, "offset": 1, "delivery": 1}""";
        Assert.False(await IsKnownAsync());

        var first = await node.CallAsync(200, Route, $"{{{Writes}}}");
        var repeat = await node.CallAsync(200, Route, $"{{{Writes}, \"acknowledge\": {held}}}");

        Assert.True(await IsKnownAsync());
        Assert.Equal((false, true), (first.GetProperty("isRepeat").GetBoolean(), repeat.GetProperty("isRepeat").GetBoolean()));
        Assert.Equal($"{first.GetProperty("workflowIds")}", $"{repeat.GetProperty("workflowIds")}");
        Assert.Equal(1, (await node.Client.Keys.GetAsync("once"))!.Version);
        Assert.Equal(1, (await node.Client.Topics.GetGroupAsync("held", "g"))!.Position);

        async Task<bool> IsKnownAsync() =>
            (await node.CallAsync(200, Route, """{"requestId": "r"}""")).GetProperty("isRepeat").GetBoolean();
    }

    [Theory]
    [InlineData("{'requestId': '', 'delete': [{'key': 'k'}]}", "requestId")]
    [InlineData("{}", "the commit is empty")]
    [InlineData("[]", "must be a JSON object")]
    [InlineData("{'condition': []}", "not known")]
    [InlineData("{'conditions': [], 'conditions': []}", "twice")]
    [InlineData("{'put': {}}", "must be an array")]
    [InlineData("{'conditions': [{'key': 'k', 'version': null}]}", "conditions[0]: give exactly one of exists")]
    [InlineData("{'conditions': [{'key': 'k', 'version': 1, 'value': 1}]}", "exactly one")]
    [InlineData("{'conditions': [{'key': 'k', 'version': -1}]}", "conditions[0]")]
    [InlineData("{'put': [{'key': '', 'value': 1}]}", "put[0]: the key is empty")]
    [InlineData("{'put': [{'key': 'k', 'valueBase64': '!'}]}", "not base64")]
    [InlineData("{'put': [{'key': 'k', 'value': 1}], 'delete': [{'key': 'k'}]}", "written twice")]
    [InlineData("{'publish': [{'topic': 'a/b', 'events': [1]}]}", "a name has")]
    [InlineData("{'start': [{'id': 's'}]}", "start[0]")]
    public async Task A_wrong_body_is_told_its_cause(string body, string cause) =>
        Assert.Contains(cause, $"{await node.CallAsync(400, Route, body.Replace('\'', '"'))}");
}
