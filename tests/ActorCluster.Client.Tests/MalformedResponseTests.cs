using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client;

/// <summary>A faulty proxy or a wrong address gives exceptions of the API's own family.</summary>
public sealed class MalformedResponseTests
{
    [Theory]
    [InlineData("", "0")]
    [InlineData("00000000020A7F", "0")]
    [InlineData("", "fine")]
    public async Task A_malformed_gRPC_response_leaves_a_write_in_doubt(string hex, string status)
    {
        await using var node = await ScriptedNode.StartAsync(context =>
        {
            context.Response.Headers.GrpcStatus = status;
            return context.Response.Body.WriteAsync(Convert.FromHexString(hex)).AsTask();
        });
        using var client = new ActorClusterClient(node.Address, TimeSpan.Zero);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => client.Keys.PutAsync("k", "v"));
        await Assert.ThrowsAsync<ActorClusterException>(() => client.Keys.GetAsync("k"));
    }
}
