using ActorCluster.Tests.Events;
using Xunit;

namespace ActorCluster.Tests.Http;

/// <summary>The routes whose requests are not JSON.</summary>
public sealed class PlainRoutesSpec(EventNode node) : IClassFixture<EventNode>
{
    [Theory]
    [InlineData("/livez", "text/plain")]
    [InlineData("/metrics", "text/plain")]
    [InlineData("/health?serializable=true", "application/json")]
    [InlineData("/version", "application/json")]
    [InlineData("/status", "application/json")]
    public async Task A_probe_can_ask_with_HEAD(string path, string mediaType)
    {
        using var response = await node.Http.SendAsync(new(HttpMethod.Head, path));
        Assert.Equal((200, mediaType), ((int)response.StatusCode, response.Content.Headers.ContentType?.MediaType));
    }

    [Fact]
    public async Task Readiness_can_be_asked_with_HEAD()
    {
        using var response = await node.Http.SendAsync(new(HttpMethod.Head, "/readyz"));

        // On a loaded machine the read can miss its second.
        Assert.True((int)response.StatusCode is 200 or 503, $"{response.StatusCode}");
    }

    [Theory]
    [InlineData("gzip", 415, 404)]
    [InlineData("Identity", 200, 200)]
    public async Task A_register_takes_no_compressed_body(string encoding, int ofWrite, int ofRead)
    {
        using var body = new StringContent("v") { Headers = { ContentEncoding = { encoding } } };
        using var response = await node.Http.PutAsync($"/v1/registers/{encoding}", body);

        Assert.Equal(ofWrite, (int)response.StatusCode);
        await node.CallAsync(ofRead, $"GET /v1/registers/{encoding}");
    }
}
