using System.Globalization;
using ActorCluster.ReadModels;

namespace ActorCluster.Shop;

/// <summary>An order as the cluster tells of it.</summary>
internal sealed record PaidOrder(string Id, Order Input);

/// <summary>What each day has brought in. An order counts once, whatever crashes.</summary>
[Projection("sales", topic: "orders", EventType = "saga.completed")]
internal sealed class Sales : Projection<PaidOrder>
{
    protected override void Create(ProjectionTables tables) =>
        tables.Execute("CREATE TABLE sales (day TEXT PRIMARY KEY, orders INTEGER NOT NULL, total INTEGER NOT NULL)");

    protected override void Apply(ProjectedEvent<PaidOrder> paid, ProjectionTables tables) => tables.Execute(
        "INSERT INTO sales VALUES ($0, 1, $1) ON CONFLICT DO UPDATE SET orders = orders + 1, total = total + excluded.total",
        paid.At.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture),
        paid.Data.Input.Total);
}
