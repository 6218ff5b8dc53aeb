using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Grpc;
using ActorCluster.Workflows.Transport;
using Microsoft.AspNetCore.Http;
using Xunit;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Tests.Client;

public sealed class FailureCodeTests
{
    [Theory]
    [InlineData(Code.NoSpace, ErrorCodes.NoSpace)]
    [InlineData(Code.TooLarge, ErrorCodes.TooLarge)]
    [InlineData(Code.TooManyRequests, ErrorCodes.TooManyRequests)]
    [InlineData(Code.Unavailable, ErrorCodes.Unavailable)]
    [InlineData(Code.OutcomeUnknown, ErrorCodes.OutcomeUnknown)]
    [InlineData(Code.Compacted, ErrorCodes.Compacted)]
    internal void The_code_alone_names_the_cause(Code code, string expected)
    {
        var refusal = GrpcErrors.Of(new() { Code = code, Message = GrpcException.CompactedText });

        Assert.Equal(expected, CallFailedException.Of(Received(refusal)).Code);
    }

    [Theory]
    [InlineData(ErrorCodes.TooManyRequests, false)]
    [InlineData(ErrorCodes.NoSpace, true)]
    public void A_workflow_call_that_finds_no_room_is_repeated_only_after_overload(string code, bool isFinal) =>
        Assert.Equal(isFinal, Failover.IsFinal(Received(new(GrpcStatusCode.ResourceExhausted, "no room") { ErrorCode = code })));

    [Fact]
    public void An_ended_delivery_differs_from_other_conflicts()
    {
        Assert.True(ConflictOf(RequireDelivery.Ended, isEnded: true) is { Code: ErrorCodes.Conflict, IsDeliveryEnded: true });
        Assert.True(ConflictOf("the key has changed", isEnded: false) is { Code: ErrorCodes.Conflict, IsDeliveryEnded: false });

        CallFailedException ConflictOf(string text, bool isEnded) => CallFailedException.Of(
            Received(GrpcErrors.Of(new() { Code = Code.Conflict, Message = text, IsDeliveryEnded = isEnded })));
    }

    private static GrpcException Received(GrpcException refusal)
    {
        var context = new DefaultHttpContext();
        GrpcEndpoint.Refuse(context, refusal);
        Assert.True(context.Response.Headers.Remove("grpc-message"));
        using var response = new HttpResponseMessage();
        foreach (var (name, value) in context.Response.Headers)
        {
            response.Headers.TryAddWithoutValidation(name, value.ToString());
        }

        using var client = new GrpcClient("node.invalid:2379");
        return Assert.Throws<GrpcException>(() => client.ThrowUnlessOk(response));
    }
}
