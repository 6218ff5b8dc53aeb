using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>Top-ups leave a database through its outbox. Their handler writes outside its commit, so it needs a request ID.</summary>
public sealed class OutboxUnderFaultsTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-outbox-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public Task Each_top_up_is_sent_once_and_credited_once() =>
        FaultMode.RunAsync(faults => TopUpAsync(faults, topUp => topUp.Id), seeds: Tier.Pick(2, 20));

    [Fact]
    public async Task A_new_request_ID_for_each_attempt_is_found()
    {
        var found = await Assert.ThrowsAsync<SeedFailedException>(
            () => FaultMode.RunAsync(faults => TopUpAsync(faults, _ => $"{Guid.NewGuid()}")));
        Assert.Contains(found.Faults, fault => fault.StartsWith("group books, event TopUp", StringComparison.Ordinal));
    }

    private async Task TopUpAsync(FaultMode faults, Func<TopUp, string> requestIdOf)
    {
        var file = Path.Combine(_folder.FullName, $"{faults.Seed}.db");
        await using var host = await ActorClusterTestHost.StartAsync(services => services
            .AddActorClusterService("wallets")
            .AddAggregate<Wallet>()
            .AddSingleton(requestIdOf)
            .AddConsumer<Cashier>("books")
            .AddDbContext<WalletDb>(db => db.UseSqlite($"Data Source={file};Pooling=false"))
            .AddOutbox<WalletDb>());
        await using var scope = host.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<WalletDb>();
        await db.Database.EnsureCreatedAsync();
        var outbox = host.Services.GetRequiredService<Outbox<WalletDb>>();
        TopUp[] topUps = [new("a", 1), new("b", 10), new("c", 100)];
        foreach (var topUp in topUps)
        {
            outbox.Publish(db, "ann", topUp);
            await db.SaveChangesAsync();
            await outbox.FlushAsync();
        }

        await host.Clock.SettleAsync();

        Assert.Equal(topUps, await host.Cluster.Topics.ReadAsync("top-ups").Select(each => each.DataAs<TopUp>()).ToArrayAsync());
        Assert.Equal(new(111), (await host.Services.GetRequiredService<IAggregateStore<Wallet>>().LoadAsync("ann")).State);
    }

    [Topic("top-ups")]
    private sealed record TopUp(string Id, int Amount);

    [Topic("wallets")]
    private sealed record Credited(int Amount);

    private sealed record Wallet(int Balance)
    {
        public static Wallet Create(Credited first) => new(first.Amount);

        public Wallet Apply(Credited next) => new(Balance + next.Amount);
    }

    private sealed class Cashier(IAggregateStore<Wallet> wallets, Func<TopUp, string> requestIdOf) : ITopicHandler<TopUp>
    {
        public Task HandleAsync(TopicEvent<TopUp> topUp, CancellationToken cancellationToken) =>
            wallets.UpdateAsync(topUp.Key, requestIdOf(topUp.Data), _ => [new Credited(topUp.Data.Amount)], cancellationToken);
    }

    private sealed class WalletDb(DbContextOptions<WalletDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables();
    }
}
