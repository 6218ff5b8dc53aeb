using System.Text.Json;
using ActorCluster.ReadModels;
using ActorCluster.Testing;
using ActorCluster.Tests.Client.Contract;
using Xunit;

namespace ActorCluster.Tests.Client.Testing;

public sealed class ProjectionHarnessTests
{
    [Fact]
    public void A_projection_of_a_topic_takes_only_its_type()
    {
        using var sales = new ProjectionHarness(new Sales());
        sales.Apply(new Order("lamp", 40));
        sales.Apply(new Order("lamp", 2), type: "sold");
        sales.Apply(new Order("lamp", 100), type: "offered");
        Assert.ThrowsAny<JsonException>(() => sales.Apply(new { total = "many" }));
        Assert.Equal([new Order("lamp", 42)], sales.Query("SELECT * FROM sales").As<Order>());
    }

    [Fact]
    public void A_projection_of_keys_retracts_old_versions_and_a_failure_changes_nothing()
    {
        using var stock = new ProjectionHarness(new Stock());
        stock.Apply(1, "lamp");
        stock.Apply(2, "lamp");
        stock.Apply(3, "desk");
        stock.Delete("desk");
        Assert.Throws<Microsoft.Data.Sqlite.SqliteException>(() => stock.Apply(-1, "lamp"));
        Assert.Equal(["lamp", 2L], stock.Query("SELECT * FROM stock").Rows.Single());
    }

    [Projection("stock", ProjectionSource.Keys, "")]
    private sealed class Stock : Projection<int>
    {
        protected override void Create(ProjectionTables tables) => tables.Execute("CREATE TABLE stock (item, count CHECK (count >= 0))");

        protected override void Apply(ProjectedEvent<int> next, ProjectionTables tables) =>
            tables.Execute("INSERT INTO stock VALUES ($0, $1)", next.Key, next.Data);

        protected override void Retract(ProjectedEvent<int> previous, ProjectionTables tables) =>
            tables.Execute("DELETE FROM stock WHERE item = $0", previous.Key);
    }
}
