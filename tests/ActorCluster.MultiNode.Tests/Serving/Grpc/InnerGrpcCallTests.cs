using ActorCluster.Grpc;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Grpc;

public sealed class InnerGrpcCallTests
{
    [Fact]
    public async Task Sending_and_receiving_leave_the_context_to_the_method()
    {
        var message = new StringValue { Value = "renewed" };
        var call = new InnerGrpcCall(new DefaultHttpContext(), "/method", CancellationToken.None);
        DefaultHttpContext? ofMethod = null;
        await call.RunAsync(context =>
        {
            ofMethod = (DefaultHttpContext)context;
            GrpcFrame.Write(context.Response.BodyWriter, message);
            context.Response.Headers.GrpcStatus = "0";
            return Task.CompletedTask;
        });

        // From now on, any use of the context throws.
        ofMethod!.Uninitialize();
        List<IMessage> received = [];
        await call.SendAsync(message);
        await call.ReceiveAllAsync(StringValue.Parser, response =>
        {
            received.Add(response);
            return Task.CompletedTask;
        });
        Assert.Equal([message], received);
    }
}
