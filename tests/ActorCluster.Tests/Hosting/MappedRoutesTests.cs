using System.Net;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Hosting;

public sealed class MappedRoutesTests
{
    [Fact]
    public async Task Routes_that_nobody_guards_fail_the_start()
    {
        await using var app = Build();
        app.MapActorCluster();

        Assert.Contains("RequireAuthorization", (await Assert.ThrowsAsync<InvalidOperationException>(() => app.StartAsync())).Message);
    }

    [Fact]
    public async Task The_policy_of_an_outer_group_guards_the_routes()
    {
        await using var app = Build();
        app.MapGroup("/admin").RequireAuthorization().MapActorCluster();
        await app.StartAsync();

        Assert.Equal(HttpStatusCode.Unauthorized, (await app.GetTestClient().GetAsync("/admin/cluster/v1/topics")).StatusCode);
        await app.StopAsync();
    }

    [Fact]
    public async Task The_logins_of_the_cluster_guard_the_routes_and_they_close_when_those_end()
    {
        await using var app = Build();
        app.MapActorCluster();
        var auth = app.Services.GetRequiredService<IActorCluster>().Auth;
        await auth.AddUserAsync("root", "made-up");
        await auth.EnableAsync();
        await app.StartAsync();
        Assert.Equal(HttpStatusCode.Unauthorized, (await app.GetTestClient().GetAsync("/cluster/v1/topics")).StatusCode);

        await auth.DisableAsync();

        Assert.Equal(HttpStatusCode.Forbidden, (await app.GetTestClient().GetAsync("/cluster/v1/topics")).StatusCode);
        await app.StopAsync();
    }

    private static WebApplication Build()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseTestServer();
        builder.Services.AddRouting().UseActorClusterTestNode().AddAuthorization().AddAuthentication().AddBearerToken();
        return builder.Build();
    }
}
