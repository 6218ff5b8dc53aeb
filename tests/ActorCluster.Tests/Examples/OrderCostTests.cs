extern alias Template;

using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Examples;

/// <summary>Counts the work of the project template's requests. A change that saves work updates these lists too.</summary>
public sealed class OrderCostTests : IAsyncLifetime
{
    private const int MaxRequests = 100;
    private const int MinMatches = 5;

    private readonly CostRecorder _recorder = new();
    private ActorClusterTestHost _host = null!;
    private int _orders;

    public async Task InitializeAsync() => _host = await ActorClusterTestHost.StartAsync(services =>
    {
        services.AddActorCluster();
        services.AddClusterApi(provider => _recorder.ClientOf(provider.GetRequiredService<ClusterNode>()));
        Template::Registration.AddOrders(services);
        services.ConfigureDbContext<Template::OrderDb>(db => db.AddInterceptors(_recorder));
        services.AddSingleton<Template::Bank>(new WaitingBank(() => WhenLastRowIsAsync("placed")));
    });

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Fact]
    public Task An_order_takes_this_work_from_its_command_to_its_paid_row() => AssertCostAsync(PayOrderAsync, """
        2 calls
          1 /actorcluster.commits.Commits/Commit
          1 /actorcluster.workflows.Workers/CompleteWork
        2 log entries
          1 CompleteWork
          1 RequireKeys + RequireStreamVersion + StartWorkflow + Publish + RecordFirstTurn
        8 SQL statements
          2 BEGIN
          2 COMMIT
          2 INSERT Orders
          2 UPDATE ActorClusterProjections
        """);

    /// <summary>The wait makes one query, which reads the table's position and whether a row of it is still there.</summary>
    [Fact]
    public async Task A_list_takes_this_work_when_the_table_has_caught_up()
    {
        await PayOrderAsync();
        await AssertCostAsync(ListAsync, """
            1 calls
              1 /v1/topics/orders/erasures
            0 log entries
            2 SQL statements
              2 SELECT Orders
            """);
    }

    /// <summary>
    /// Heartbeats and periodic checks add work to some requests, so the request is repeated, and its most frequent cost counts. The
    /// recording has no gaps: work that follows a request late counts for the next one.
    /// </summary>
    private async Task AssertCostAsync(Func<Task> request, string expected)
    {
        List<string> costs = [];
        while (true)
        {
            await request();
            costs.Add(await _recorder.TakeAsync(_host.Services.GetRequiredService<ClusterNode>()));
            var (usual, times) = costs.CountBy(cost => cost).MaxBy(same => same.Value);
            if (times >= MinMatches && usual == expected.ReplaceLineEndings("\n"))
            {
                return;
            }

            Assert.True(costs.Count < MaxRequests, $"Expected:\n{expected}\n\nBut {times} of {costs.Count} requests took:\n{usual}");
        }
    }

    private async Task PayOrderAsync()
    {
        await using var scope = _host.Services.CreateAsyncScope();
        Assert.True(await scope.ServiceProvider.GetRequiredService<Template::OrderService>().PlaceAsync($"{++_orders}", new("tea", 5)));
        await WhenLastRowIsAsync("paid");
        await _host.Clock.SettleAsync();
    }

    private async Task ListAsync()
    {
        await using var scope = _host.Services.CreateAsyncScope();
        Assert.Single(await scope.ServiceProvider.GetRequiredService<Template::OrderService>().ListAsync());
    }

    /// <summary>Uses a connection that is not recorded.</summary>
    private async Task WhenLastRowIsAsync(string status)
    {
        await using var scope = _host.Services.CreateAsyncScope();
        var file = scope.ServiceProvider.GetRequiredService<Template::OrderDb>().Database.GetDbConnection().ConnectionString;
        await using var connection = new SqliteConnection(file);
        await connection.OpenAsync();
        await using var query = new SqliteCommand($"SELECT Id FROM Orders WHERE Id = '{_orders}' AND Status = '{status}'", connection);
        await Eventually.GetAsync($"order {_orders} is {status}", () => query.ExecuteScalarAsync(), everyMs: 2);
    }

    /// <summary>A bank that responds at once would let the table store both events of an order together, but only sometimes.</summary>
    private sealed class WaitingBank(Func<Task> wait) : Template::Bank
    {
        public override async Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop)
        {
            await wait();
            return await base.ChargeAsync(idempotencyKey, total, stop);
        }
    }
}
