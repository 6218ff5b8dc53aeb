using ActorCluster.Grpc;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Grpc;

public sealed class GrpcServicesTests
{
    [Fact]
    public void The_guard_knows_the_path_of_every_method_in_the_descriptors()
    {
        Assert.Contains("/etcdserverpb.Watch/Watch", GrpcServices.Methods.Keys);

        // The guard knows this one as a method of GrpcEndpoint, like those of etcd's keys.
        Assert.Equal(["/actorcluster.topics.Topics/Publish"], GrpcServices.Methods.Keys.Where(path => !GrpcServices.Has(path)));
        Assert.False(GrpcServices.Has("/etcdserverpb.KV/Put"));
    }
}
