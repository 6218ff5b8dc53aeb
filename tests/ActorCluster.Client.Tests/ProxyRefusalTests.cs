using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client;

public sealed class ProxyRefusalTests
{
    [Theory]
    [InlineData(400, ErrorCodes.Invalid)]
    [InlineData(401, ErrorCodes.Unauthenticated)]
    [InlineData(403, ErrorCodes.PermissionDenied)]
    [InlineData(413, ErrorCodes.TooLarge)]
    [InlineData(429, ErrorCodes.TooManyRequests)]
    public async Task A_bare_status_is_a_refusal(int status, string code)
    {
        await using var proxy = await ScriptedNode.StartAsync(ScriptedNode.Json(status, "<html>"));
        using var client = new ActorClusterClient(proxy.Address, retryFor: TimeSpan.Zero);
        Assert.Equal(code, (await Assert.ThrowsAsync<ActorClusterException>(() => client.Sagas.StartAsync("order"))).Code);
    }

    [Theory]
    [InlineData(400, "<html>")]
    [InlineData(403, "<html>")]
    [InlineData(413, "<html>")]
    [InlineData(413, """{"error": "this node has a lower limit", "code": "too_large"}""")]
    public async Task A_refusal_before_the_log_says_nothing_about_an_earlier_attempt(int status, string body)
    {
        await using var proxy = await ScriptedNode.StartAsync(ScriptedNode.Lose, ScriptedNode.Json(status, body));
        using var client = new ActorClusterClient(proxy.Address);
        var unknown = await Assert.ThrowsAsync<OutcomeUnknownException>(() => client.Sagas.StartAsync("order"));
        Assert.StartsWith("an earlier attempt may have been applied", unknown.Message);
    }
}
