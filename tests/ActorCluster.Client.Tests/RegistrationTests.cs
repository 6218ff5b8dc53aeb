using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Client;

public sealed class RegistrationTests
{
    [Theory]
    [InlineData("ConnectionStrings:ActorCluster=NODE;User=shop;Password='a;b'")]
    [InlineData("ConnectionStrings:ActorCluster=user=shop;endpoints=NODE;password=old", "ActorClusterClient:Password=a;b")]
    [InlineData("ActorClusterClient:Endpoints:0=NODE", "ActorClusterClient:User=shop", "ActorClusterClient:Password=a;b")]
    public async Task The_configuration_gives_endpoints_and_credentials(params string[] settings)
    {
        string? login = null;
        await using var node = await ScriptedNode.StartAsync(context =>
        {
            login = context.Request.Headers.Authorization;
            return ScriptedNode.PutAsync(context);
        });
        using var host = HostWith([.. settings.Select(setting => setting.Replace("NODE", node.Address))]);
        Assert.Equal(7, await host.Services.GetRequiredService<IKeysClient>().PutAsync("k", "v"));
        Assert.Equal($"Basic {Convert.ToBase64String("shop:a;b"u8)}", login);
    }

    [Theory]
    [InlineData("", "no endpoints")]
    [InlineData("n1", "'n1' is not an endpoint")]
    [InlineData("n1:2379;CaFiel=ca.pem", "cafiel")]
    [InlineData("n1:2379;FollowLeader=no", "true or false")]
    [InlineData("n1:2379;RetryFor=30", "00:00:30")]
    [InlineData("n1:2379;n2:2379", "connection string is invalid")]
    [InlineData("n1:2379;User=shop", "password")]
    public async Task Invalid_settings_fail_the_start(string connectionString, string reason)
    {
        using var host = HostWith([$"ConnectionStrings:ActorCluster={connectionString}"]);
        Assert.Contains(reason, (await Assert.ThrowsAsync<FormatException>(() => host.StartAsync())).Message);
    }

    [Fact]
    public async Task The_JSON_options_reach_events_that_are_read()
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(200, """
            {"lastOffset":1,"nextOffset":2,"events":[{"offset":1,"at":"2030-01-31T12:00:00Z","type":"","key":"","data":{"net-total":5}}]}
            """));
        var json = new JsonSerializerOptions { PropertyNamingPolicy = JsonNamingPolicy.KebabCaseLower };
        await using var services = new ServiceCollection().AddActorClusterClient(node.Address, json).BuildServiceProvider();
        Assert.Equal(new Invoice(5), (await services.GetRequiredService<ITopicsClient>().ReadAsync("t").SingleAsync()).DataAs<Invoice>());
    }

    private static IHost HostWith(string[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine(settings);
        builder.Services.AddActorClusterClient();
        return builder.Build();
    }

    private sealed record Invoice(int NetTotal);
}
