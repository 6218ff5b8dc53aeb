using ActorCluster.Access;
using ActorCluster.Client.Wire;
using ActorCluster.Grpc;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Routing;
using ActorCluster.View;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Transport;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>Which of a node's refusals a workflow's client repeats.</summary>
public sealed class RepeatedRefusalTests
{
    private static readonly GrpcRoute Method = new("/start", RouteScope.TaskHub, AccessRule.Anyone, Audited.No);

    [Fact]
    public void Overload_is_repeated_with_its_own_text_and_with_that_of_etcd()
    {
        Answer[] refusals =
        [
            Failures.Overloaded(), Failures.OverRateLimit("shop"), Failures.TooMany(1, 1), Failures.TooManyUncommitted(1),
            Failures.Of(Failure.Types.Code.TooManyRequests, BufferBudget.Refusal),
            Failures.Of(Failure.Types.Code.TooManyRequests, "any other words"),
        ];

        Assert.All(refusals, refusal => Assert.False(Failover.IsFinal(StatusOf(new CommandFailedException(refusal.Failure)))));
        Assert.All(refusals, refusal => Assert.False(Failover.IsFinal(GrpcErrors.Of(refusal.Failure))));
    }

    [Fact]
    public void A_full_disk_and_an_oversized_request_have_the_same_code_but_are_final()
    {
        GrpcException[] refusals =
        [
            StatusOf(new CommandFailedException(new Failure { Code = Failure.Types.Code.NoSpace, Message = "full: repeat it later" })),
            StatusOf(GrpcErrors.Of(Failures.TooLarge(2, 1).Failure)),
        ];

        Assert.All(refusals, refusal => Assert.Equal((GrpcStatusCode.ResourceExhausted, true), (refusal.Code, Failover.IsFinal(refusal))));
    }

    private static GrpcException StatusOf(Exception cause) => GrpcErrors.OfExpected(cause, Method)!;
}
