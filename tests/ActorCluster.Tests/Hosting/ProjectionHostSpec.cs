using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.Hocon;
using ActorCluster.Hosting;
using ActorCluster.ReadModels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Hosting;

/// <summary>A read model whose class has its services injected.</summary>
public sealed class ProjectionHostSpec : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-projection-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_class_gets_its_services_also_those_of_the_node()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var ports = LocalCluster.FreePorts(3);
        builder.Services.AddScoped<Prices>();
        builder.Services.AddActorCluster(options =>
        {
            options.Hocon = $$"""
                actorcluster.data-directory = {{HoconWriter.Quote(_folder)}}
                actorcluster.members.host { client = "127.0.0.1:{{ports[0]}}", http = "127.0.0.1:{{ports[1]}}", remoting = "127.0.0.1:{{ports[2]}}" }
                """;
            options.AddProjection<Sales>();
        });
        using var host = builder.Build();
        await host.StartAsync();
        var topics = host.Services.GetRequiredService<ClusterNode>().Topics;
        Assert.Null((await topics.PublishAsync("orders", [new NewEvent("sold", "tea", "{}"u8.ToArray()), new NewEvent("sold", "tea", "7"u8.ToArray())])).Failure);
        var table = await host.Services.GetRequiredService<ActorCluster.Client.IReadModelsClient>()
            .QueryAsync("SELECT item, total FROM sales");
        Assert.Equal(["tea", 3L], Assert.Single(table.AcceptIncomplete().Rows));
        var models = host.Services.GetRequiredService<ClusterNode>().Queries;
        await Eventually.HoldsAsync("the status follows the commit", () => models.Status().Single().Position.Value > 0);
        var status = Assert.Single(models.Status());
        Assert.Equal(("sales", 2, 1), (status.Name, status.Position.Value, status.Skipped));
        Assert.StartsWith("offset 2: The JSON value could not be converted to", status.LastSkipped, StringComparison.Ordinal);
        await host.StopAsync();
        Assert.True(Prices.Disposed > 0);
    }

    [Fact]
    public void A_class_without_its_attribute_or_with_a_wrong_topic_is_refused_at_once()
    {
        var options = new ActorClusterOptions();
        Assert.Contains("Nameless has no attribute that names it", Assert.Throws<ArgumentException>(() => options.AddProjection<Nameless>()).Message, StringComparison.Ordinal);
        Assert.StartsWith("Misled: topic 'a b': ", Assert.Throws<ArgumentException>(() => options.AddProjection<Misled>()).Message, StringComparison.Ordinal);
    }

    private sealed class Prices : IAsyncDisposable
    {
        public static int Disposed { get; private set; }

        public static int Of(string item) => item.Length;

        public async ValueTask DisposeAsync()
        {
            // On the actor's scheduler this would wait for the actor, which waits for this.
            await Task.Yield();
            Disposed++;
        }
    }

    private sealed record Sold;

    [Projection("sales", topic: "orders", EventType = "sold")]
    private sealed class Sales(Prices prices, ActorCluster.Client.IKeysClient keys) : Projection<Sold>
    {
        protected override void Create(ProjectionTables tables)
        {
            Assert.NotNull(prices);
            Assert.NotNull(keys);
            tables.Execute("CREATE TABLE sales (item TEXT PRIMARY KEY, total INTEGER NOT NULL)");
        }

        protected override void Apply(ProjectedEvent<Sold> next, ProjectionTables tables) => tables.Execute(
            "INSERT INTO sales VALUES ($0, $1) ON CONFLICT DO UPDATE SET total = total + excluded.total", next.Key, Prices.Of(next.Key));
    }

    private sealed class Nameless : NoTables;

    [Projection("misled", topic: "a b")]
    private sealed class Misled : NoTables;

    private abstract class NoTables : Projection<Sold>
    {
        protected override void Create(ProjectionTables tables) => throw new NotSupportedException();

        protected override void Apply(ProjectedEvent<Sold> next, ProjectionTables tables) => throw new NotSupportedException();
    }
}
