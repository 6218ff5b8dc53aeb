using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using ActorCluster.Tests.Events;
using ActorCluster.Workflows;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;
using static ActorCluster.Tests.Client.Contracts.Orders;

namespace ActorCluster.Tests.Client.Contracts;

/// <summary>Instances of a service whose user has only the permissions that its first build needs.</summary>
public sealed class RolloutTests : IAsyncLifetime
{
    private readonly EventNode _node = new() { MoreSettings = "auth.bcrypt-cost = 4" };
    private ActorClusterClient _root = null!;
    private Builds _builds = null!;

    private string Login => $"Endpoints={_node.Node.Settings.Self.Client};User=shop;Password=secret";

    public async Task InitializeAsync()
    {
        await _node.InitializeAsync();
        _root = _node.Node.CreateClient();
        _builds = new(Login);
        await _root.Auth.AddUserAsync("root", "secret");
        await _root.Auth.AddUserAsync("shop", "secret");
        await _root.Auth.AddRoleAsync("shop");
        await _root.Auth.GrantRoleAsync("shop", "shop");
        await _root.Auth.EnableAsync();
    }

    public async Task DisposeAsync()
    {
        _builds.Dispose();
        _root.Dispose();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task A_build_without_a_permission_stops_at_the_first_instance_while_the_others_pay_every_order()
    {
        const int Count = 30;
        await GrantAsync("+topics/orders", "+groups/orders/payments", "paid/");
        List<IHost> old = [await _builds.StartAsync(Paying("payments")), await _builds.StartAsync(Paying("payments"))];
        await Task.WhenAll(old.Select(host => Builds.WaitForAsync(host, HealthStatus.Healthy)));

        var first = await _builds.StartAsync(Paying("charges"));
        for (var order = 0; order < Count; order++)
        {
            await _root.Topics.PublishAsync($"o{order}", new First.OrderPlaced(order, Status.Placed));
            Assert.Equal(HealthStatus.Unhealthy, (await Builds.HealthOfAsync(first)).Status);
        }

        await Builds.WaitForAsync(first, HealthStatus.Unhealthy, "+groups/orders/charges");
        foreach (var order in Enumerable.Range(0, Count))
        {
            await Eventually.HoldsAsync($"order {order} is paid", async () => await _root.Keys.GetAsync($"paid/o{order}") is not null);
        }

        await GrantAsync("+groups/orders/charges");
        await Builds.WaitForAsync(first, HealthStatus.Healthy);
        await _root.Auth.RevokeRoleAsync("shop", "shop");
        await Builds.WaitForAsync(first, HealthStatus.Degraded);
    }

    [Fact]
    public async Task A_refused_worker_keeps_its_instance_unready()
    {
        await GrantAsync("+topics/orders");
        var build = new Build(services => services.AddWorkflows(tasks => tasks.AddActivityFunc("charge", _ => Task.CompletedTask)));

        var latest = await _builds.StartAsync(build);

        await Builds.WaitForAsync(latest, HealthStatus.Unhealthy, "workflows: ");
        await GrantAsync("+");
        await Builds.WaitForAsync(latest, HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_service_of_tenants_needs_one_space_that_accepts_it_and_no_permission_in_the_default_one()
    {
        await _root.Spaces.CreateAsync("t-a");
        await _root.Spaces.CreateAsync("t-b");
        await GrantAsync("+spaces/t-a/+topics/", "+spaces/t-b/+topics/");

        var host = await _builds.StartAsync(new(services => services.AddConsumer<Pay>("payments", options => options.Spaces = "t-*")));

        await Builds.WaitForAsync(host, HealthStatus.Unhealthy, "+groups/orders/payments");
        await GrantAsync("+spaces/t-b/+groups/");
        await Builds.WaitForAsync(host, HealthStatus.Degraded);
        Assert.Equal(1, (await _root.Calls.GetAsync("/v1/services/shop/contract", default)).Read<StoredContract>().Version);

        await RecordAsync(_root.Calls, version: 1);
        var calls = ((ActorClusterClient)Builds.ClusterOf(host)).Calls.InSpace(null);
        var denial = await Assert.ThrowsAsync<ActorClusterException>(() => RecordAsync(calls, version: 2));
        var stale = await Assert.ThrowsAsync<ActorClusterException>(() => RecordAsync(_root.Calls, version: 1));
        Assert.Equal((ErrorCodes.PermissionDenied, ErrorCodes.Conflict), (denial.Code, stale.Code));

        static Task RecordAsync(ClusterCalls calls, long version) => calls.SendAsync(
            new ApiRequest(HttpMethod.Put, "/v1/contracts/other", Json.Of(new StoredContract(version, "h"))),
            Repetition.OnlyIfNotDone, default);
    }

    private static Build Paying(string group) => new(services => services.AddConsumer<Pay>(group));

    private async Task GrantAsync(params string[] prefixes)
    {
        foreach (var prefix in prefixes)
        {
            await _root.Auth.GrantPermissionAsync("shop", RolePermission.ForPrefix(PermittedAccess.ReadWrite, prefix));
        }
    }

    private sealed class Pay(IKeysClient keys) : ITopicHandler<First.OrderPlaced>
    {
        public Task HandleAsync(TopicEvent<First.OrderPlaced> placed, CancellationToken cancellationToken) =>
            keys.PutAsync($"paid/{placed.Key}", "yes");
    }
}
