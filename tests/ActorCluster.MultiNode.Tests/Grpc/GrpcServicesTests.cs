using ActorCluster.Grpc;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Grpc;

public sealed class GrpcServicesTests
{
    [Fact]
    public void The_guard_knows_the_path_of_every_method_in_the_descriptors()
    {
        Assert.Contains("/etcdserverpb.Watch/Watch", GrpcServices.Methods.Keys);
        Assert.All(GrpcServices.Methods.Keys, path => Assert.True(GrpcServices.Has(path)));
        Assert.False(GrpcServices.Has("/etcdserverpb.KV/Put"));
    }
}
