using ActorCluster.Tests.Events;
using Xunit;

namespace ActorCluster.Tests.Http;

public sealed class OddRequestsSpec(EventNode node) : IClassFixture<EventNode>
{
    [Theory]
    [InlineData(400, "GET /v1/query?sql=select+$a&param.a=1&param.a=2", null, "param.a is given 2 times")]
    [InlineData(200, "GET /v1/topics?prefx=b", null, "is ignored; known: prefix")]
    [InlineData(400, "POST /v1/commands", """{"operations": [{"put": {"key": "YQ=="}}, {}]}""", "operations[1] is empty")]
    public async Task A_mistake_is_named(int status, string request, string? body, string text) =>
        Assert.Contains(text, (await node.CallAsync(status, request, body)).GetRawText());

    [Fact]
    public async Task The_deepest_transaction_that_the_gateway_takes_is_answered()
    {
        var nested = Enumerable.Range(0, 20)
            .Aggregate("""{"request_put": {"key": "ZA=="}}""", (inner, _) => $$"""{"request_txn": {"success": [{{inner}}]} }""");
        using var response = await node.Http.PostAsync("/v3/kv/txn", new StringContent($$"""{"success": [{{nested}}]}"""));
        Assert.Contains("response_put", await response.Content.ReadAsStringAsync());
    }
}
