using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

public sealed class SiblingAggregateTests
{
    [Fact]
    public async Task A_table_that_would_take_the_streams_of_another_aggregate_fails_the_start()
    {
        var mistake = await Assert.ThrowsAsync<InvalidOperationException>(() => ActorClusterTestHost.StartAsync(services => services
            .AddActorClusterService("fleet")
            .AddDbContext<FleetDb>(db => db.UseSqlite("Data Source=:memory:"))
            .AddAggregateTables<FleetDb>()));

        Assert.Contains("Car takes no VanBought", mistake.Message);
    }

    [Topic("siblings")]
    private interface IFleetEvent;

    private sealed record CarBought : IFleetEvent;

    private sealed record VanBought : IFleetEvent;

    private sealed record Driven(int Km) : IFleetEvent;

    private sealed class Car
    {
        public int Km { get; set; }

        public static Car Create(CarBought bought) => new();

        public void Apply(Driven driven) => Km += driven.Km;
    }

    private sealed class FleetDb(DbContextOptions<FleetDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().AggregateTable<Car>();
    }
}
