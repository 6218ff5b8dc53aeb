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
    internal void The_code_alone_names_the_cause_and_so_does_the_text_of_an_earlier_node(Code code, string expected)
    {
        var refusal = GrpcErrors.Of(new() { Code = code, Message = GrpcException.CompactedText });

        Assert.Equal(expected, CallFailedException.Of(Received(refusal, without: "grpc-message")).Code);
        Assert.Equal(expected, CallFailedException.Of(Received(refusal, without: FailureCodes.Header)).Code);
    }

    [Theory]
    [InlineData("nothing was applied; repeat it later", false)]
    [InlineData("the disk is full", true)]
    public void A_workflow_call_to_an_earlier_node_is_repeated_only_after_overload(string text, bool isFinal) =>
        Assert.Equal(isFinal, Failover.IsFinal(Received(new(GrpcStatusCode.ResourceExhausted, text), without: FailureCodes.Header)));

    [Theory]
    [InlineData("grpc-message")]
    [InlineData(FailureCodes.Header)]
    public void An_ended_delivery_differs_from_other_conflicts(string without)
    {
        Assert.True(ConflictOf(RequireDelivery.Ended, isEnded: true) is { Code: ErrorCodes.Conflict, IsDeliveryEnded: true });
        Assert.True(ConflictOf("the key has changed", isEnded: false) is { Code: ErrorCodes.Conflict, IsDeliveryEnded: false });

        CallFailedException ConflictOf(string text, bool isEnded) => CallFailedException.Of(
            Received(GrpcErrors.Of(new() { Code = Code.Conflict, Message = text, IsDeliveryEnded = isEnded }), without));
    }

    private static GrpcException Received(GrpcException refusal, string without)
    {
        var context = new DefaultHttpContext();
        GrpcEndpoint.Refuse(context, refusal);
        Assert.True(context.Response.Headers.Remove(without));
        using var response = new HttpResponseMessage();
        foreach (var (name, value) in context.Response.Headers)
        {
            response.Headers.TryAddWithoutValidation(name, value.ToString());
        }

        using var client = new GrpcClient("node.invalid:2379");
        return Assert.Throws<GrpcException>(() => client.ThrowUnlessOk(response));
    }
}
