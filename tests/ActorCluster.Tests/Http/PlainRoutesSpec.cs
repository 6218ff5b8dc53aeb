using ActorCluster.Tests.Events;
using Xunit;

namespace ActorCluster.Tests.Http;

/// <summary>The routes whose requests are not JSON.</summary>
public sealed class PlainRoutesSpec(EventNode node) : IClassFixture<EventNode>
{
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
