using ActorCluster.TemplateShop.Stock;

namespace ActorCluster.Benchmarks.Commands;

// Marten generates code that calls its types, so they are public.
public sealed partial class StockClass : IStock
{
    public string Id { get; set; } = "";

    public int Amount { get; set; }

    public void Apply(Moved moved) => Amount += moved.Amount;
}
