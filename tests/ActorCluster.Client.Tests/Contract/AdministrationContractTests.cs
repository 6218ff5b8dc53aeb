using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace ActorCluster.Tests.Client.Contract;

public sealed class AdministrationContractTests(ContractCluster fixture) : ContractSuite(fixture)
{
    [Theory, BothTransports]
    public async Task Permissions_bind_other_clients_and_leave_open_streams_of_this_one_alone(Transport transport)
    {
        var cluster = Over(transport);
        await using var watch = cluster.Keys.WatchAsync(Name, new() { From = await cluster.Keys.PutAsync(Name, "a") }).GetAsyncEnumerator();
        await NextAsync(watch);
        await cluster.Auth.AddUserAsync(Name, "pw");
        await cluster.Auth.AddRoleAsync(Name);
        await cluster.Auth.GrantPermissionAsync(Name, new RolePermission(PermittedAccess.Write, Name));
        await cluster.Auth.GrantRoleAsync(Name, Name);

        await using var user = Application($"{Fixture.Anonymous};User={Name};Password=pw");
        var keys = user.GetRequiredService<IKeysClient>();
        Assert.Equal(await keys.PutAsync(Name, "b"), (await NextAsync(watch)).Revision);
        await AssertRefusedAsync(ErrorCodes.PermissionDenied, () => keys.GetAsync(Name));
        Assert.Equal(HealthStatus.Healthy, await HealthOfAsync(user));

        await using var anonymous = Application(Fixture.Anonymous);
        await AssertRefusedAsync(ErrorCodes.Unauthenticated, () => anonymous.GetRequiredService<ITopicsClient>().ListAsync());
        Assert.Equal(HealthStatus.Unhealthy, await HealthOfAsync(anonymous));
    }

    [Theory, BothTransports]
    public async Task The_only_member_leads_and_is_healthy(Transport transport)
    {
        var members = Over(transport).Members;
        Assert.Equal("n1", (await members.ListAsync()).Single().Name);
        Assert.Equal(MemberStanding.Leader, (await members.GetStatusAsync()).Single().Role);
        Assert.Equal(HealthStatus.Healthy, await HealthOfAsync(Fixture.ServicesOf(transport)));
        await AssertRefusedAsync(ErrorCodes.NotFound, () => members.RemoveAsync("n9"));
    }

    [Theory, BothTransports]
    public async Task A_backup_is_streamed(Transport transport)
    {
        var cluster = Over(transport);
        var value = new byte[300_000];
        new Random(2).NextBytes(value);
        await cluster.Keys.PutAsync(Name, value);
        using var file = new MemoryStream();
        Assert.Equal((await cluster.Backups.SaveAsync(file)).Length, file.Length);
        Assert.True(file.Length > value.Length);
    }

    [Theory, BothTransports]
    public async Task A_breaker_is_isolated_and_reset(Transport transport)
    {
        var (breakers, name) = (Over(transport).Breakers, $"{Name}/pay out");
        await breakers.IsolateAsync(name);
        Assert.Equal(BreakerPosition.Isolated, (await breakers.ListAsync()).Breakers.Single(each => each.Name == name).State);
        Assert.Equal(BreakerPosition.Closed, (await breakers.ResetAsync(name)).Single().State);
    }

    [Theory, BothTransports]
    public async Task Disposing_of_a_client_ends_only_its_own_streams(Transport transport)
    {
        await using var remote = Application($"{Fixture.Anonymous};User=root;Password=pw");
        var own = transport == Transport.InProcess ? Fixture.Node.CreateClient() : remote.GetRequiredService<IActorCluster>();
        await own.Topics.PublishAsync(Name, new NewEvent("", "", "1"));
        await using var events = own.Topics.SubscribeAsync(Name).GetAsyncEnumerator();
        await NextAsync(events);
        var waiting = NextAsync(events);

        ((IDisposable)own).Dispose();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
        Assert.NotNull(await Over(transport).Topics.GetAsync(Name));
    }

    private static ServiceProvider Application(string connectionString) =>
        new ServiceCollection().AddLogging().AddActorClusterClient(connectionString).BuildServiceProvider();

    private static async Task<HealthStatus> HealthOfAsync(IServiceProvider services) =>
        (await services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries[ActorClusterServices.HealthCheck].Status;
}
