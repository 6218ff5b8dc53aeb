extern alias Template;

using System.Text.RegularExpressions;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Services.Shop;
using ActorCluster.Workflows;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using ShopTables = Template::ActorCluster.TemplateShop.ShopTables;

namespace ActorCluster.MultiNode.Tests.Services;

/// <summary>What operators and the service's own user see of one fault of the template's service.</summary>
public sealed class OneWarningTests : IAsyncLifetime
{
    private const string Password = "made-up";
    private const string Secret = "card 4711 is unknown";

    private static readonly string[] Names = ["n1", "n2", "n3"];

    private ServedNode[] _nodes = [];
    private ActorClusterClient _root = null!;
    private ActorClusterClient _user = null!;
    private IHost _shop = null!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _shop.StopAsync();
        _shop.Dispose();
        _user?.Dispose();
        _root?.Dispose();
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task The_leader_alone_warns_of_held_calls_and_only_root_sees_the_message_of_their_error()
    {
        const string Held = "10 calls of activity 'Charge' wait behind open circuits; the last error: System.IO.IOException";
        await StartWithAuthenticationAsync();
        await PlaceAsync(10);
        await Eventually.HoldsAsync("each node counts the calls", () =>
            _nodes.All(node => node.Node.Replica.WorkflowHealth.Held.All is [{ Waiting: 10 }]));

        await WhenOnlyLineMatchesAsync(_root, $"^{Held}: {Secret}$");
        await WhenOnlyLineMatchesAsync(_user, $"^{Held}$");
        Assert.Contains(Secret, $"{await _root.Calls.GetAsync(ServiceList.Path, default)}");
        Assert.DoesNotContain(Secret, $"{await _user.Calls.GetAsync(ServiceList.Path, default)}");
        Assert.DoesNotContain(Secret, $"{await _user.Calls.GetAsync("/ui/api/overview", default)}");
    }

    [Fact]
    public async Task A_table_that_fails_has_no_line_beside_that_of_its_service()
    {
        await StartWithAuthenticationAsync();
        await using var scope = _shop.Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<Template::OrderService>().ListAsync();
        await scope.ServiceProvider.GetRequiredService<Template::OrderDb>().Database.ExecuteSqlRawAsync("DROP TABLE Orders");
        await PlaceAsync(1, total: BrokenBank.Accepted);
        await Eventually.HoldsAsync("the table fails", async () =>
            $"{await _root.Calls.GetAsync("/v1/tables", default)}".Contains("failing", StringComparison.Ordinal));

        await WhenOnlyLineMatchesAsync(_root, "^instance .* of service 'orders' .* its table 'Orders' .*no such table");
    }

    [Fact]
    public async Task The_status_prints_the_held_calls_of_a_named_space_once()
    {
        var node = await ServedNode.AloneAsync();
        _nodes = [node];
        await node.RunAsync("space", "create", "acme");
        _shop = await StartShopAsync($"Endpoints={node.Client};Space=acme", node);
        await PlaceAsync(10);

        var status = await Eventually.GetAsync("the node warns", async () =>
            (await node.RunAsync("status")).Output is var text && text.Contains("warns: space acme: 10 calls") ? text : null);

        Assert.Single(status.Split('\n'), line => line.Contains("behind open circuits"));
    }

    private async Task StartWithAuthenticationAsync()
    {
        var settings = string.Concat(Names.Select(ServedNode.Member)) + "actorcluster.auth.bcrypt-cost = 4";
        _nodes = [.. Names.Select(name => new ServedNode(name, settings))];
        await Task.WhenAll(_nodes.Select(node => node.StartAsync()));
        await Task.WhenAll(_nodes.Select(node => node.Node.WhenServing)).WaitAsync(ServedNode.Patience);
        var endpoints = string.Join(',', _nodes.Select(node => node.Client));
        _root = new(new ActorClusterClientOptions { Endpoints = endpoints, User = "root", Password = Password });
        _user = new(new ActorClusterClientOptions { Endpoints = endpoints, User = "shop", Password = Password });
        await _root.Auth.AddUserAsync("root", Password);
        await _root.AddServiceUserAsync("shop", Password, ShopDeployment.Permissions);
        await _root.Auth.EnableAsync();
        _shop = await StartShopAsync($"Endpoints={endpoints};User=shop;Password={Password}", _nodes[0]);
    }

    private static Task<IHost> StartShopAsync(string cluster, ServedNode node) => new HostBuilder().ConfigureServices(services =>
    {
        services.AddActorClusterClient(cluster);
        ShopTables.AddOrdersIn(services, db => db.UseSqlite($"Data Source={Path.Combine(node.Folder, "orders.db")};Pooling=false"));
        services.AddSingleton<Template::Bank, BrokenBank>();
    }).StartAsync();

    private static async Task WhenOnlyLineMatchesAsync(ActorClusterClient viewer, string pattern)
    {
        List<string> lines = [];
        var late = await Record.ExceptionAsync(() => Eventually.HoldsAsync("the overview has one line", async () =>
        {
            lines = await viewer.ReadOverviewAsync();
            return lines is [var only] && Regex.IsMatch(only, pattern);
        }));
        Assert.True(late is null, $"{late?.Message}: {string.Join(" | ", lines)}");
    }

    private async Task PlaceAsync(int count, uint total = 5)
    {
        await using var scope = _shop.Services.CreateAsyncScope();
        foreach (var order in Enumerable.Range(1, count))
        {
            await scope.ServiceProvider.GetRequiredService<Template::OrderService>().PlaceAsync($"{order}", new("tea", total));
        }
    }

    private sealed class BrokenBank : Template::Bank
    {
        public const uint Accepted = 1;

        public override Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop) =>
            total == Accepted ? base.ChargeAsync(idempotencyKey, total, stop) : throw new IOException(Secret);
    }
}
