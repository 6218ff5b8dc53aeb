using System.IO.Pipelines;
using ActorCluster.Client.Wire;
using ActorCluster.Grpc;
using ActorCluster.Telemetry;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Grpc;

public sealed class GrpcFrameTests
{
    [Fact]
    public async Task A_stream_that_the_client_resets_is_no_failure_of_the_node()
    {
        var pipe = new Pipe();
        await pipe.Writer.CompleteAsync(new IOException("The client reset the request stream."));

        var end = await Assert.ThrowsAsync<GrpcException>(
            async () => await GrpcFrame.ReadAsync(pipe.Reader, new DefaultHttpContext(), 100, uploads: null));

        Assert.Equal(RequestOutcome.Canceled, GrpcErrors.OutcomeOf(end.Code));
    }
}
