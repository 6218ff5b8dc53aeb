using ActorCluster.Hosting;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

public sealed class MissingRetractTests
{
    [Theory]
    [InlineData(ProjectionSource.Keys, typeof(Projection<int>), true)]
    [InlineData(ProjectionSource.Sagas, typeof(Hiding), true)]
    [InlineData(ProjectionSource.Topic, typeof(Projection<int>), false)]
    [InlineData(ProjectionSource.Keys, typeof(Overriding), false)]
    [InlineData(ProjectionSource.Keys, typeof(Inheriting), false)]
    public void A_class_on_keys_or_sagas_is_warned_unless_it_overrides_Retract(ProjectionSource source, Type type, bool isWarned) =>
        Assert.Equal(isWarned, new ProjectionClass(new("m", source, "s"), _ => { }).CheckedAs(type).Warning is not null);

    [Fact]
    public async Task The_status_of_a_node_names_a_registered_class_without_Retract()
    {
        await using var host = await ActorClusterTestHost.StartAsync(all => all.AddActorCluster(node => node.AddProjection<Stock>()));

        var warnings = host.Services.GetRequiredService<ClusterNode>().Replica.Status().Warnings;

        Assert.Single(warnings, warning => warning.Contains("Stock does not override Retract", StringComparison.Ordinal));
    }

    [Projection("stock", ProjectionSource.Keys, "stock/")]
    private sealed class Stock : Projection<int>
    {
        protected override void Create(ProjectionTables tables) => tables.Execute("CREATE TABLE stock (n INTEGER)");

        protected override void Apply(ProjectedEvent<int> next, ProjectionTables tables) =>
            tables.Execute("INSERT INTO stock VALUES ($0)", next.Data);
    }

    private abstract class Overriding : Projection<int>
    {
        protected override void Retract(ProjectedEvent<int> previous, ProjectionTables tables)
        {
        }
    }

    private abstract class Inheriting : Overriding;

    private abstract class Hiding : Projection<int>
    {
        protected new virtual void Retract(ProjectedEvent<int> previous, ProjectionTables tables)
        {
        }
    }
}
