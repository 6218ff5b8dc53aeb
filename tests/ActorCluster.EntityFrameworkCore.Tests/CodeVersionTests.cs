using System.Data.Common;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.EntityFrameworkCore.Projecting.Rules;
using ActorCluster.Hosting;
using ActorCluster.Services;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.Members;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>Two versions of a service share a table. The higher one counts payments twice.</summary>
public sealed class CodeVersionTests(SharedNode node) : DatabaseTest(node)
{
    [Fact]
    public async Task A_higher_version_takes_the_table_from_a_running_one_and_leaves_it_when_it_goes()
    {
        var lower = await StartAsync<Old>(version: 1);
        await Cluster.AppendUncheckedAsync(Topic, "a", null, [new Joined("ann"), new Paid(5)]);
        var written = await Cluster.Streams.Of<New>(Topic).LoadAsync("a");
        Assert.Equal(5, await BalanceAsync<Old>(lower));

        var higher = await StartAsync<New>(version: 2);
        await higher.Get<DbProjections<ModelDb>>().WaitAsync(written);
        Assert.Equal(10, await ReadAsync<New>(higher));
        Assert.Equal(10, await BalanceAsync<New>(higher));
        Assert.Equal(10, await BalanceAsync<Old>(lower));

        await higher.Host.StopAsync();
        await Eventually.HoldsAsync("the lower version has the table", async () => await BalanceAsync<Old>(lower) == 5);
    }

    [Fact]
    [Long]
    public async Task A_higher_version_that_fails_yields_and_its_strict_wait_throws()
    {
        var lower = await StartAsync<Old>(version: 1);
        await Cluster.AppendUncheckedAsync(Topic, "a", null, [new Joined("ann"), new Paid(5)]);
        await BalanceAsync<Old>(lower);

        var full = new FullDisk();
        var higher = await StartAsync<New>(version: 2, services => services.ConfigureDbContext<ModelDb>(db => db.AddInterceptors(full)));
        await Eventually.HoldsAsync("the higher version has tried", () => full.Failures > 0);
        await Cluster.AppendUncheckedAsync(Topic, "a", null, [new Paid(1)]);
        await Eventually.HoldsAsync("the lower version has the table", async () => await ReadAsync<Old>(lower) == 6);

        Assert.Equal(6, await BalanceAsync<Old>(lower));
        var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => BalanceAsync<New>(higher));
        Assert.Equal(ErrorCodes.Unavailable, refusal.Code);
    }

    [Fact]
    [Long]
    public async Task A_higher_version_takes_over_only_after_its_migration()
    {
        var lower = await StartAsync<Old>(version: 1);
        await Cluster.AppendUncheckedAsync(Topic, "a", null, [new Joined("ann"), new Paid(5)]);
        await BalanceAsync<Old>(lower);

        var higher = await StartAsync<Wider>(version: 2);
        await Log.WaitForAsync("Payments");
        await Cluster.AppendUncheckedAsync(Topic, "a", null, [new Paid(1)]);
        Assert.Equal(6, await BalanceAsync<Old>(lower));

        await using var db = higher.NewContext<ModelDb>();
        await db.Database.ExecuteSqlRawAsync("""ALTER TABLE "Members" ADD "Payments" integer NOT NULL DEFAULT 0""");
        await Eventually.HoldsAsync("the higher version has the table", () => db.Set<Wider>().AnyAsync(row => row.Payments == 2));
    }

    [Fact]
    public async Task A_lower_version_with_a_database_of_its_own_keeps_its_table()
    {
        var higher = await StartAsync<New>(version: 2);
        await Cluster.AppendUncheckedAsync(Topic, "a", null, [new Joined("ann"), new Paid(5)]);
        Assert.Equal(10, await BalanceAsync<New>(higher));

        Connection = OtherDatabase();
        var lower = await StartAsync<Old>(version: 1);
        await Eventually.HoldsAsync("both have reported", async () => (await ServiceAsync()).Instances.Count == 2);
        await Cluster.AppendUncheckedAsync(Topic, "a", null, [new Paid(1)]);
        Assert.Equal(6, await BalanceAsync<Old>(lower));
    }

    [Fact]
    public void An_instance_hears_only_of_running_instances_of_its_own_service_and_user()
    {
        var board = new ServiceBoard();
        var table = Guid.NewGuid();
        var own = Report(1, "shop", "ann", "running");
        ReportedInstance[] all =
        [
            own, Report(2, "shop", "ann", "running"), Report(3, "shop", "bob", "running"), Report(4, "mail", "ann", "running"),
            Report(5, "shop", "ann", "stopping"),
        ];
        Array.ForEach(all, board.Add);
        Assert.Equal(2, Assert.Single(board.VersionsBeside(own)).Version);

        ReportedInstance Report(int version, string service, string user, string stage) => new(
            new(SpaceScope.Default, service), $"i{version}",
            new(stage, "1", "0.10.0", [], Versions: [new(table, version, Tag: version, CanWrite: true)]), user);
    }

    [Theory]
    [InlineData(4, 5, 0, true)]
    [InlineData(5, 0, 0, false)]
    [InlineData(0, 6, 59, false)]
    [InlineData(0, 6, 60, true)]
    [InlineData(0, 7, 60, false)]
    [InlineData(0, 1000, 3600, true)]
    public void A_version_that_keeps_failing_comes_back_later_each_time(int unreadableSeconds, int failures, int seconds, bool canWrite) =>
        Assert.Equal(canWrite, TableMachine.CanWrite(TimeSpan.FromSeconds(unreadableSeconds), failures, TimeSpan.FromSeconds(seconds)));

    private static async Task<int> BalanceAsync<T>(Instance app)
        where T : class, IMember
    {
        await app.Get<DbProjections<ModelDb>>().WaitAsync<T>(AcceptedRows.None);
        return await ReadAsync<T>(app);
    }

    private static async Task<int> ReadAsync<T>(Instance app)
        where T : class, IMember
    {
        await using var db = app.NewContext<ModelDb>();
        return (await db.Set<T>().SingleAsync()).Balance;
    }

    private async Task<ServiceReply> ServiceAsync()
    {
        var list = await ((ActorClusterClient)Cluster).Calls.GetAsync(ServiceList.Path, default);
        return list.Read<ServiceList>().Services.Single(each => each.Name == Topic);
    }

    private Task<Instance> StartAsync<T>(int version, Action<IServiceCollection>? configure = null)
        where T : class
    {
        Action<ModelBuilder> model = builder => builder.AggregateTable<T>(Topic).ToTable("Members").HasCodeVersion(version);
        return StartAsync<ModelDb>(services =>
        {
            services.AddActorClusterService(Topic).AddAggregateTables<ModelDb>()
                .ConfigureDbContext<ModelDb>(options => ModelDb.Use(options, model), ServiceLifetime.Singleton);
            configure?.Invoke(services);
        });
    }

    [Aggregate(Ignores = [typeof(Moved), typeof(Rewarded)])]
    private sealed record Wider(int Balance, int Payments)
    {
        public static Wider Create(Joined joined) => new(0, 0);

        public Wider Apply(Paid paid) => new(Balance + paid.Amount, Payments + 1);
    }

    private sealed class FullDisk : DbCommandInterceptor
    {
        public int Failures { get; private set; }

        public override ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
            DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
        {
            if (command.CommandText.Contains("INSERT INTO \"Members\""))
            {
                Failures++;
                throw new IOException("the disk is full");
            }

            return new(result);
        }
    }
}
