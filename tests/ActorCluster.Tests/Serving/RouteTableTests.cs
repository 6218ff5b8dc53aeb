using ActorCluster.Hosting;
using ActorCluster.Routing;
using Xunit;

namespace ActorCluster.Tests.Serving;

public sealed class RouteTableTests
{
    private readonly RouteTable _routes = new(FeatureList.All);

    [Fact]
    public void Every_method_of_a_served_gRPC_service_is_declared()
    {
        var described = _routes.Methods.Values.Where(method => method.Describe is not null).ToList();
        var inServices = described.Select(method => method.Describe!()).Distinct().SelectMany(service => service.Methods);

        Assert.Equal(
            inServices.Select(method => $"/{method.Service.FullName}/{method.Name}").Order(),
            described.Select(method => method.Path).Order());
    }

    [Fact]
    public void No_route_is_declared_twice() => Assert.Distinct(_routes.All.Select(route => route.Name));

    [Theory]
    [InlineData("/etcdserverpb.KV/Put", nameof(RouteScope.Space))]
    [InlineData("/etcdserverpb.Maintenance/HashKV", nameof(RouteScope.Space))]
    [InlineData("PUT /v1/topics/{topic}/spread", nameof(RouteScope.Space))]
    [InlineData("/etcdserverpb.Maintenance/Snapshot", nameof(RouteScope.NodeUnlessNamed))]
    [InlineData("GET /ui/api/overview", nameof(RouteScope.NodeUnlessNamed))]
    [InlineData("/etcdserverpb.Auth/RoleGrantPermission", nameof(RouteScope.RolePermissions))]
    [InlineData("/etcdserverpb.Auth/Authenticate", nameof(RouteScope.Cluster))]
    [InlineData("GET /v1/shared", nameof(RouteScope.BesideSpaces))]
    public void A_route_has_the_scope_by_which_nodes_of_earlier_releases_relay_it(string name, string scope) =>
        Assert.Equal(scope, _routes.All.Single(route => route.Name == name).Scope.ToString());
}
